/** Entry of the worker that runs experiments for a page without a dashboard. */
import { RunServer } from "../islands/experiments/page_runs/server.ts";
import { serve } from "../lib/worker_calls.ts";

serve(new RunServer((script) => new Worker(script, { type: "module" })));
