/**
 * Measures staleness on real processes: it writes a key over HTTP, and reads it at set times after
 * the write. Timers are inexact, so every read records how long after the write it really began.
 * Compare the result with the model at that time.
 */
import type { Quorums } from "../../config/parameters.ts";
import type { ClusterConfig } from "../../dynamo/types/config.ts";
import type { PointContext } from "../experiment.ts";
import { StalenessHistory } from "../figures/staleness.ts";
import { type AtTime, repliesOf, TimedReads } from "../workload/timed_reads.ts";
import type { LiveCluster } from "./live_cluster.ts";
import { livePut, liveRead, type LiveResult, primariesOf } from "./live_requests.ts";

interface LiveTimedReadsPlan {
  readonly nodes: number;
  readonly quorums: Quorums;
  /** The latency spec of the messages between the nodes, injected at the caller. */
  readonly latency: string;
  readonly timesMs: readonly number[];
  readonly trials: number;
  /** How many times each key is written, one write after the other. The default is 1. */
  readonly versions?: number;
  /** The number of trials that run at the same time. */
  readonly concurrency: number;
  readonly config?: Partial<ClusterConfig>;
}

/**
 * The number of unmeasured trials at the start, during which connections open and code is compiled.
 */
const WARM_UP = 400;
/**
 * The cluster's default settings for timed reads: long timeouts, so that a coordinator never gives
 * up on a slow replica, and no repair.
 */
const LONG_TIMEOUTS: Partial<ClusterConfig> = {
  timeoutMs: 60_000,
  patienceMs: 60_000,
  sloppy: false,
  hintedHandoff: false,
  readRepair: false,
  antiEntropyIntervalMs: 0,
};

/** Starts a cluster, runs the trials and stops the cluster. Rejects when the signal is aborted. */
export async function liveTimedReads(
  plan: LiveTimedReadsPlan,
  context: PointContext,
): Promise<TimedReads> {
  if (context.launch === undefined) throw new Error("--engine live needs a launcher");
  const { nodes, latency, quorums, config } = plan;
  const cluster = await context.launch({
    nodes,
    latency,
    seed: `${context.seed}`,
    config: { ...quorums, ...LONG_TIMEOUTS, ...config },
  });
  try {
    return await new LiveTrials(cluster, plan, context).run();
  } finally {
    await cluster.close();
  }
}

class LiveTrials {
  private readonly history = new StalenessHistory();
  private begun = 0;

  constructor(
    private readonly cluster: LiveCluster,
    private readonly plan: LiveTimedReadsPlan,
    private readonly context: PointContext,
  ) {}

  async run(): Promise<TimedReads> {
    const { plan: { timesMs, trials, concurrency }, context: { signal, onProgress } } = this;
    const warmUp = new TimedReads([0]);
    const found = new TimedReads(timesMs);
    const total = WARM_UP + trials;
    const client = async () => {
      while (this.begun < total && !signal.aborted) {
        await this.trial(++this.begun <= WARM_UP ? warmUp : found);
        onProgress(this.begun / total);
      }
    };
    await Promise.all(Array.from({ length: concurrency }, client));
    signal.throwIfAborted();
    return found;
  }

  private async trial(found: TimedReads): Promise<void> {
    const { plan: { versions = 1 }, history } = this;
    const key = `key-${this.begun}`;
    const owners = await primariesOf(this.cluster, key);
    let context: string | null = null;
    let ackedMs = 0;
    for (let version = 1; version <= versions; version++) {
      const done: LiveResult = await livePut(this.pickUrl(owners), key, `${version}`, context);
      ackedMs = performance.now();
      if (done.outcome !== "ok") {
        found.failed++;
        return;
      }
      history.acknowledged(key, version, ackedMs);
      found.writeMs.record(done.tookMs);
      context = done.context;
    }
    await Promise.all(found.times.map((at) => this.read(found, at, key, owners, ackedMs)));
  }

  private async read(
    found: TimedReads,
    at: AtTime,
    key: string,
    owners: readonly string[],
    ackedMs: number,
  ): Promise<void> {
    if (at.t > 0) await sleepUntil(ackedMs + at.t);
    const startedMs = performance.now();
    const done = await liveRead(this.pickUrl(owners), key);
    if (done.outcome !== "ok") {
      found.failed++;
      return;
    }
    found.readMs.record(done.tookMs);
    const returned = done.siblings.map(({ value, dot }) => ({ version: Number(value), dot }));
    const judged = this.history.read({
      key,
      startedMs,
      versions: returned.map(({ version }) => version),
      replies: repliesOf(done.replicas, returned, this.plan.quorums.r),
    });
    if (judged !== null) found.note(at, judged);
  }

  private pickUrl(urls: readonly string[]): string {
    return urls[Math.floor(this.context.random.float() * urls.length)] as string;
  }
}

function sleepUntil(atMs: number): Promise<void> {
  // Timers fire about a millisecond late, so ask for a millisecond less.
  const ms = Math.max(0, atMs - performance.now() - 1);
  return new Promise((resolve) => setTimeout(resolve, ms));
}
