/** `fuzz`: a user's function under drawn faults, for many seeds. */
import { routerOf } from "../client/ambient.ts";
import type { Fault, FaultKind } from "../simulation/faults/faults.ts";
import { formatScenario } from "../simulation/scenario/scenario.ts";
import { faultSentence } from "../simulation/timeline/fault_sentence.ts";
import { formatSpan, plural, shorten } from "../text/format.ts";
import type { Cluster } from "./cluster.ts";
import { DRAWABLE_KINDS, drawing, HARMLESS_KINDS, type Hung } from "./drawn_faults.ts";
import {
  annotated,
  failureOf,
  isRepeatOf,
  messageOf,
  NOT_REPEATED,
  whyNotRepeated,
} from "./failure.ts";
import { BROWSER, type Platform } from "./platform.ts";
import { firstDifference, requestLines } from "./request_lines.ts";
import { fieldsOf, readSetting, type Setting } from "./setting.ts";
import { entriesOf, type HistoryEntry, type SimulateOptions } from "./simulate.ts";
import { type Program, runTrial, type Trial } from "./trial.ts";
import { isWrite } from "../simulation/workload/history.ts";

export interface FuzzOptions<Fixture = undefined> extends Omit<SimulateOptions<Fixture>, "seed"> {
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
  /** The seeds in which no fault met the part under test. */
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

const NAME_LENGTH_MAX = 100;
const UNLIKE_THE_WORLD =
  "If it passes outside a run: here the year is 2025, and a timeout overtakes real I/O " +
  "such as files and import().";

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
  const seeds = fields.integer("seeds", 1, 2 ** 32, 100);
  const from = fields.integer("from", 0, Number.MAX_SAFE_INTEGER - seeds, 1);
  if (fields.has("seed")) fields.fail("seed", "left out: fuzz takes `from` and `seeds`");
  const { kinds = HARMLESS_KINDS } = options;
  if (!Array.isArray(kinds) || !kinds.every((kind) => DRAWABLE_KINDS.includes(kind))) {
    fields.fail("kinds", `a list of some of ${DRAWABLE_KINDS.join(", ")}`);
  }
  const common = readSetting(options, run, platform, ["seeds", "from", "kinds"]);
  const { warnings } = common;
  // Without the import nothing is promised, and a program may count its runs.
  const repeated = routerOf() === undefined ? [] : [0, seeds >> 1, seeds - 1].map((i) => from + i);
  const operations = { total: 0, ok: 0, failed: 0, indeterminate: 0 };
  let [unproven, unfaulted, faults] = [0, 0, 0];
  for (let seed = from; seed < from + seeds; seed++) {
    const setting = { ...common, scenario: { ...common.scenario, seed } };
    const passed = async (): Promise<Trial<unknown>> => {
      const trial = await runTrial(setting, run, drawing(seed, kinds));
      if (failureOf(trial) !== null) throw await errorOf(trial, setting, run);
      return trial;
    };
    const trial = await passed();
    const again = repeated.includes(seed) ? await passed() : null;
    if (again !== null && firstDifference(trial, again) !== null) {
      const said = `Seed ${seed} went otherwise in a second run, so a failure may not repeat.`;
      warnings.add("repeat", [said, ...whyNotRepeated(trial, again)].join("\n"));
    }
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
    if (!hasWritten(trial)) unproven++;
    if (!trial.isFaulted) unfaulted++;
  }
  if (kinds.length > 0 && unfaulted > seeds / 2) {
    warnings.add("unfaulted", whyUnfaulted(unfaulted, seeds, operations.total));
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

function whyUnfaulted(unfaulted: number, seeds: number, requests: number): string {
  const why = requests === 0
    ? "No request has reached the cluster: only fetch and DynamoClient do, not node:http"
    : "Faults begin with your requests, and settle() and heal() end them for good: write a fixture in `setup`";
  return `In ${unfaulted} of ${
    plural(seeds, "seed")
  } no fault met the part under test (unfaulted). ${why}`;
}

async function errorOf(
  first: Trial<unknown>,
  setting: Setting,
  run: Program<unknown>,
): Promise<Error> {
  const runWith = (faults: readonly Hung[]) =>
    runTrial(setting, run, (scene) => faults.filter(({ request }) => request === scene.request));
  const again = await runWith(hungOf(first));
  const repeats = isRepeatOf(again, first);
  const trial = repeats ? await shrunk(first, runWith) : first;
  const { ending, result: { violations: [violation] }, drawn, shortened, scenario, operations } =
    trial;
  const error = "error" in ending
    ? ending.error
    : new Error(`The store violates ${violation?.checker}: ${violation?.message}`);
  const { seed } = scenario;
  const name = shorten(
    `Your test fails at its end: ${messageOf(error).split("\n")[0]}`,
    NAME_LENGTH_MAX,
  );
  const text = formatScenario({ ...scenario, name });
  const file = setting.platform.save(text, seed);
  const faults = [...drawn.keys()].sort((a, b) => a.atMs - b.atMs);
  const lines = [
    `Seed ${seed} fails with ${
      faults.length === 0 ? "no drawn fault." : `${plural(faults.length, "drawn fault")}:`
    }`,
    ...faults.map((fault) =>
      `  ${formatSpan(fault.atMs)}: ${faultSentence(shortened.get(fault) ?? fault)}`
    ),
    ...requestLines(trial, messageOf(error)),
    ...faults.length === 0 && routerOf() !== undefined ? [UNLIKE_THE_WORLD] : [],
    ...repeats ? [] : [NOT_REPEATED, ...whyNotRepeated(first, again)],
    `To run it again: fuzz({ from: ${seed}, seeds: 1 }, …)`,
    `To watch it, open this file in the time machine: ${file ?? "(save error.scenario as one)"}`,
  ];
  const history = operations.flatMap(entriesOf);
  return annotated(error, lines.join("\n"), { seed, faults, history, scenario: text, file });
}

/** In the order in which they were drawn. */
function hungOf({ drawn }: Trial<unknown>): Hung[] {
  return [...drawn.values()].sort((a, b) => a.request - b.request);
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
  const stillFails = async (faults: readonly Hung[]): Promise<boolean> => {
    const trial = await runWith(faults);
    if (failureOf(trial) === failureOf(first)) best = trial;
    return best === trial;
  };
  for (let size = first.drawn.size; size > 0;) {
    const before = best;
    for (let from = 0; from < best.drawn.size;) {
      if (!await stillFails(hungOf(best).toSpliced(from, size))) from += size;
    }
    if (size > 1 || best === before) size >>= 1;
  }
  for (const hung of first.drawn.values()) if (best.drawn.size > 1) await stillFails([hung]);
  return best;
}
