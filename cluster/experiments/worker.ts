/** The worker thread that computes an experiment's points: see `lib/experiments/workers.ts`. */
import { preparePlan } from "../../lib/experiments/prepare.ts";
import { PointsWorker } from "../../lib/experiments/workers.ts";
import { serve } from "../../lib/worker_calls.ts";

serve(new PointsWorker(preparePlan));
