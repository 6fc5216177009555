/**
 * The stateless functions that the workbench calls in a worker, because they are slow or need large
 * libraries.
 */
import { check } from "./check.ts";
import { draw } from "./draw.ts";
import { readDropped } from "./dropped.ts";
import { runsOf } from "./point_runs.ts";

export const SERVICES = { check, draw, runsOf, readDropped };
