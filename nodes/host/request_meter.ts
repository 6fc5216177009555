/**
 * Measures how long this node takes to answer its clients' requests. The results go to `/metrics`,
 * and to `/latencies`, from which the percentiles of a whole cluster can be computed. Recording a
 * request costs only a few additions.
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

/** The upper bounds of the Prometheus buckets, in milliseconds: a subset of {@link BOUNDS_MS}. */
const METRIC_BOUNDS_MS: readonly number[] = [
  ...[0.5, 1, 2.5, 5, 10, 25, 50, 100, 250, 500],
  ...[1_000, 2_500, 5_000, 10_000],
];

interface RequestSeries extends Durations {
  readonly method: string;
  readonly outcome: string;
}

/** The numbers of HTTP requests for keys with one method, by outcome. */
interface KvOutcomes {
  /** Requests that succeeded, including gets of a key that has no value. */
  served: number;
  /** Requests that the node or the cluster could not carry out: status 421, or 500 and above. */
  failed: number;
  /** Requests whose token was missing or wrong. */
  unauthorized: number;
  /** Requests that were refused for any other mistake of the client. */
  rejected: number;
}

const noOutcomes = (): KvOutcomes => ({ served: 0, failed: 0, unauthorized: 0, rejected: 0 });

export class RequestMeter {
  /**
   * The outcomes by method. Each count exists from the start, because Prometheus does not see the
   * first value of a new series as an increase.
   */
  readonly kv = { get: noOutcomes(), put: noOutcomes(), delete: noOutcomes() };
  /**
   * The latency series, one for each method and outcome. There are few, so a linear search is
   * faster than building a key for a map.
   */
  private readonly all: RequestSeries[] = [];
  /** The number of observations of each type. */
  readonly observed = new Map<Observation["type"], number>();
  readonly load = new LoadCounter();

  observe({ type }: Observation): void {
    this.observed.set(type, (this.observed.get(type) ?? 0) + 1);
  }

  /** Records the latency and the outcome of a client's request. */
  answered(method: ClientRequest["method"], reply: ClientReply, tookMs: number): void {
    addDuration(this.seriesOf(method, outcomeOf(reply)), tookMs);
  }

  /**
   * Counts the HTTP status of a request for a key, whether or not the request reached the replica.
   */
  responded(method: string, status: number): void {
    const outcomes = this.kvOutcomesOf(method);
    if (status < 400 || status === 404) outcomes.served++;
    else if (status >= 500 || status === 421) outcomes.failed++;
    else if (status === 401) outcomes.unauthorized++;
    else outcomes.rejected++;
  }

  private kvOutcomesOf(method: string): KvOutcomes {
    if (method === "PUT") return this.kv.put;
    return method === "DELETE" ? this.kv.delete : this.kv.get;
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

/**
 * Returns the cumulative Prometheus buckets: each upper bound in seconds, with the number of
 * durations up to it. The last bucket counts all durations.
 */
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
