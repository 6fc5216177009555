/**
 * Decides whether an experiment on real processes was distorted by an overloaded machine. All the
 * processes share one machine. When it cannot keep up, the measured times reflect the machine and
 * not the cluster. `cluster/experiments/lag_probe.ts` measures this *lag*.
 */

/** The lag that was measured on one cluster of real processes. It is a row of the series `lag`. */
export type Lag = {
  /** The mean time by which timers fired late in the process that runs the clients. */
  readonly clientLagMs: number;
  /** The mean time that a node took to answer a request that needs no work. */
  readonly nodeLagMs: number;
  /** The 99th percentile of the clients' lag and the nodes' lag together. */
  readonly lagP99Ms: number;
  /**
   * The expected duration of a request: the mean round trip that the experiment injects, or the
   * measured mean latency if that is shorter.
   */
  readonly requestMs: number;
  readonly patienceMs: number;
};

/**
 * The kinds of results that lag can distort. `times`: latencies and the outcomes of races. `tails`:
 * those, and also the highest percentiles. `timeouts`: whether nodes give up waiting for each
 * other.
 */
export type LagEffect = "times" | "tails" | "timeouts";

/**
 * The largest tolerated lag, as a share of a request's duration or of the coordinator's patience.
 * It is small because a request suffers the lag three times: at its client, its coordinator and a
 * replica.
 */
const LAG_SHARE_MAX = 0.25;

function distorts(
  { clientLagMs, nodeLagMs, lagP99Ms, requestMs, patienceMs }: Lag,
  what: LagEffect,
): boolean {
  if (what === "timeouts") return lagP99Ms > LAG_SHARE_MAX * patienceMs;
  const distortsAllTimes = clientLagMs + nodeLagMs > LAG_SHARE_MAX * requestMs;
  const distortsTails = lagP99Ms > requestMs;
  return distortsAllTimes || (what === "tails" && distortsTails);
}

/**
 * Returns a description of the worst lag that distorts results of the kind `what`, or null if no
 * lag does.
 */
export function describeDistortingLag(
  lags: readonly object[] | undefined,
  what: LagEffect,
): string | null {
  const distorting = (lags as readonly Lag[] ?? []).filter((lag) => distorts(lag, what));
  const [worst] = distorting.sort((a, b) => b.lagP99Ms - a.lagP99Ms);
  if (worst === undefined) return null;
  const { clientLagMs, nodeLagMs, lagP99Ms, requestMs } = worst;
  return `nodes lagged by ${nodeLagMs} ms and clients by ${clientLagMs} ms on average, and by ` +
    `${lagP99Ms} ms at the 99th percentile, against about ${requestMs} ms for a request`;
}

export function lagWarnings(lags: readonly object[] = []): string[] {
  const what = (["times", "tails", "timeouts"] as const).find((each) =>
    describeDistortingLag(lags, each) !== null
  );
  if (what === undefined) return [];
  const count = lags.filter((lag) => distorts(lag as Lag, what)).length;
  const runs = lags.length === 1 ? "This run" : `${count} of ${lags.length} runs`;
  const effect = {
    times: "measured the machine, and not only the cluster",
    tails: "had stalls, which lengthen the highest percentiles",
    timeouts: "had stalls, which can make nodes give up on each other",
  }[what];
  const reason = describeDistortingLag(lags, what);
  return [
    `${runs} ${effect}: ${reason}. Lower the load, lengthen the delays, or stop other programs.`,
  ];
}
