/**
 * How much independent evidence a figure rests on.
 *
 * Usually each operation is one piece of evidence. Under recurring faults it is not: a thousand requests
 * that fail in one outage tell no more than that there was one outage. Nor does the number of crashes
 * tell, as it may take two at once to fail a request. Likewise, the requests that meet one long queue
 * are slow together. So such a run is cut into *periods* that are as long as a fault, or as the longest
 * wait, and each period is one piece.
 */
import { endOf } from "../../faults/faults.ts";
import { US_PER_MS, usOf } from "../../faults/link_rules.ts";
import { recurs } from "../../faults/recurrence.ts";
import { distributionOf } from "../../random/distribution.ts";
import { parseDistribution, type Shape } from "../../random/latency.ts";
import { SeededRandom } from "../../random/seeded.ts";
import type { Scenario } from "../../simulation/scenario/scenario.ts";
import type { Operation } from "../../simulation/workload/history.ts";
import type { LatencyRecorder } from "../../stats/histogram.ts";
import { BEYOND_MIN } from "../report/estimates.ts";

export interface Evidence {
  /** The share of the keys that one recurring fault can reach; 0 if none recurs. */
  readonly reach: number;
  /** The longest time that a repair may wait for its next round of work; 0 without faults. */
  readonly roundMs: number;
  /** The periods in which an operation began. Empty if the operations are independent. */
  readonly periods: Period[];
}

/** Counts of the operations that began in one period, and the times of the successful ones. */
export interface Period {
  readonly ok: number;
  readonly failed: number;
  readonly stale: number;
  readonly sumMs: number;
  readonly maxMs: number;
}

/** So many periods without an outage show that outages take less than 0.4% of the time. */
const CALM_PERIODS_MIN = 1_000;
/** The runs that a figure needs if each gives only one piece of evidence. */
export const RUNS_MIN = 20;
/** Latencies are recorded to this share of their size. */
export const RESOLUTION = 0.001;

export function evidenceOf(
  scenario: Scenario,
  operations: readonly Operation[],
  stale: ReadonlySet<number | undefined>,
): Evidence {
  const recurring = scenario.faults.filter(recurs);
  const owned = Math.min(1, scenario.config.n / scenario.nodes.length);
  const reach = Math.max(0, ...recurring.map((fault) => "node" in fault ? owned : 1));
  const roundMs = roundMsOf(scenario);
  if (recurring.length === 0 && !hasQueues(scenario)) return { reach, roundMs, periods: [] };
  const faultsUs = recurring.map((fault) => usOf(endOf(fault) - fault.atMs));
  const waitUs = hasQueues(scenario) ? usOf(periodOf(operations, stale).maxMs) : 0;
  const lengthUs = Math.max(US_PER_MS, waitUs, ...faultsUs);
  const groups = Map.groupBy(operations, ({ startedAt }) => Math.floor(startedAt / lengthUs));
  const periods = [...groups.values()].map((group) => periodOf(group, stale));
  return { reach, roundMs, periods };
}

function roundMsOf({ config, faults }: Scenario): number {
  if (faults.length === 0) return 0;
  const handoffMs = config.hintedHandoff ? config.handoffIntervalMs : 0;
  // A call that a link has lost is repeated only after its timeout.
  const retryMs = faults.some((fault) => !("node" in fault)) ? config.timeoutMs : 0;
  return Math.max(retryMs, handoffMs, config.antiEntropyIntervalMs, config.gossipIntervalMs);
}

function hasQueues({ capacity, network, faults }: Scenario): boolean {
  return capacity !== undefined || network.bytesPerSecond !== undefined ||
    faults.some(({ kind }) => kind === "slow-node" || kind === "bandwidth");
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
    sumMs: sumOf(times),
    maxMs: times.reduce((most, ms) => Math.max(most, ms), 0),
  };
}

/** Whether too few periods show an effect to tell how often it comes. */
export function isRare(
  { reach, periods }: Evidence,
  shows: (period: Period) => boolean,
): boolean {
  const faultsRecur = reach > 0;
  const showing = periods.filter(shows).length;
  if (showing === 0) return faultsRecur && periods.length < CALM_PERIODS_MIN;
  // An outage usually touches two periods. A queue that is long most of the time is no rare event.
  return showing < (faultsRecur ? 2 * BEYOND_MIN : Math.min(BEYOND_MIN, periods.length / 2));
}

/**
 * The share of all operations that one more outage could take. It is 0 for an effect that most periods
 * show, as the runs' own spread tells the size of that.
 */
export function outageShare(
  { reach, periods }: Evidence,
  shows: (period: Period) => boolean,
): number {
  return periods.filter(shows).length < periods.length / 2 ? reach / periods.length : 0;
}

/**
 * Whether the few slowest operations or periods make up more than `share` of the variance. Then the
 * tail is heavy: most runs have missed the rare large values, and agree on a mean that is too low.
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
 * Whether an amount that each run has once, such as its bytes of repair, is 0 in some runs and above 0
 * in few. Three runs without a repair agree perfectly, even if every fifth run has one.
 */
export function isRareAmongRuns(amounts: readonly number[]): boolean {
  const showing = amounts.filter((amount) => amount > 0).length;
  if (amounts.length < 2 || showing === amounts.length) return false;
  return showing === 0 ? amounts.length < RUNS_MIN : showing < BEYOND_MIN;
}

/**
 * Whether the times of a few repairs agree too well. Say five repairs in six take one round of a second,
 * and the sixth takes two. Three runs then often agree within milliseconds, and all miss the mean. So
 * the interval must have room for the share of longer repairs that all runs may have missed.
 */
export function mayLackRound({ roundMs }: Evidence, runs: number, halfWidthMs: number): boolean {
  const missedShare = 1 - 0.05 ** (1 / runs);
  return runs > 1 && runs < RUNS_MIN && halfWidthMs < missedShare * roundMs;
}

const PAUSES_DRAWN = 5_000;

/**
 * By how many requests a client with these pauses may be ahead of its mean rate, or behind it. Clients
 * that ask in step are off by up to one. If long pauses are rare, all clients are ahead until they meet
 * their first: by about the mean rest of a pause, E[x²] / 2E[x], counted in mean pauses.
 */
export function requestsAtEdge(think: string): number {
  const pause = parseDistribution(think);
  if (!["mix", "pareto"].includes(pause.shape.kind) || pause.mean() === 0) return 1;
  if (pause.mean() === Infinity) return Infinity;
  return Math.max(1, meanSquareOf(pause.shape) / (2 * pause.mean() ** 2));
}

/** Each part of a mix is drawn on its own, so that the rarest one counts too. */
function meanSquareOf(shape: Shape): number {
  if (shape.kind === "mix") {
    const terms = shape.terms.filter(({ weight }) => weight > 0);
    return sumOf(terms.map((term) => term.weight * meanSquareOf(term.shape)));
  }
  const [pause, random] = [distributionOf(shape), SeededRandom.from("pauses")];
  const pausesMs = Array.from({ length: PAUSES_DRAWN }, () => pause.sample(random));
  // The draws of a very heavy tail fall short of its mean, so they are scaled up to it.
  const scale = PAUSES_DRAWN * pause.mean() / sumOf(pausesMs) || 1;
  return scale ** 2 * sumOfSquares(pausesMs) / PAUSES_DRAWN;
}

function sumOf(numbers: readonly number[]): number {
  return numbers.reduce((sum, each) => sum + each, 0);
}

function sumOfSquares(numbers: readonly number[]): number {
  return sumOf(numbers.map((each) => each ** 2));
}
