/** Entry of the workers that compute the points of an experiment in a page. */
import { preparePlan } from "../lib/experiments/prepare.ts";
import { PointsWorker } from "../lib/experiments/workers.ts";
import { serve } from "../lib/worker_calls.ts";

serve(new PointsWorker(preparePlan));
