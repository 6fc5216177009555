/** `fuzz`: a user's function under drawn faults, for many seeds. */
import { routerOf } from "../client/ambient.ts";
import type { Fault, FaultKind } from "../faults/faults.ts";
import { formatCount } from "../text/format.ts";
import type { Cluster } from "./cluster.ts";
import { DRAWABLE_KINDS, drawing, HARMLESS_KINDS } from "./drawn_faults.ts";
import { failureOf, whyNotRepeated } from "./failure.ts";
import { errorOf } from "./fuzz_error.ts";
import { BROWSER, type Platform } from "./platform.ts";
import { firstDifference } from "./request_lines.ts";
import { fieldsOf, readSetting, withSeed } from "./setting.ts";
import type { HistoryEntry, SimulateOptions } from "./simulate.ts";
import { type Program, runTrial, type Trial } from "./trial.ts";
import { verdictOf } from "./verdict/strict.ts";
import { Tally } from "./verdict/tally.ts";

export interface FuzzOptions<Fixture = undefined> extends Omit<SimulateOptions<Fixture>, "seed"> {
  /** How many seeds to run. Default: 100, or as many as `timeLimitMs` allows. */
  readonly seeds?: number;
  /** The first seed. Default: 1. */
  readonly from?: number;
  /** The kinds of faults to draw. Default: those that destroy no copy. */
  readonly kinds?: readonly FaultKind[];
  /** In real time. After it no further seed begins, and a failure is shrunk no further. */
  readonly timeLimitMs?: number;
  /** Stops `fuzz`, which rejects with the signal's reason unless a seed has failed. */
  readonly signal?: AbortSignal | undefined;
}

export interface FuzzResult {
  /** How many have run. */
  readonly seeds: number;
  /** The seeds in which no write was acknowledged, so that they show little. */
  readonly unproven: number;
  /** The seeds in which no fault met a process or a request of the function, other than its fixture. */
  readonly unfaulted: number;
  /** What may make this result mean little. It was also printed with `console.warn`. */
  readonly warnings: readonly string[];
  /** The drawn faults and the clients' requests of all seeds. */
  readonly faults: number;
  readonly operations: Readonly<Record<"total" | "ok" | "failed" | "indeterminate", number>>;
}

/** What `fuzz` rejects with: the error of your function, with these fields. */
export interface FuzzError extends Error {
  readonly seed: number;
  /** The fewest drawn faults that were found to cause it. `simulate` takes them, with the seed. */
  readonly faults: readonly Fault[];
  /** All gets, puts and deletes of the run with these faults. */
  readonly history: readonly HistoryEntry[];
  /** The run as the text of a scenario file, for the time machine. */
  readonly scenario: string;
  /** In Node.js and Deno: a temporary file with that text. */
  readonly file?: string;
}

const SEEDS_MAX = 2 ** 32;

/**
 * Runs the function for each seed under drawn faults. Rejects with a {@link FuzzError} at the first
 * seed in which it throws, or in which the store violates a guarantee.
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
  const drawingOf = (seed: number) => drawing(seed, kinds);
  const passed = async (seed: number): Promise<Trial<unknown>> => {
    const setting = withSeed(common, seed);
    const trial = await runTrial({ ...setting, signal }, run, drawingOf(seed));
    const { ending } = trial;
    const isAborted = signal?.aborted && "error" in ending && ending.error === signal.reason;
    if (failureOf(trial) !== null && !isAborted) {
      throw await errorOf(trial, setting, run, { from, passed: tally.seeds, drawingOf, isStopped });
    }
    if (signal?.aborted) throw signal.reason;
    return trial;
  };
  const repeat = async (trial: Trial<unknown>): Promise<void> => {
    // Without the import nothing is promised, and a program may count its runs.
    if (routerOf() === undefined) return;
    const { seed } = trial.scenario;
    const again = await passed(seed);
    if (firstDifference(trial, again) === null) return;
    const said = `Seed ${seed} went otherwise in a second run, so a failure may not repeat.`;
    warnings.add("repeat", [said, ...whyNotRepeated(trial, again)].join("\n"));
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
        "false",
        `Your function returned false for seed ${seed}, which fails nothing: throw or assert`,
      );
    }
  } while (tally.seeds < wanted && !isStopped());
  const { seeds, unproven, unfaulted, faults, operations } = tally;
  // State may take many runs to show, as that of a limiter does.
  if (seeds > 2) await repeat(first);
  if (seeds < wanted && fields.has("seeds")) {
    const share = `${formatCount(seeds)} of ${formatCount(wanted)}`;
    warnings.add("time", `Only ${share} seeds ran within timeLimitMs`);
  }
  tally.warn(warnings, kinds.length > 0);
  return { seeds, unproven, unfaulted, faults, operations, warnings: await verdictOf(common) };
}
