/** The entry point of the worker that runs WARS trials for the PBS page. */
import { WarsWorker } from "../lib/wars/pool.ts";
import { serve } from "../lib/worker_calls.ts";

serve(new WarsWorker());
