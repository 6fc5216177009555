/** `fuzz`: a user's function under drawn faults, for many seeds. */
import type { Fault, FaultKind } from "../simulation/faults/faults.ts";
import { formatScenario } from "../simulation/scenario/scenario.ts";
import { faultSentence } from "../simulation/timeline/fault_sentence.ts";
import { formatSpan, plural, shorten } from "../text/format.ts";
import type { Cluster } from "./cluster.ts";
import { DRAWABLE_KINDS, drawing, HARMLESS_KINDS, type Hung } from "./drawn_faults.ts";
import { annotated, failureOf, isRepeatOf, messageOf, NOT_REPEATED } from "./failure.ts";
import type { SimulateOptions } from "./simulate.ts";
import {
  fieldsOf,
  type Program,
  readSetting,
  runTrial,
  type Setting,
  type Trial,
} from "./trial.ts";

export interface FuzzOptions extends Omit<SimulateOptions, "seed"> {
  /** How many seeds to run. Default: 100. */
  readonly seeds?: number;
  /** The first seed. Default: 1. */
  readonly from?: number;
  /** The kinds of faults to draw. Default: those that destroy no copy. */
  readonly kinds?: readonly FaultKind[];
}

export interface FuzzResult {
  readonly seeds: number;
  /** The seeds in which no write was acknowledged, so that they show little. */
  readonly unproven: number;
  /** The drawn faults and the clients' requests of all seeds. */
  readonly faults: number;
  readonly operations: Readonly<Record<"total" | "ok" | "failed" | "indeterminate", number>>;
}

/** What `fuzz` rejects with: the error of your function, with these fields. */
export interface FuzzError extends Error {
  readonly seed: number;
  /** The fewest drawn faults that were found to cause it. `simulate` takes them, with the seed. */
  readonly faults: readonly Fault[];
  /** The run as the text of a scenario file, for the time machine. */
  readonly scenario: string;
  /** In Node.js and Deno: a temporary file with that text. */
  readonly file?: string;
}

const NAME_LENGTH_MAX = 100;

/** Saves a scenario, and returns the path of the file. */
type Save = (text: string, seed: number) => string | undefined;

/**
 * Runs the function for each seed under drawn faults. Rejects with a {@link FuzzError} at the first
 * seed in which it throws, or in which the store violates a guarantee.
 */
export function fuzz(
  options: FuzzOptions,
  run: (cluster: Cluster) => unknown,
): Promise<FuzzResult> {
  return fuzzAndSave(options, run, () => undefined);
}

export async function fuzzAndSave(
  options: FuzzOptions,
  run: Program<unknown>,
  save: Save,
): Promise<FuzzResult> {
  const fields = fieldsOf(options, run);
  const seeds = fields.integer("seeds", 1, 2 ** 32, 100);
  const from = fields.integer("from", 0, Number.MAX_SAFE_INTEGER - seeds, 1);
  if (fields.has("seed")) fields.fail("seed", "left out: fuzz takes `from` and `seeds`");
  const { seeds: _seeds, from: _from, kinds = HARMLESS_KINDS, ...scenario } = options;
  if (!Array.isArray(kinds) || !kinds.every((kind) => DRAWABLE_KINDS.includes(kind))) {
    fields.fail("kinds", `a list of some of ${DRAWABLE_KINDS.join(", ")}`);
  }
  const common = readSetting(scenario, run);
  const operations = { total: 0, ok: 0, failed: 0, indeterminate: 0 };
  let [unproven, faults] = [0, 0];
  for (let seed = from; seed < from + seeds; seed++) {
    const setting = { ...common, scenario: { ...common.scenario, seed } };
    const trial = await runTrial(setting, run, drawing(seed, kinds));
    if (failureOf(trial) !== null) throw await errorOf(trial, setting, run, save);
    faults += trial.drawn.size;
    for (const count of ["total", "ok", "failed", "indeterminate"] as const) {
      operations[count] += trial.result.operations[count];
    }
    if (!trial.operations.some(({ kind, outcome }) => kind !== "get" && outcome === "ok")) {
      unproven++;
    }
  }
  return { seeds, unproven, faults, operations };
}

async function errorOf(
  first: Trial<unknown>,
  setting: Setting,
  run: Program<unknown>,
  save: Save,
): Promise<Error> {
  const runWith = (faults: readonly Hung[]) =>
    runTrial(setting, run, (index) => faults.filter(({ request }) => request === index));
  const repeats = isRepeatOf(await runWith([...first.drawn.values()]), first);
  const trial = repeats ? await shrunk(first, runWith) : first;
  const { ending, result: { violations: [violation] }, drawn, shortened, scenario } = trial;
  const error = "error" in ending
    ? ending.error
    : new Error(`The store violates ${violation?.checker}: ${violation?.message}`);
  const { seed } = scenario;
  const name = shorten(
    `Your test fails at its end: ${messageOf(error).split("\n")[0]}`,
    NAME_LENGTH_MAX,
  );
  const text = formatScenario({ ...scenario, name });
  const file = save(text, seed);
  const faults = [...drawn.keys()].sort((a, b) => a.atMs - b.atMs);
  const lines = [
    `Seed ${seed} fails with ${
      faults.length === 0 ? "no drawn fault." : `${plural(faults.length, "drawn fault")}:`
    }`,
    ...faults.map((fault) =>
      `  ${formatSpan(fault.atMs)}: ${faultSentence(shortened.get(fault) ?? fault)}`
    ),
    ...repeats ? [] : [NOT_REPEATED],
    `To run it again: fuzz({ from: ${seed}, seeds: 1 }, …)`,
    `To watch it, open this file in the time machine: ${file ?? "(save error.scenario as one)"}`,
  ];
  return annotated(error, lines.join("\n"), { seed, faults, scenario: text, file });
}

/**
 * Drops smaller and smaller groups of faults, until each one that is left is needed. A single fault
 * among those that went may still do alone.
 */
async function shrunk(
  first: Trial<unknown>,
  runWith: (faults: readonly Hung[]) => Promise<Trial<unknown>>,
): Promise<Trial<unknown>> {
  let best = first;
  const left = () => [...best.drawn.values()];
  const stillFails = async (faults: readonly Hung[]): Promise<boolean> => {
    const trial = await runWith(faults);
    if (failureOf(trial) === failureOf(first)) best = trial;
    return best === trial;
  };
  for (let size = first.drawn.size; size > 0;) {
    const before = best;
    for (let from = 0; from < best.drawn.size;) {
      if (!await stillFails(left().toSpliced(from, size))) from += size;
    }
    if (size > 1 || best === before) size >>= 1;
  }
  for (const hung of first.drawn.values()) if (best.drawn.size > 1) await stillFails([hung]);
  return best;
}
