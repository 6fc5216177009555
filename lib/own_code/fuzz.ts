/** `fuzz` runs the user's function once for each of many seeds, under randomly drawn faults. */
import { routerOf } from "../client/ambient.ts";
import type { Fault, FaultKind } from "../faults/faults.ts";
import { formatCount } from "../text/format.ts";
import type { Cluster } from "./cluster.ts";
import { DRAWABLE_KINDS, drawForSeed, HARMLESS_KINDS } from "./drawn_faults.ts";
import { failureSignatureOf, whyNotRepeated } from "./failure.ts";
import { errorOf } from "./fuzz_error.ts";
import { BROWSER, type Platform } from "./platform.ts";
import { firstDifference } from "./request_lines.ts";
import { fieldsOf, readSetting, withSeed } from "./setting.ts";
import type { HistoryEntry, SimulateOptions } from "./simulate.ts";
import { type Program, runTrial, type Trial } from "./trial.ts";
import { requireReached } from "./verdict/conditions.ts";
import { verdictOf } from "./verdict/strict.ts";
import { Tally } from "./verdict/tally.ts";

export interface FuzzOptions<Fixture = undefined> extends Omit<SimulateOptions<Fixture>, "seed"> {
  /** The number of seeds to run. Default: 100, or as many as fit if `timeLimitMs` is given. */
  readonly seeds?: number;
  /** The first seed to run. The following seeds count up from it. Default: 1. */
  readonly from?: number;
  /** The kinds of faults to draw. Default: the kinds that destroy no stored copy. */
  readonly kinds?: readonly FaultKind[];
  /** A limit in real time. Once it has passed, no new seed starts and shrinking stops. */
  readonly timeLimitMs?: number;
  /**
   * Aborts `fuzz`, which then rejects with the signal's reason, unless a seed has already failed.
   */
  readonly signal?: AbortSignal | undefined;
}

export interface FuzzResult {
  /** The number of seeds that were run. */
  readonly seeds: number;
  /**
   * The number of seeds in which no write of your function was acknowledged. If your function sends
   * no write, those of `setup` count instead. Such a seed tests little.
   */
  readonly unproven: number;
  /**
   * The number of seeds in which no fault hit a process or overlapped a request of your function.
   * Requests that only write a fixture do not count.
   */
  readonly unfaulted: number;
  /** Reasons why this pass may prove little. Each was also printed with `console.warn`. */
  readonly warnings: readonly string[];
  /** For each label of `cluster.sometimes`, the number of seeds in which its condition was true. */
  readonly sometimes: Readonly<Record<string, number>>;
  /** The number of faults that were drawn, summed over all seeds. */
  readonly faults: number;
  /** The number of client requests by outcome, summed over all seeds. */
  readonly operations: Readonly<Record<"total" | "ok" | "failed" | "indeterminate", number>>;
}

/**
 * The error with which `fuzz` rejects: the one that your function threw, with these fields added.
 * If the store violated a guarantee, it is a new error that names the guarantee.
 */
export interface FuzzError extends Error {
  readonly seed: number;
  /** The smallest set of faults found to cause the failure. Pass it to `simulate` with the seed. */
  readonly faults: readonly Fault[];
  /** All gets, puts and deletes of the failing run, after its faults were shrunk to `faults`. */
  readonly history: readonly HistoryEntry[];
  /** The failing run as the text of a scenario file, which the time machine can open. */
  readonly scenario: string;
  /** The path of a temporary file that holds `scenario`. Only Node.js and Deno write one. */
  readonly file?: string;
}

const SEEDS_MAX = 2 ** 32;
const IF_IN_LIBRARY =
  "If the state is a library's own, as in nanoid, uuid's v7 or Automerge, waive this warning. A seed " +
  "alone may then go otherwise than among the others, but the whole test repeats in a new process.";

/**
 * Runs the function once for each seed, under randomly drawn faults. At the first seed in which the
 * function throws or the store violates a guarantee, rejects with a {@link FuzzError}.
 */
export function fuzz<Fixture = undefined>(
  options: FuzzOptions<Fixture>,
  run: (cluster: Cluster, fixture: Fixture) => unknown,
): Promise<FuzzResult> {
  return fuzzOn(BROWSER, options, run);
}

