/** The entry point of the workers that compute an experiment's points in the browser. */
import { preparePlan } from "../lib/experiments/prepare.ts";
import { PointsWorker } from "../lib/experiments/workers.ts";
import { serve } from "../lib/worker_calls.ts";

serve(new PointsWorker(preparePlan));
