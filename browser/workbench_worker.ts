/** The entry point of the worker that checks questions and draws results for the workbench. */
import { SERVICES } from "../islands/workbench/worker/services.ts";
import { serve } from "../lib/worker_calls.ts";

serve(SERVICES);
