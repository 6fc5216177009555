/**
 * Runs the WARS model on several cores. The trials are divided into blocks with a seed each. So the
 * same seed gives the same result, however many workers share the run and however fast they are.
 *
 * Each worker has up to two blocks to run. A run that is stopped keeps its finished blocks.
 */
import { distributionOf, type Shape } from "../random/distribution.ts";
import { LEGS, type Legs, legsFrom } from "../random/latency.ts";
import { SeededRandom } from "../random/seeded.ts";
import { requireWhole } from "../whole_numbers.ts";
import { connect, type Connection } from "../worker_calls.ts";
import { BLOCK_TRIALS, requireModel, WarsEngine, type WarsModel, WarsTally } from "./wars.ts";

interface PoolOptions {
  readonly workers: number;
  /** Starts a worker whose script serves a {@link WarsWorker}. */
  readonly createWorker: () => Worker;
  readonly onProgress?: (trialsDone: number) => void;
  readonly signal?: AbortSignal;
}

/** The most trials of one run, because the counts of a tally have 32 bits. */
export const TRIALS_MAX = 4_000_000_000;
/**
 * The number of blocks that a worker is given at once, so that it never waits for its next block.
 */
const AHEAD = 2;

interface Start {
  readonly seed: number | string;
  readonly model: Omit<WarsModel, "legs">;
  readonly legs: readonly Shape[];
  readonly remoteMs: number;
}

/**
 * Runs `trials` trials of the model on workers. If the signal is aborted, it returns the tally of
 * the trials that are done.
 */
export async function runWarsOnWorkers(
  model: WarsModel,
  trials: number,
  seed: number | string,
  options: PoolOptions,
): Promise<WarsTally> {
  requireModel(model);
  requireWhole("trials", trials, 1, TRIALS_MAX);
  requireWhole("workers", options.workers, 1, 1_024);
  const blocks = Math.ceil(trials / BLOCK_TRIALS);
  let next = 0;
  let done = 0;
  const runBlocks = async ({ calls }: Connection<WarsWorker>): Promise<void> => {
    while (next < blocks && !options.signal?.aborted) {
      const index = next++;
      const count = Math.min(BLOCK_TRIALS, trials - index * BLOCK_TRIALS);
      await calls.runBlock(index, count);
      done += count;
      options.onProgress?.(done);
    }
  };
  // The signal does not terminate the workers, because they hold the counts of finished blocks.
  const workers = Array.from(
    { length: Math.min(options.workers, blocks) },
    () => connect<WarsWorker>(options.createWorker()),
  );
  const tally = new WarsTally(model);
  try {
    await Promise.all(workers.map(async (worker) => {
      const started = worker.calls.start(startOf(model, seed));
      await Promise.all([started, ...Array.from({ length: AHEAD }, () => runBlocks(worker))]);
      tally.merge(await worker.calls.counts());
    }));
    return tally;
  } catch (cause) {
    throw new Error(`a WARS worker failed: ${(cause as Error).message}`, { cause });
  } finally {
    for (const worker of workers) worker.close();
  }
}

function startOf(model: WarsModel, seed: number | string): Start {
  const { legs, ...rest } = model;
  // The legs are sent as shapes, which are plain data. Their specs would not do, because the spec
  // of measured samples is only a name.
  return {
    seed,
    model: rest,
    legs: LEGS.map((leg) => legs[leg].shape),
    remoteMs: legs.remoteMs,
  };
}

/**
 * The object that runs inside a worker. It runs the blocks of trials that it is given, and keeps
 * their counts.
 */
export class WarsWorker {
  private engine: WarsEngine | null = null;
  private random = SeededRandom.from(0);

  start(start: Start): void {
    this.engine = new WarsEngine({ ...start.model, legs: legsOf(start) });
    this.random = SeededRandom.from(start.seed);
  }

  runBlock(index: number, trials: number): void {
    this.started().runBlock(index, trials, this.random);
  }

  /** Returns the counts of all blocks that this worker has run. */
  counts(): readonly Uint32Array[] {
    return this.started().tally.counts();
  }

  private started(): WarsEngine {
    if (this.engine === null) throw new Error("the first call to a WARS worker must be its start");
    return this.engine;
  }
}

function legsOf({ legs, remoteMs }: Start): Legs {
  const [W, A, R, S] = legs.map(distributionOf);
  if (W === undefined || A === undefined || R === undefined || S === undefined) {
    throw new Error("a WARS worker must be given four legs");
  }
  return legsFrom({ W, A, R, S }, remoteMs);
}
