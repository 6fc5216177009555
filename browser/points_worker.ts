/** Entry of the workers that compute the points of an experiment in a page. */
import { preparePlan } from "../lib/experiments/prepare.ts";
import { servePoints, type WorkerScope } from "../lib/experiments/workers.ts";

servePoints(self as unknown as WorkerScope, preparePlan);
