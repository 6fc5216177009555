/** Entry of the worker that runs WARS trials for the PBS page. */
import { serveWars, type WorkerScope } from "../lib/wars/pool.ts";

serveWars(self as unknown as WorkerScope);
