/** Entry of the worker that checks and draws for the workbench. */
import { SERVICES } from "../islands/workbench/worker/services.ts";
import { serve } from "../lib/worker_calls.ts";

serve(SERVICES);
