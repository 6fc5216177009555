/**
 * The entry point of the worker that runs experiments on a static site, which has no dashboard
 * server.
 */
import { RunServer } from "../islands/experiments/page_runs/server.ts";
import { serve } from "../lib/worker_calls.ts";

serve(new RunServer((script) => new Worker(script, { type: "module" })));
