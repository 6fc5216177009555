/** The worker that computes points on a core: see `lib/experiments/workers.ts`. */
import { preparePlan } from "../../lib/experiments/prepare.ts";
import { servePoints, type WorkerScope } from "../../lib/experiments/workers.ts";

servePoints(self as unknown as WorkerScope, preparePlan);
