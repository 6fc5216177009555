/**
 * Runs seeds on several cores. Each worker gets one seed at a time, so a slow seed keeps only one
 * core busy. The result of a seed does not depend on the worker.
 */
import type { SeedOutcome } from "../../lib/simulation/scenario/fuzz.ts";
import type { SwarmLimits } from "../../lib/simulation/scenario/swarm.ts";
import { childUrl } from "../../nodes/system/installation.ts";

interface PoolOptions {
  readonly from: number;
  readonly seeds: number;
  readonly workers: number;
  readonly limits: SwarmLimits;
  /**
   * True to stop at the lowest failing seed. `onOutcome` then gets the seeds up to that one, in
   * order.
   */
  readonly failFast?: boolean;
  readonly signal?: AbortSignal;
  readonly onOutcome: (outcome: SeedOutcome) => void;
}

/**
 * Runs all seeds on worker threads. After `signal` is aborted, only the seeds already begun are
 * finished.
 */
export async function fuzzOnWorkers(options: PoolOptions): Promise<void> {
  let end = options.from + options.seeds;
  let next = options.from;
  const take = () => next < end && options.signal?.aborted !== true ? next++ : null;
  const count = Math.min(options.workers, options.seeds);
  // With `failFast`, an outcome is held back until all lower seeds are done, because one of them
  // may still fail on a slower worker.
  const waiting = new Map<number, SeedOutcome>();
  let due = options.from;
  const untilFailure = (outcome: SeedOutcome): void => {
    if (outcome.violations.length > 0) end = Math.min(end, outcome.seed + 1);
    waiting.set(outcome.seed, outcome);
    for (; due < end && waiting.has(due); due++) {
      options.onOutcome(waiting.get(due) as SeedOutcome);
      waiting.delete(due);
    }
  };
  const onOutcome = options.failFast === true ? untilFailure : options.onOutcome;
  await Promise.all(Array.from({ length: count }, () => serve(take, { ...options, onOutcome })));
}

function serve(take: () => number | null, { limits, onOutcome }: PoolOptions): Promise<void> {
  const worker = new Worker(childUrl("cli/fuzz/worker.ts"), { type: "module" });
  const work = new Promise<void>((resolve, reject) => {
    const give = () => {
      const seed = take();
      if (seed === null) resolve();
      else worker.postMessage({ seed, limits });
    };
    worker.onmessage = ({ data }: MessageEvent<SeedOutcome>) => {
      onOutcome(data);
      give();
    };
    worker.onerror = (event) => {
      event.preventDefault();
      reject(new Error(`A worker failed: ${event.message}`));
    };
    give();
  });
  return work.finally(() => worker.terminate());
}
