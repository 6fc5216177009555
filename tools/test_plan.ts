/** Which test files there are, and which of them may run at the same time. */
import { join, matchesGlob, resolve, sep } from "node:path";
import { pathToFileURL } from "node:url";
import { PROJECT } from "./set_up.ts";
import { COMPUTING, LONGEST } from "./test_costs.ts";

/** What lies at the top of a checkout and is not part of the repository. */
export const NOT_SOURCE = [".git", "node_modules", "data", "dist", "out", "tmp"];
/** Each of these files takes seconds, so only a few share a batch. */
const WHOLE_SYSTEM = /^(tests\/\w+|cli|nodes\/process)\/[^/]+$|_(long|release|outside)_test\.ts$/;
const WHOLE_SYSTEM_FILES_MAX = 4;

/** The files that share one `deno test`, and one isolate. */
export type Batch = readonly string[];

interface Plan {
  /** They need ports and answers in time, and wait for much of their run. */
  readonly waiting: Batch[];
  /** They only need the processor. */
  readonly computing: Batch[];
}

export const isTest = (file: string): boolean => /_test\.tsx?$/.test(file);

/** Which task runs a test file: `test`, `test:long`, `test:release` or `test:outside`. */
export function suiteOf(file: string): string {
  return file.match(/_(long|release|outside)_test\.tsx?$/)?.[1] ?? "quick";
}

/** The TypeScript files, by their sorted paths from the project's root. */
export function projectFiles(folder = ""): string[] {
  return [...Deno.readDirSync(join(PROJECT, folder))].flatMap(({ name, isDirectory }) => {
    if (folder === "" && NOT_SOURCE.includes(name)) return [];
    if (isDirectory) return projectFiles(`${folder}${name}/`);
    return /\.tsx?$/.test(name) ? [folder + name] : [];
  }).toSorted();
}

/** The longest batches come first, so that the lanes end at about the same time. */
export function planOf(files: readonly string[]): Plan {
  const computes = (file: string) => COMPUTING.some((place) => file.startsWith(place));
  return {
    waiting: batchesOf(files.filter((file) => !computes(file))),
    computing: batchesOf(files.filter(computes)),
  };
}

function batchesOf(files: readonly string[]): Batch[] {
  const alone = files.filter((file) => LONGEST.includes(file)).map((file) => [file]);
  const others = files.filter((file) => !LONGEST.includes(file));
  const inTurn = Map.groupBy(
    others.filter((file) => WHOLE_SYSTEM.test(file)),
    (_, i) => Math.floor(i / WHOLE_SYSTEM_FILES_MAX),
  );
  const byRoom = Map.groupBy(
    others.filter((file) => !WHOLE_SYSTEM.test(file)),
    (file) => file.split("/").slice(0, -1).slice(0, 2).join("/"),
  );
  return [...alone, ...inTurn.values(), ...byRoom.values()].sort((a, b) => rankOf(a) - rankOf(b));
}

/**
 * The batch's place in `LONGEST`. A folder there stands only for its unit tests: `lib/simulation/` must
 * not put that folder's shorter long tests first.
 */
function rankOf([file = ""]: Batch): number {
  const place = WHOLE_SYSTEM.test(file)
    ? LONGEST.indexOf(file)
    : LONGEST.findIndex((start) => file.startsWith(start));
  return place === -1 ? LONGEST.length : place;
}

/**
 * A module that imports the batch's files. Deno would give each file an isolate, and load and compile
 * the product again for each.
 */
export function joined(batch: Batch): string {
  return batch.map((file) => `import ${JSON.stringify(pathToFileURL(join(PROJECT, file)))};\n`)
    .join("");
}

export function nameOf(batch: Batch): string {
  if (batch.length <= WHOLE_SYSTEM_FILES_MAX) return batch.join(", ");
  return `${batch[0]} and ${batch.length - 1} more files`;
}

/** Ends the name of a test that is left out. */
export const WITHOUT_BROWSER = "(needs Chromium)";

export interface Counts {
  readonly passed: number;
  readonly failed: number;
  /** For want of a browser. */
  readonly leftOut: number;
}

/**
 * The counts of a run of `deno test`. One that ends badly without a failed test counts as one. So does
 * one that has found no test: a file that exits as it loads takes the tests of the others with it.
 */
export function countsOf(output: string, success: boolean): Counts {
  const summary = /^(?:ok|FAILED) \| (\d+) passed.*? \| (\d+) failed(.* ignored)?/gm;
  const [, passed = 0, failed = 0, ignored] = [...output.matchAll(summary)].at(-1) ?? [];
  const isSound = success && (Number(passed) > 0 || ignored !== undefined);
  const leftOut = output.split(`${WITHOUT_BROWSER} ... ignored`).length - 1;
  return { passed: Number(passed), failed: Math.max(Number(failed), isSound ? 0 : 1), leftOut };
}

/** Flags of `deno test` whose value may be the next argument. Others need the form `--flag=value`. */
const TAKES_VALUE = new RegExp(
  "^--(filter|reporter|junit-path|retry|repeats|shard|related|seed|preload|require|config|" +
    "coverage-threshold)$",
);

export function pathsIn(args: readonly string[]): string[] {
  return args.slice(0, args.includes("--") ? args.indexOf("--") : undefined)
    .filter((arg, i) => !arg.startsWith("-") && !TAKES_VALUE.test(args[i - 1] ?? ""));
}

/** The given paths in which no test ran, by the output of a `deno test` that succeeded. */
export function pathsWithoutTests(args: readonly string[], output: string): string[] {
  const has = (flags: RegExp) => args.some((arg) => flags.test(arg));
  // These flags may leave the output without a count.
  if (has(/^(-h|--help|--no-run|--reporter)/) && !/^ok \|/m.test(output)) return [];
  if (countsOf(output, true).passed === 0) return pathsIn(args);
  // These leave files out on purpose, or do not print the results file by file.
  if (has(/^--(filter|shard|changed|related|parallel|reporter)/)) return [];
  const ran = output.split(/^running \d+ tests? from /m).filter((part) => / ok \(\d/.test(part))
    .map((part) => resolve(part.slice(0, part.indexOf("\n"))));
  const covers = (path: string, file: string) =>
    (file + sep).startsWith(path + sep) || matchesGlob(file, `${path}{,/**}`);
  return pathsIn(args).filter((path) => !ran.some((file) => covers(resolve(path), file)));
}
