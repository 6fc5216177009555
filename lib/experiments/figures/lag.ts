/**
 * Real processes share one machine. When it cannot keep up, their times are its own and not the
 * cluster's. `cluster/experiments/lag_probe.ts` measures that, and this file judges it.
 */

/** A row of the series `lag`, for each cluster that a point has started. */
export type Lag = {
  /** The mean time by which the clients' process was late. */
  readonly clientLagMs: number;
  /** The mean time that a node took to answer a request without any work. */
  readonly nodeLagMs: number;
  /** The 99th percentile of both together. */
  readonly lagP99Ms: number;
  /** The mean round trip that the experiment injects, or its mean latency if that is shorter. */
  readonly requestMs: number;
  readonly patienceMs: number;
};

/** What lag can spoil: all times and races, only the highest percentiles, or also what timeouts decide. */
export type Spoilable = "times" | "tails" | "timeouts";

/** A request meets the lag at its client, its coordinator and a replica, so the delay is a multiple of it. */
const SHARE_MAX = 0.25;

function spoils(
  { clientLagMs, nodeLagMs, lagP99Ms, requestMs, patienceMs }: Lag,
  what: Spoilable,
): boolean {
  if (what === "timeouts") return lagP99Ms > SHARE_MAX * patienceMs;
  return clientLagMs + nodeLagMs > SHARE_MAX * requestMs ||
    (what === "tails" && lagP99Ms > requestMs);
}

/** Describes the worst of the lags that spoil it; null if none does. */
export function whySpoiled(lags: readonly object[] | undefined, what: Spoilable): string | null {
  const [worst] = (lags as readonly Lag[] ?? []).filter((lag) => spoils(lag, what))
    .sort((a, b) => b.lagP99Ms - a.lagP99Ms);
  if (worst === undefined) return null;
  const { clientLagMs, nodeLagMs, lagP99Ms, requestMs } = worst;
  return `nodes lagged by ${nodeLagMs} ms and clients by ${clientLagMs} ms on average, and by ` +
    `${lagP99Ms} ms at the 99th percentile, against about ${requestMs} ms for a request`;
}

export function lagWarnings(lags: readonly object[] = []): string[] {
  const what = (["times", "tails", "timeouts"] as const).find((each) =>
    whySpoiled(lags, each) !== null
  );
  if (what === undefined) return [];
  const count = lags.filter((lag) => spoils(lag as Lag, what)).length;
  const runs = lags.length === 1 ? "This run" : `${count} of ${lags.length} runs`;
  const effect = {
    times: "measured the machine, and not only the cluster",
    tails: "had stalls, which lengthen the highest percentiles",
    timeouts: "had stalls, which can make nodes give up on each other",
  }[what];
  return [
    `${runs} ${effect}: ${
      whySpoiled(lags, what)
    }. Lower the load, lengthen the delays, or stop other programs.`,
  ];
}
