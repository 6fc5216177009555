/**
 * Decides whether a figure rests on enough independent observations to be trusted.
 *
 * Usually each operation is one independent observation. Under recurring faults it is not: a
 * thousand requests that fail in one outage only show that there was one outage. Counting crashes
 * does not help either, because it may take two crashes at once to fail a request. Likewise, all
 * requests that wait in one long queue are slow together. So a run with recurring faults or with
 * queues is cut into *periods*, each as long as the longest fault or the longest wait, and each
 * period counts as one observation.
 */
import { FAULTS } from "../../faults/fault_table.ts";
import { isInGroup, isLinkFault, isSilent, mayDestroy } from "../../faults/fault_traits.ts";
import { endOf, type Fault } from "../../faults/faults.ts";
import { US_PER_MS, usOf } from "../../faults/link_rules.ts";
import { recurs, singleFaults } from "../../faults/recurrence.ts";
import { distributionOf } from "../../random/distribution.ts";
import { parseDistribution, type Shape } from "../../random/latency.ts";
import { SeededRandom } from "../../random/seeded.ts";
import { sum } from "../../stats/totals.ts";
import type { Scenario } from "../../simulation/scenario/scenario.ts";
import { isWrite, type Operation } from "../../simulation/workload/history.ts";
import type { LatencyRecorder } from "../../stats/histogram.ts";
import type { ScenarioOutcome } from "../engines/live_scenario.ts";
import { BEYOND_MIN } from "../report/estimates.ts";

export interface Evidence {
  /**
   * The largest share of the keys, from 0 to 1, that one occurrence of a recurring fault can
   * affect. It is 0 if no fault recurs.
   */
  readonly reach: number;
  /**
   * The longest time that a repair may wait for the next round of background work, such as handoff
   * or anti-entropy. It is 0 in a run without faults.
   */
  readonly roundMs: number;
  /** The longest time for which one occurrence of a recurring fault can leave calls unanswered. */
  readonly stallMs: number;
  /** True if the run has faults, or gets that may overtake a write and then repair a copy. */
  readonly mayRepair: boolean;
  /** True if the run has faults and sloppy quorums. */
  readonly mayHint: boolean;
  /**
   * One entry for each period of the run in which an operation began. The list is empty if the
   * operations are independent of each other, so that the run is not cut into periods.
   */
  readonly periods: Period[];
}

/**
 * A summary of the operations that began in one period of a run: how many succeeded, failed or read
 * stale data, and the sum and maximum of the latencies of those that succeeded.
 */
export interface Period {
  readonly ok: number;
  readonly failed: number;
  readonly stale: number;
  readonly sumMs: number;
  readonly maxMs: number;
}

/**
 * The number of periods without an outage that is needed to conclude that outages are negligible.
 * 1,000 calm periods show that outages take less than 0.4% of the time.
 */
const CALM_PERIODS_MIN = 1_000;
/** The number of runs without an event from which that event counts as negligible. */
const RUNS_MIN = 20;
/** The number of runs with a rare event from which their spread tells how much it matters. */
export const SEEN_MIN = 3;
/** The relative precision of recorded latencies: 0.1% of the value. */
export const RESOLUTION = 0.001;

/** Returns the evidence of one run. `stale` holds the ids of the gets that read stale data. */
export function evidenceOf(
  { scenario, history }: ScenarioOutcome,
  operations: readonly Operation[],
  stale: ReadonlySet<number | undefined>,
): Evidence {
  const recurring = scenario.faults.filter(recurs);
  const ownedShare = Math.min(1, scenario.config.n / scenario.nodes.length);
  const reach = Math.max(0, ...recurring.map((fault) => "node" in fault ? ownedShare : 1));
  const hasFaults = scenario.faults.length > 0;
  const hasGets = history.operations.some(({ kind, healing }) => kind === "get" && !healing);
  const mayHint = hasFaults && operations.some(({ options }) => options.sloppy);
  const stallsMs = recurring.filter(isSilent).map((fault) => endOf(fault) - fault.atMs);
  const ofRun = {
    reach,
    roundMs: roundMsOf(scenario),
    stallMs: Math.max(0, ...stallsMs),
    mayRepair: hasFaults || hasGets && history.operations.some(isWrite),
    mayHint,
  };
  if (recurring.length === 0 && !hasQueues(scenario)) return { ...ofRun, periods: [] };
  const faultsUs = recurring.map((fault) => usOf(endOf(fault) - fault.atMs));
  const waitUs = hasQueues(scenario) ? usOf(periodOf(operations, stale).maxMs) : 0;
  const lengthUs = Math.max(US_PER_MS, waitUs, ...faultsUs);
  const groups = Map.groupBy(operations, ({ startedAt }) => Math.floor(startedAt / lengthUs));
  const periods = [...groups.values()].map((group) => periodOf(group, stale));
  return { ...ofRun, periods };
}

