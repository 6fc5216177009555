/**
 * Latencies of the requests that clients sent to this node, until they were answered: for `/metrics`,
 * and for `/latencies`, from which the percentiles of a whole cluster can be computed. A request costs
 * a few additions.
 */
import { LoadCounter } from "../../lib/autoscale/load_counter.ts";
import type { ClientReply, ClientRequest } from "../../lib/dynamo/types/client_messages.ts";
import type { Observation } from "../../lib/dynamo/types/observations.ts";
import type { Shape } from "../../lib/node_api/routes.ts";
import {
  addDuration,
  BOUNDS_MS,
  type Durations,
  type LatencyCounts,
  latencyCounts,
} from "../../lib/stats/latency_counts.ts";

/** The upper bounds of Prometheus' buckets, ms: some of {@link BOUNDS_MS}. */
const METRIC_BOUNDS_MS: readonly number[] = [
  ...[0.5, 1, 2.5, 5, 10, 25, 50, 100, 250, 500],
  ...[1_000, 2_500, 5_000, 10_000],
];

interface RequestSeries extends Durations {
  readonly method: string;
  readonly outcome: string;
}

/** What came of the HTTP requests for keys with one method. */
interface KvOutcomes {
  /** Also if the key has no value. */
  served: number;
  /** The node or the cluster could not do it: 421, and 500 or above. */
  failed: number;
  /** The token is missing or wrong. */
  unauthorized: number;
  /** The client's other mistakes. */
  rejected: number;
}

const noOutcomes = (): KvOutcomes => ({ served: 0, failed: 0, unauthorized: 0, rejected: 0 });

export class RequestMeter {
  /** Each count exists from the start, because Prometheus sees no increase in a series' first value. */
  readonly kv = { get: noOutcomes(), put: noOutcomes(), delete: noOutcomes() };
  /** There are few, so a search takes less time than to make a name for a map. */
  private readonly all: RequestSeries[] = [];
  /** The number of observations of each type. */
  readonly observed = new Map<Observation["type"], number>();
  readonly load = new LoadCounter();

  observe({ type }: Observation): void {
    this.observed.set(type, (this.observed.get(type) ?? 0) + 1);
  }

  /** A client's request was answered after this time. */
  answered(method: ClientRequest["method"], reply: ClientReply, tookMs: number): void {
    addDuration(this.seriesOf(method, outcomeOf(reply)), tookMs);
  }

  /** A request for a key was answered with this status, whether or not it has reached the replica. */
  responded(method: string, status: number): void {
    const outcomes = this.kv[method === "PUT" ? "put" : method === "DELETE" ? "delete" : "get"];
    if (status < 400 || status === 404) outcomes.served++;
    else if (status >= 500 || status === 421) outcomes.failed++;
    else if (status === 401) outcomes.unauthorized++;
    else outcomes.rejected++;
  }

  get series(): Iterable<RequestSeries> {
    return this.all;
  }

  /** The answer to `GET /latencies`. It leaves out empty buckets. */
  get latencies(): Shape<"Latencies"> {
    const served = latencyCounts();
    let failed = 0;
    for (const { outcome, counts } of this.series) {
      const isServed = SERVED.includes(outcome);
      for (const [bucket, count] of counts.entries()) {
        if (isServed) served[bucket] = (served[bucket] as number) + count;
        else failed += count;
      }
    }
    return {
      served: [...served.entries()].filter(([, count]) => count > 0)
        .map(([bucket, count]) => [BOUNDS_MS[bucket] ?? null, count]),
      failed,
    };
  }

  private seriesOf(method: string, outcome: string): RequestSeries {
    let series = this.all.find((each) => each.method === method && each.outcome === outcome);
    if (series === undefined) {
      series = { method, outcome, counts: latencyCounts(), sumS: 0 };
      this.all.push(series);
    }
    return series;
  }
}

/** The number of requests up to each of Prometheus' bounds, in seconds; the last one is of all. */
export function metricBuckets(counts: LatencyCounts): (readonly [leS: number, count: number])[] {
  let total = 0;
  let bucket = 0;
  return [...METRIC_BOUNDS_MS, Infinity].map((bound) => {
    while (bucket < counts.length && (BOUNDS_MS[bucket] ?? Infinity) <= bound) {
      total += counts[bucket++] as number;
    }
    return [bound / 1_000, total];
  });
}

const SERVED = ["ok", "absent"];

function outcomeOf(reply: ClientReply): string {
  if (reply.status === "error") return reply.error.code;
  return reply.status === "read" && reply.siblings.length === 0 ? "absent" : "ok";
}
