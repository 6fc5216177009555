/**
 * Checks that a cluster's settings work together. Each setting may be valid by itself while no
 * request can succeed, for example with fewer nodes than a quorum, or with a timeout that is
 * shorter than the latency.
 */
import { type ClusterConfig, ConfigError } from "../dynamo/types/config.ts";
import {
  forgetsForwards,
  FORWARDS_FORGOTTEN,
  type Leg,
  legDelayMs,
  type Legs,
  parseLegs,
} from "../random/latency.ts";
import { SeededRandom } from "../random/seeded.ts";
import { formatBytes } from "../text/format.ts";

interface PlannedCluster {
  readonly config: ClusterConfig;
  readonly nodes: number;
  /** The spec of the latency that is injected between nodes, as `--latency` takes it. */
  readonly latency?: string | undefined;
}

/**
 * The largest share of messages that a launched cluster may be told to lose. With more loss, its
 * nodes would hardly find each other.
 */
export const LOSS_MAX = 0.5;

/** The number of requests that are sampled to estimate how many would finish within the timeout. */
const DRAWS = 1_000;
const IN_TIME_MIN = 0.99;
/** The approximate memory that one node needs under load. */
const NODE_BYTES = 100 * 1_048_576;

/**
 * Throws {@link ConfigError} if a new cluster with these settings could not serve requests. The
 * message begins with the name of the field to change.
 */
export function requireFits(cluster: PlannedCluster): void {
  const why = whyImpossible(cluster);
  if (why !== null) throw new ConfigError(why);
}

/**
 * Returns the reason why gets or puts can never succeed with these settings, or null if some can.
 */
export function whyImpossible(cluster: PlannedCluster): string | null {
  const { config, nodes } = cluster;
  const { partitioning, partitions, r, w, pr, pw, timeoutMs } = config;
  const needed = Math.max(r, w, pr, pw);
  if (nodes < needed) {
    const get = pr > r ? `PR=${pr}` : `R=${r}`;
    const put = pw > w ? `PW=${pw}` : `W=${w}`;
    return `nodes must be at least ${needed}, because a get needs ${get} of them and a put ${put}: ` +
      `current value is ${nodes}. Start more nodes, or lower the quorums`;
  }
  if (partitioning === "equal-partitions" && partitions < nodes) {
    return `partitions must be at least the number of nodes, ${nodes}, so that each has one: ` +
      `current value is ${partitions}`;
  }
  const late = requestsOf(cluster).find(({ shareWithin }) => shareWithin(timeoutMs) === 0);
  if (late === undefined) return null;
  return `timeoutMs must leave time for the injected latency: current value is ${timeoutMs}, and none ` +
    `of ${DRAWS} drawn ${late.name} has the answers it needs by then. Raise it, or lower the latency`;
}

/**
 * Returns a sentence for each consequence of these settings that is likely to surprise the user who
 * starts the cluster.
 */
export function warningsOf(cluster: PlannedCluster, freeBytes = Infinity): string[] {
  const { config, nodes, latency } = cluster;
  const { n, timeoutMs, patienceMs, hintsMax, hintTtlMs, handoffIntervalMs, sloppy } = config;
  const warnings: string[] = [];
  if (n > nodes) {
    warnings.push(`N is ${n}, but a key has only ${nodes} owners until more nodes join.`);
  }
  if (nodes > n && latency !== undefined && forgetsForwards(latency)) {
    warnings.push(
      `The latency has no effect on forwarded requests, because ${FORWARDS_FORGOTTEN}.`,
    );
  }
  for (const { name, shareWithin } of requestsOf(cluster)) {
    const late = 1 - shareWithin(timeoutMs);
    if (late > 1 - IN_TIME_MIN) {
      const latePercent = Math.ceil(100 * late);
      warnings.push(
        `About ${latePercent}% of ${name} fail: the injected latency exceeds the timeout ` +
          `of ${timeoutMs} ms.`,
      );
    } else if (shareWithin(patienceMs) < 0.5) {
      warnings.push(
        `Most ${name} wait longer than ${patienceMs} ms for a node. Then the coordinator asks other ` +
          "nodes too. A longer timeout also gives nodes more time.",
      );
    }
  }
  if (sloppy && hintsMax === 0 && nodes > n) {
    warnings.push("hintsMax is 0: no node can stand in for another one that is down.");
  }
  if (hintTtlMs < handoffIntervalMs) {
    warnings.push(
      `Hints expire after ${hintTtlMs} ms, before they are delivered: that happens every ` +
        `${handoffIntervalMs} ms.`,
    );
  }
  if (nodes * NODE_BYTES > freeBytes) {
    warnings.push(
      `${nodes} nodes need about ${formatBytes(nodes * NODE_BYTES)} of memory under load, and ` +
        `${formatBytes(freeBytes)} are free.`,
    );
  }
  return warnings;
}

interface DrawnRequests {
  readonly name: "gets" | "puts";
  /** Returns the share of the sampled requests, from 0 to 1, that have their quorum within `ms`. */
  readonly shareWithin: (ms: number) => number;
}

/**
 * Samples the durations of gets and puts under the injected latency. The coordinator's own replica
 * answers without delay.
 */
function requestsOf({ config, nodes, latency }: PlannedCluster): DrawnRequests[] {
  if (latency === undefined) return [];
  const { n, r, w, pr, pw } = config;
  const legs = parseLegs(latency);
  const others = Math.min(n, nodes) - 1;
  return [
    drawn("gets", legs, ["R", "S"], others, Math.max(r, pr) - 1),
    drawn("puts", legs, ["W", "A"], others, Math.max(w, pw) - 1),
  ];
}

function drawn(
  name: DrawnRequests["name"],
  legs: Legs,
  [there, back]: readonly [Leg, Leg],
  others: number,
  needed: number,
): DrawnRequests {
  const random = SeededRandom.from(name);
  const tookMs = Array.from({ length: DRAWS }, () => {
    const trips = Array.from(
      { length: others },
      () => legDelayMs(legs, there, random, true) + legDelayMs(legs, back, random, true),
    );
    return needed === 0 ? 0 : trips.toSorted((a, b) => a - b)[needed - 1] ?? Infinity;
  });
  const shareWithin = (ms: number) => tookMs.filter((took) => took < ms).length / DRAWS;
  return { name, shareWithin };
}
