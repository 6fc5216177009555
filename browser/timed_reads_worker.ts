/** Entry of the worker that simulates timed reads for the PBS page, in virtual time. */
import { simulateTimedReads } from "../lib/experiments/engines/simulated_timed_reads.ts";
import type { WorkerScope } from "../lib/wars/pool.ts";
import { shareWithin } from "../lib/experiments/workload/timed_reads.ts";
import type { CheckMessage, CheckPlan } from "../islands/pbs/timed_reads_check.ts";

const scope = self as unknown as WorkerScope;
const say = (message: CheckMessage) => scope.postMessage(message);

scope.onmessage = ({ data }: MessageEvent<CheckPlan>) => {
  const found = simulateTimedReads({
    ...data,
    onProgress: (share) => say({ kind: "progress", share }),
  });
  const points = found.times.filter(({ reads }) => reads > 0)
    .map((at) => ({ x: at.t, y: shareWithin(at, 1) }));
  say({ kind: "found", points });
};
