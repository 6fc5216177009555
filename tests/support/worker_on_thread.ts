import { preparePlan } from "../../lib/experiments/prepare.ts";
import { PointsWorker } from "../../lib/experiments/workers.ts";
import { workerOnThread } from "../../islands/stage/testing/worker_on_thread.ts";

export { workerOnThread };

export function pointsWorker(): Worker {
  return workerOnThread(new PointsWorker(preparePlan));
}
