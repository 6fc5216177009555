/** `fuzz`: a user's function under drawn faults, for many seeds. */
import { routerOf } from "../client/ambient.ts";
import type { Fault, FaultKind } from "../faults/faults.ts";
import { usOf } from "../faults/link_rules.ts";
import { isWrite } from "../simulation/workload/history.ts";
import { formatCount, plural } from "../text/format.ts";
import type { Cluster } from "./cluster.ts";
import { DRAWABLE_KINDS, drawing, HARMLESS_KINDS } from "./drawn_faults.ts";
import { failureOf, whyNotRepeated } from "./failure.ts";
import { errorOf } from "./fuzz_error.ts";
import { BROWSER, type Platform } from "./platform.ts";
import { durationOf } from "./processes/process_faults.ts";
import { firstDifference } from "./request_lines.ts";
import { fieldsOf, readSetting } from "./setting.ts";
import type { HistoryEntry, SimulateOptions } from "./simulate.ts";
import { type Program, runTrial, type Trial } from "./trial.ts";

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
  /** The seeds in which no fault met a process or a request of the function. */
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
const NO_REQUEST = "No request has reached the cluster: give your application cluster.urls";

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
  const passed = async (seed: number): Promise<Trial<unknown>> => {
    const setting = { ...common, scenario: { ...common.scenario, seed } };
    const trial = await runTrial({ ...setting, signal }, run, drawing(seed, kinds));
    const { ending } = trial;
    const isAborted = signal?.aborted && "error" in ending && ending.error === signal.reason;
    if (failureOf(trial) !== null && !isAborted) {
      throw await errorOf(trial, setting, run, isStopped);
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
  const operations = { total: 0, ok: 0, failed: 0, indeterminate: 0 };
  /** By process, whether any seed had a message of it. */
  const isUsed = new Map<string, boolean>();
  let [seeds, unproven, unfaulted, faults] = [0, 0, 0, 0];
  if (signal?.aborted) throw signal.reason;
  do {
    const seed = from + seeds++;
    const trial = await passed(seed);
    first ??= trial;
    if (seed === from || seed === from + Math.floor(wanted / 2)) await repeat(trial);
    if ("value" in trial.ending && trial.ending.value === false) {
      warnings.add(
        "false",
        `Your function returned false for seed ${seed}, which fails nothing: throw or assert`,
      );
    }
    faults += trial.drawn.size;
    for (const count of ["total", "ok", "failed", "indeterminate"] as const) {
      operations[count] += trial.result.operations[count];
    }
    for (const { name, hasMessages } of trial.processes) {
      isUsed.set(name, hasMessages || isUsed.get(name) === true);
    }
    if (!hasWritten(trial)) unproven++;
    if (!isFaulted(trial)) unfaulted++;
  } while (seeds < wanted && !isStopped());
  // State may take many runs to show, as that of a limiter does.
  if (seeds > 2) await repeat(first);
  if (seeds < wanted && fields.has("seeds")) {
    const share = `${formatCount(seeds)} of ${formatCount(wanted)}`;
    warnings.add("time", `Only ${share} seeds ran within timeLimitMs`);
  }
  for (const [name, hasMessages] of isUsed) {
    if (hasMessages || kinds.length === 0) continue;
    warnings.add(
      `unused ${name}`,
      `Process ${name} had no request or connection in any seed, so it was never crashed or paused. ` +
        "Code runs where it is called, and a server where it listens: do that in start or in run()",
    );
  }
  if (kinds.length > 0 && unfaulted > seeds / 2) {
    warnings.add("unfaulted", whyUnfaulted(unfaulted, seeds, operations.total));
  } else if (kinds.length > 0 && operations.total === 0) {
    warnings.add("unused cluster", NO_REQUEST);
  }
  if (kinds.length > 0 && unproven === seeds && operations.total > 0) {
    warnings.add(
      "unproven",
      "No write was acknowledged in any seed (unproven), so they show little",
    );
  }
  return { seeds, unproven, unfaulted, faults, operations, warnings: warnings.texts };
}

/** A fixture counts only for a function that writes nothing itself. */
function hasWritten({ operations, setupRequests }: Trial<unknown>): boolean {
  const writes = operations.filter(isWrite);
  const own = writes.filter(({ id }) => id > setupRequests);
  return (own.length > 0 ? own : writes).some(({ outcome }) => outcome === "ok");
}

/** Whether a fault has met a process, or was in effect while a request of the function was under way. */
function isFaulted(
  { operations, setupRequests, scenario, hasProcessFaults }: Trial<unknown>,
): boolean {
  const requests = operations.slice(setupRequests);
  return hasProcessFaults || scenario.faults.some((fault) => {
    const [fromUs, untilUs] = [usOf(fault.atMs), usOf(fault.atMs + durationOf(fault))];
    return requests.some(({ startedAt, endedAt }) => startedAt <= untilUs && fromUs <= endedAt);
  });
}

function whyUnfaulted(unfaulted: number, seeds: number, requests: number): string {
  const why = requests === 0
    ? NO_REQUEST
    : "Faults begin with your requests, and settle() and heal() end them for good: write a fixture in `setup`";
  const share = `${unfaulted} of ${plural(seeds, "seed")}`;
  return `In ${share} no fault met a request of your function (unfaulted). ${why}`;
}
