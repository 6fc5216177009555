/** What a worker does for the workbench, as it takes large libraries or much time. It keeps no state. */
import { check } from "./check.ts";
import { draw } from "./draw.ts";
import { readDropped } from "./dropped.ts";
import { runsOf } from "./point_runs.ts";

export const SERVICES = { check, draw, runsOf, readDropped };