/**
 * Returns the share of the puts, from 0 to 1, that an unlucky run of this scenario may lose: the
 * keys of one node. It is 0 unless the faults can destroy W copies, or stop a node that buffers its
 * writes.
 */
export function shareAtRisk({ scenario, history }: ScenarioOutcome): number {
  const { config, nodes, faults } = scenario;
  const isBuffered = config.durability !== "commit";
  const losesCopies = (fault: Fault): boolean =>
    mayDestroy(fault) || isBuffered && isInGroup(fault, "outage");
  const w = history.operations.filter(isWrite)
    .reduce((least, { options }) => Math.min(least, options.w), config.n);
  const isAtRisk = faults.filter(recurs).some(losesCopies) ||
    singleFaults(scenario).filter(losesCopies).length >= (isBuffered ? 1 : w);
  return isAtRisk ? Math.min(1, config.n / nodes.length) : 0;
}

function roundMsOf({ config, faults }: Scenario): number {
  if (faults.length === 0) return 0;
  const handoffMs = config.hintedHandoff ? config.handoffIntervalMs : 0;
  // A call that a faulty link has lost is repeated only after its timeout, so a repair may wait
  // that long too.
  const retryMs = faults.some(isLinkFault) ? config.timeoutMs : 0;
  return Math.max(retryMs, handoffMs, config.antiEntropyIntervalMs, config.gossipIntervalMs);
}

function hasQueues({ capacity, network, faults }: Scenario): boolean {
  return capacity !== undefined || network.bytesPerSecond !== undefined ||
    faults.some(({ kind }) => FAULTS[kind].symptom === "queue");
}

function periodOf(
  operations: readonly Operation[],
  stale: ReadonlySet<number | undefined>,
): Period {
  const times = operations.filter(({ outcome }) => outcome === "ok")
    .map(({ startedAt, endedAt }) => (endedAt - startedAt) / US_PER_MS);
  return {
    ok: times.length,
    failed: operations.length - times.length,
    stale: operations.filter(({ id }) => stale.has(id)).length,
    sumMs: sum(times),
    maxMs: times.reduce((most, ms) => Math.max(most, ms), 0),
  };
}

/**
 * Returns true if an effect, such as a failed request, occurs in too few periods to estimate how
 * often it happens. `shows` tests whether one period has the effect.
 */
export function isRare(
  { reach, periods }: Evidence,
  shows: (period: Period) => boolean,
): boolean {
  const faultsRecur = reach > 0;
  const affected = periods.filter(shows).length;
  if (affected === 0) return faultsRecur && periods.length < CALM_PERIODS_MIN;
  // An outage usually touches two periods, so recurring faults need twice as many. Without such
  // faults the effect is a long queue, which is not rare if half of the periods have it.
  const needed = faultsRecur ? 2 * BEYOND_MIN : Math.min(BEYOND_MIN, periods.length / 2);
  return affected < needed;
}

/**
 * Returns true if recurring faults can stall requests, but have seldom done so. For example, only
 * two pauses at once stall a get with R=2. Runs that have seen none agree on a mean that is too low.
 */
export function isSeldomStalled({ stallMs, periods }: Evidence): boolean {
  const stalled = periods.filter(({ failed, maxMs }) => failed > 0 || maxMs > stallMs / 4).length;
  return stallMs > 0 && stalled < BEYOND_MIN && periods.length < CALM_PERIODS_MIN;
}

/**
 * Returns the share of all operations, from 0 to 1, that one additional outage could affect.
 * Returns 0 if at least half of the periods show the effect, because the spread between the runs
 * then already measures the uncertainty.
 */