export async function fuzzOn(
  platform: Platform,
  options: FuzzOptions<unknown>,
  run: Program<unknown>,
): Promise<FuzzResult> {
  const fields = fieldsOf(options, run);
  const limitMs = fields.has("timeLimitMs") && options.timeLimitMs !== Infinity
    ? fields.number("timeLimitMs", 0, Number.MAX_SAFE_INTEGER)
    : Infinity;
  const wanted = fields.integer("seeds", 1, SEEDS_MAX, limitMs === Infinity ? 100 : SEEDS_MAX);
  const from = fields.integer("from", 0, Number.MAX_SAFE_INTEGER - wanted, 1);
  if (fields.has("seed")) fields.fail("seed", "left out: fuzz takes `from` and `seeds`");
  const { kinds = HARMLESS_KINDS, signal } = options;
  if (signal !== undefined && typeof signal?.aborted !== "boolean") {
    fields.fail("signal", "an AbortSignal");
  }
  if (!Array.isArray(kinds) || !kinds.every((kind) => DRAWABLE_KINDS.includes(kind))) {
    fields.fail("kinds", `a list of some of ${DRAWABLE_KINDS.join(", ")}`);
  }
  const ownFields = ["seeds", "from", "kinds", "timeLimitMs", "signal"];
  const common = readSetting(options, run, platform, ownFields);
  const endMs = platform.nowMs() + limitMs;
  const isStopped = (): boolean => signal?.aborted === true || platform.nowMs() >= endMs;
  const { warnings } = common;
  const tally = new Tally();
  const drawOf = (seed: number) => drawForSeed(seed, kinds);
  const passed = async (seed: number): Promise<Trial<unknown>> => {
    const setting = withSeed(common, seed);
    const trial = await runTrial({ ...setting, signal }, run, drawOf(seed));
    const { ending } = trial;
    const isAborted = signal?.aborted && "error" in ending && ending.error === signal.reason;
    if (failureSignatureOf(trial) !== null && !isAborted) {
      throw await errorOf(trial, setting, run, { from, passed: tally.seeds, drawOf, isStopped });
    }
    if (signal?.aborted) throw signal.reason;
    return trial;
  };
  const repeat = async (trial: Trial<unknown>): Promise<void> => {
    // Only with `dynamo-simulator/globals` can a run be expected to repeat. Without that import,
    // skip the second run: a program may be counting its runs.
    if (routerOf() === undefined || warnings.allows("not-repeatable")) return;
    const { seed } = trial.scenario;
    const again = await passed(seed);
    if (firstDifference(trial, again) === null) return;
    const headline = `Seed ${seed} went otherwise in a second run, so a failure may not repeat.`;
    warnings.add(
      "not-repeatable",
      [headline, ...whyNotRepeated(trial, again), IF_IN_LIBRARY].join("\n"),
    );
  };
  let first: Trial<unknown> | undefined;
  if (signal?.aborted) throw signal.reason;
  do {
    const seed = from + tally.seeds;
    const trial = await passed(seed);
    first ??= trial;
    tally.add(trial);
    if (seed === from || seed === from + Math.floor(wanted / 2)) await repeat(trial);
    if ("value" in trial.ending && trial.ending.value === false) {
      warnings.add(
        "returned-false",
        `Your function returned false for seed ${seed}, which fails nothing: throw or assert`,
      );
    }
  } while (tally.seeds < wanted && !isStopped());
  const { seeds, unproven, unfaulted, faults, operations } = tally;
  // Repeat the first seed once more. Leaked state, such as a rate limiter's, may take many runs to
  // have an effect.
  if (seeds > 2) await repeat(first);
  if (seeds < wanted && fields.has("seeds")) {
    const share = `${formatCount(seeds)} of ${formatCount(wanted)}`;
    warnings.add("time-limit", `Only ${share} seeds ran within timeLimitMs`);
  }
  tally.warn(warnings, kinds.length > 0);
  const sometimes = Object.fromEntries(tally.conditions);
  // One seed is the replay of a failure, and need not reach every case.
  if (wanted > 1) requireReached(sometimes, seeds, warnings);
  const counts = { seeds, unproven, unfaulted, faults, operations, sometimes };
  return { ...counts, warnings: await verdictOf(common) };
}
