/** Computes the points of runs on this thread, for tests without processes. */
import { preparePlan } from "../../lib/experiments/prepare.ts";
import { runPoint } from "../../lib/experiments/runner.ts";
import type { StartPoints } from "../../server/runs/active_run.ts";

export interface PointsOnThread {
  readonly start: StartPoints;
  /** If not null, a run pauses after this many new points, until it is stopped. */
  pauseAfter: number | null;
  /** Resolves once a run has paused because of `pauseAfter`. */
  paused(): Promise<void>;
  /** For each start of a run, the points that it was told were already done. */
  readonly orders: (readonly number[])[];
}

export function pointsOnThread(): PointsOnThread {
  let waiting = Promise.withResolvers<void>();
  const fake: PointsOnThread = {
    pauseAfter: null,
    orders: [],
    paused: () => waiting.promise,
    start: ({ plan, done }, onMessage) => {
      fake.orders.push(done);
      const stop = new AbortController();
      const stopped = new Promise<void>((resolve) =>
        stop.signal.addEventListener("abort", () => resolve())
      );
      const run = async (): Promise<string | null> => {
        const prepared = preparePlan(plan);
        let computed = 0;
        for (let index = 0; index < prepared.pointCount && !stop.signal.aborted; index++) {
          if (done.includes(index)) continue;
          if (computed === fake.pauseAfter) {
            waiting.resolve();
            await stopped;
            waiting = Promise.withResolvers();
            return null;
          }
          const point = await runPoint(prepared, index, plan.seed, stop.signal);
          computed++;
          onMessage({ point });
        }
        return null;
      };
      return { ended: run(), stop: () => stop.abort() };
    },
  };
  return fake;
}
