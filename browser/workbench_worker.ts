/** Entry of the worker that checks and draws for the workbench. */
import { expose } from "comlink";
import { SERVICES } from "../islands/workbench/worker/services.ts";

expose(SERVICES);
