/**
 * Measures what the clients of a whole cluster experienced since the last poll: requests per
 * second, and the percentiles of their latencies. All nodes count latencies in the same buckets
 * (`GET /latencies`). Their counts are added first, and the percentiles are taken from the sum.
 */
import type { ClusterClient } from "../../cluster/client/cluster_client.ts";
import type { NodeView, Sample } from "../../contract/api.ts";
import {
  bucketOf,
  type LatencyCounts,
  latencyCounts,
  quantileMs,
  totalOf,
} from "../../lib/stats/latency_counts.ts";

const TIMEOUT_MS = 900;

/** The request counts of one node's process at one poll. */
interface PolledCounts {
  readonly pid: number | null;
  readonly atMs: number;
  readonly served: LatencyCounts;
  readonly failed: number;
}

type Rates = Pick<Sample, "opsPerSecond" | "failedPerSecond" | "p50Ms" | "p99Ms">;

export class RequestRates {
  readonly #last = new Map<string, PolledCounts>();

  constructor(private readonly client: ClusterClient) {}

  /**
   * Polls the running nodes, and returns the rates since the last poll. A process that is new or
   * does not answer is left out until its next poll.
   */
  async poll(nodes: readonly NodeView[]): Promise<Rates> {
    const served = latencyCounts();
    let opsPerSecond = 0;
    let failedPerSecond = 0;
    await Promise.all(nodes.map(async (node) => {
      const now = await this.#ask(node).catch(() => null);
      if (now === null) return;
      const before = this.#last.get(node.id);
      this.#last.set(node.id, now);
      if (before === undefined || before.pid !== now.pid) return;
      // Lower counts reveal the restart of a node that was started by hand, whose process id is
      // unknown.
      if (totalOf(now.served) < totalOf(before.served) || now.failed < before.failed) return;
      const since = now.served.map((count, bucket) => count - (before.served[bucket] as number));
      since.forEach((count, bucket) => served[bucket] = (served[bucket] as number) + count);
      const seconds = (now.atMs - before.atMs) / 1_000;
      opsPerSecond += totalOf(since) / seconds;
      failedPerSecond += (now.failed - before.failed) / seconds;
    }));
    return {
      opsPerSecond,
      failedPerSecond,
      p50Ms: quantileMs(served, 0.5),
      p99Ms: quantileMs(served, 0.99),
    };
  }

  async #ask({ url, pid }: NodeView): Promise<PolledCounts> {
    const answer = await this.client.ask(url, "GET /latencies", { timeoutMs: TIMEOUT_MS });
    const served = latencyCounts();
    for (const [upToMs, count] of answer.served) served[bucketOf(upToMs ?? Infinity)] = count;
    return { pid, atMs: performance.now(), served, failed: answer.failed };
  }
}
