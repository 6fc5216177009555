/**
 * Measures staleness in the simulator: it writes a key, and reads it at set times after the write.
 * Read repair, hints and anti-entropy are off by default. A read then sees only the copies that the
 * write itself has sent, as in the WARS model with `coordinator: replica`.
 */
import type { Quorums } from "../../config/parameters.ts";
import type { ClusterConfig } from "../../dynamo/types/config.ts";
import type { CausalContext } from "../../dynamo/versions/versions.ts";
import { SeededRandom } from "../../random/seeded.ts";
import { StalenessHistory } from "../figures/staleness.ts";
import { type AtTime, repliesOf, TimedReads } from "../workload/timed_reads.ts";
import { SimulatedCluster, type SimulatedWrite, type Steps } from "./simulated_cluster.ts";

export interface SimulatedTimedReadsPlan {
  readonly nodes: number;
  readonly quorums: Quorums;
  /** The latency spec of the messages between the nodes. */
  readonly latency: string;
  readonly timesMs: readonly number[];
  readonly trials: number;
  /** How many times each key is written, one write after the other. The default is 1. */
  readonly versions?: number;
  readonly seed: number;
  readonly config?: Partial<ClusterConfig>;
  readonly onProgress?: (share: number) => void;
}

/**
 * The number of trials that share one simulated cluster. The next trials get a new cluster, so that
 * the simulated disks stay small.
 */
const TRIALS_PER_CLUSTER = 4_000;
/** The number of trials between two reports of progress. */
const TRIALS_PER_REPORT = 200;
const CONCURRENT_WRITERS = 64;
/**
 * Timeouts so long that a coordinator never gives up on a slow replica. Giving up would cut off the
 * tail of the latencies, which the model includes.
 */
const LONG_TIMEOUTS: Partial<ClusterConfig> = { timeoutMs: 600_000, patienceMs: 600_000 };

export function simulateTimedReads(plan: SimulatedTimedReadsPlan): TimedReads {
  const found = new TimedReads(plan.timesMs);
  const random = SeededRandom.from(plan.seed);
  for (let done = 0; done < plan.trials; done += TRIALS_PER_CLUSTER) {
    const trials = Math.min(TRIALS_PER_CLUSTER, plan.trials - done);
    runBatch(plan, { done, trials }, random.child(`batch ${done}`), found);
  }
  return found;
}

function runBatch(
  plan: SimulatedTimedReadsPlan,
  { done, trials }: { readonly done: number; readonly trials: number },
  random: SeededRandom,
  found: TimedReads,
): void {
  const { nodes, quorums, latency, config, versions = 1 } = plan;
  const cluster = new SimulatedCluster({
    nodes,
    config: { ...quorums, ...LONG_TIMEOUTS, ...config },
    latency,
    seed: random.child("cluster").uint32(),
  });
  const history = new StalenessHistory();
  const choices = random.child("choices");
  let begun = 0;
  function* read(key: string, at: AtTime): Steps<void> {
    yield* cluster.sleep(at.t);
    const startedMs = cluster.nowMs;
    const answer = yield* cluster.get(cluster.primary(key, choices), key);
    if (answer.outcome !== "ok") {
      found.failed++;
      return;
    }
    found.readMs.record(answer.tookMs);
    const returned = answer.values.map((value, i) => ({
      version: Number(atob(value)),
      dot: answer.dots[i] as readonly [string, number],
    }));
    const judged = history.read({
      key,
      startedMs,
      versions: returned.map(({ version }) => version),
      replies: repliesOf(answer.replicas, returned, quorums.r),
    });
    if (judged !== null) found.note(at, judged);
  }
  function* writeAll(key: string): Steps<boolean> {
    let context: CausalContext | null = null;
    for (let version = 1; version <= versions; version++) {
      const node = cluster.primary(key, choices);
      const written: SimulatedWrite = yield* cluster.put(node, key, btoa(`${version}`), {
        context,
      });
      if (written.outcome !== "ok") return false;
      history.acknowledged(key, version, cluster.nowMs);
      found.writeMs.record(written.tookMs);
      context = written.context;
    }
    return true;
  }
  function* writer(): Steps<void> {
    while (begun < trials) {
      const key = `key-${++begun}`;
      if (begun % TRIALS_PER_REPORT === 0) plan.onProgress?.((done + begun) / plan.trials);
      if (!(yield* writeAll(key))) {
        found.failed++;
        continue;
      }
      for (const at of found.times) cluster.spawn(read(key, at));
      // A pause limits the number of reads in flight.
      yield* cluster.sleep(1);
    }
  }
  for (let i = 0; i < CONCURRENT_WRITERS; i++) cluster.spawn(writer());
  cluster.run();
}