export function outageShare(
  { reach, periods }: Evidence,
  shows: (period: Period) => boolean,
): number {
  const isInMinority = periods.filter(shows).length < periods.length / 2;
  return isInMinority ? reach / periods.length : 0;
}

/**
 * Returns true if the few slowest operations or periods account for more than `share` of the
 * variance of the latency. With such a heavy tail, most runs miss the rare large values, and so
 * agree on a mean that is too low.
 */
export function hasHeavyTail(
  latency: LatencyRecorder,
  { periods }: Evidence,
  share: number,
): boolean {
  const { count, meanMs, sdMs } = latency;
  if (meanMs === null || sdMs === null || sdMs <= RESOLUTION * meanMs) return false;
  const slowest = latency.slowestMs(BEYOND_MIN).map((ms) => ms - meanMs);
  if (sumOfSquares(slowest) > share * count * sdMs ** 2) return true;
  const excesses = periods.map(({ ok, sumMs }) => sumMs - ok * meanMs).sort((a, b) => b - a);
  return sumOfSquares(excesses.slice(0, BEYOND_MIN)) > share * sumOfSquares(excesses);
}

/**
 * Returns true if a per-run amount, such as the bytes of repair, is 0 in some runs and positive in
 * too few to estimate its mean. For example, three runs without a repair agree perfectly, even if
 * every fifth run has one.
 */
export function isRareAmongRuns(amounts: readonly number[]): boolean {
  const affected = amounts.filter((amount) => amount > 0).length;
  if (amounts.length < 2 || affected >= Math.min(SEEN_MIN, amounts.length)) return false;
  return affected > 0 || amounts.length < RUNS_MIN;
}

/**
 * Returns the time by which one more run that waits for `waitMs` would raise the mean of these
 * repair times. Returns 0 if enough runs have waited, because their spread then measures that.
 *
 * For example, most runs have nothing left to repair, but every fifth waits a second for a round of
 * handoff. Five runs then often agree within milliseconds, and yet all miss the mean.
 */
export function unseenWaitMs(waitMs: number, timesMs: readonly number[]): number {
  const waited = timesMs.filter((ms) => ms > waitMs / 10).length;
  return waited < Math.min(SEEN_MIN, timesMs.length) ? waitMs / timesMs.length : 0;
}

/** The number of think times that are sampled to estimate their mean square. */
const PAUSES_DRAWN = 5_000;

/**
 * Returns the number of requests by which one client may be ahead of its mean rate, or behind it,
 * when the measurement ends. `think` is the distribution of the client's pauses between requests.
 *
 * Clients that send in lockstep are off by up to one request. If long pauses are rare, every client
 * is ahead until its first long pause. The lead is about the mean residual time of a pause, E[x²] /
 * 2E[x], divided by the mean pause.
 */
export function requestsAtEdge(think: string): number {
  const pause = parseDistribution(think);
  if (!["mix", "pareto"].includes(pause.shape.kind) || pause.mean() === 0) return 1;
  if (pause.mean() === Infinity) return Infinity;
  return Math.max(1, meanSquareOf(pause.shape) / (2 * pause.mean() ** 2));
}

/**
 * Estimates E[x²] of a distribution by sampling. Each component of a mixture is sampled separately,
 * so that even the rarest component contributes.
 */
function meanSquareOf(shape: Shape): number {
  if (shape.kind === "mix") {
    const terms = shape.terms.filter(({ weight }) => weight > 0);
    return sum(terms.map((term) => term.weight * meanSquareOf(term.shape)));
  }
  const pause = distributionOf(shape);
  const random = SeededRandom.from("pauses");
  const pausesMs = Array.from({ length: PAUSES_DRAWN }, () => pause.sample(random));
  // The mean of samples from a very heavy tail falls short of the true mean, so the samples are
  // scaled up to match it.
  const scale = PAUSES_DRAWN * pause.mean() / sum(pausesMs) || 1;
  return scale ** 2 * sumOfSquares(pausesMs) / PAUSES_DRAWN;
}

function sumOfSquares(numbers: readonly number[]): number {
  return sum(numbers.map((each) => each ** 2));
}
