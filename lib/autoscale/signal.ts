/**
 * Computes the signal that the autoscaler acts on: the rate of requests that clients offer to the
 * cluster. Latency would show an overload only after it has begun. The rate of served requests
 * would not do either, because it never exceeds the capacity, however many nodes are missing.
 */
import { mean, sum } from "d3-array";
import type { NodeId } from "../dynamo/types/ids.ts";
import type { Policy } from "./policy.ts";
import type { Sample } from "./sample.ts";

/** The cluster's load, averaged over the load window that ends at `atMs`. */
export interface Load {
  readonly atMs: number;
  /** The requests a second that clients offered to the whole cluster. */
  readonly perSecond: number;
  /**
   * For each hot node, the requests a second that it gets beyond the mean of the other nodes.
   * Adding nodes would not spread this part of the load.
   */
  readonly excess: ReadonlyMap<NodeId, number>;
}

/**
 * Two loads that differ by at most this share count as equal, so that small changes do not resize
 * the cluster.
 */
export const TOLERANCE = 0.1;
/**
 * A node counts as hot only above this multiple of the usual load. An even ring keeps its nodes
 * well within this factor of each other.
 */
const HOT_FACTOR = 1.5;

/**
 * A node counts as hot only this many standard deviations above the usual load. Random arrivals
 * hardly ever cause such a gap.
 */
const HOT_DEVIATIONS = 4;

/**
 * Returns the excess load of each hot node. One key loads at most N nodes, so the baseline is the
 * busiest node after the first N. A node is hot if it is far above that baseline, and above half
 * its target load. `seconds` is the time that the rates cover.
 */
function excessOf(rates: Load["excess"], seconds: number, policy: Policy): Load["excess"] {
  const sorted = [...rates.values()].sort((a, b) => b - a);
  const usual = sorted[policy.n] ?? sorted.at(-1) ?? Infinity;
  const isHot = (rate: number) =>
    rate > Math.max(usual * HOT_FACTOR, policy.capacityPerSecond * policy.targetShare / 2) &&
    rate - usual > HOT_DEVIATIONS * Math.sqrt((rate + usual) / seconds);
  const shared = mean(sorted.filter((rate) => !isHot(rate))) as number;
  return new Map([...rates].flatMap(([id, rate]) => isHot(rate) ? [[id, rate - shared]] : []));
}

/**
 * Returns the members grouped by zone if every zone holds the same number of copies of each key, as
 * with N = 3 in three zones. The nodes of a smaller zone are then busier, and capacity grows only
 * by adding a node to every zone. Otherwise returns all members as one group.
 */
export function equalZones({ members, zones }: Sample, { n }: Policy): (readonly NodeId[])[] {
  const groups = [...Map.groupBy(members, (id) => zones?.[id]).values()];
  return n % groups.length === 0 ? groups : [members];
}

/**
 * Returns the factor that converts a node's rate into the rate it would have if all zones had the
 * same size.
 */
function zoneFactor(id: NodeId, zones: readonly (readonly NodeId[])[]): number {
  const size = zones.find((zone) => zone.includes(id))?.length;
  return size === undefined ? 1 : size / (mean(zones, (zone) => zone.length) as number);
}

const ratesOf = (loads: readonly Load[]) => loads.map(({ perSecond }) => perSecond);

/**
 * Returns the averaged load at the time of each sample. To find hot nodes, it compares only the
 * healthy nodes that had their ranges for the whole window.
 */
export function loadsOf(samples: readonly Sample[], policy: Policy): Load[] {
  const totals = samples.map(({ offeredPerSecond }) => sum(Object.values(offeredPerSecond)));
  const sums = new Map<NodeId, { samples: number; rates: number }>();
  const add = (sample: Sample, sign: 1 | -1) => {
    const { offeredPerSecond, joining } = sample;
    const zones = equalZones(sample, policy);
    for (const [id, rate] of Object.entries(offeredPerSecond)) {
      if (joining.includes(id)) continue;
      const { samples = 0, rates = 0 } = sums.get(id) ?? {};
      sums.set(id, { samples: samples + sign, rates: rates + sign * rate * zoneFactor(id, zones) });
    }
  };
  let first = 0;
  return samples.map((sample, last) => {
    const { atMs, unhealthy } = sample;
    add(sample, 1);
    while (first < last && (samples[first] as Sample).atMs <= atMs - policy.loadWindowMs) {
      add(samples[first++] as Sample, -1);
    }
    const count = last + 1 - first;
    const rates = [...sums].filter(([id, each]) =>
      each.samples === count && !unhealthy.includes(id)
    )
      .map(([id, { rates }]) => [id, rates / count] as const);
    const sinceMs = samples[first - 1]?.atMs ?? (samples[0] as Sample).atMs - 1000;
    const excess = excessOf(new Map(rates), (atMs - sinceMs) / 1000, policy);
    return { atMs, perSecond: mean(totals.slice(first, last + 1)) as number, excess };
  });
}

/**
 * Returns the highest load that is expected within the next `leadMs`, or null until the samples
 * cover a period plus the lead. The forecast is the load of one period ago, shifted by the amount
 * by which the recent load has differed from that beyond the tolerance.
 */
export function forecast(loads: readonly Load[], { periodMs, leadMs }: Policy): number | null {
  const thenMs = (loads.at(-1) as Load).atMs - periodMs;
  const index = loads.findLastIndex(({ atMs }) => atMs <= thenMs);
  if ((loads[0] as Load).atMs > thenMs - leadMs) return null;
  const ahead = loads.slice(index).filter(({ atMs }) => atMs <= thenMs + leadMs);
  // Today's load is compared with the last period's as a mean over several samples, because the
  // difference of two single samples would have the noise of both.
  const then = loads.slice(0, index + 1).filter(({ atMs }, i) =>
    i === index || atMs > thenMs - leadMs
  );
  const today = mean(ratesOf(loads.slice(-then.length))) as number;
  const before = mean(ratesOf(then)) as number;
  const tolerated = Math.min(Math.max(today, before * (1 - TOLERANCE)), before * (1 + TOLERANCE));
  return Math.max(0, Math.max(...ratesOf(ahead)) + today - tolerated);
}
