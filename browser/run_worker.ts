/** Entry of the worker that runs experiments for a page without a dashboard. */
import { type RunScope, RunServer } from "../islands/experiments/page_runs/server.ts";

new RunServer(
  self as unknown as RunScope,
  (script) => new Worker(script, { type: "module" }),
);
