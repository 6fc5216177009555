/**
 * Finds the test files, groups them into batches for the runner, and reads the results of `deno
 * test`.
 */
import { join, matchesGlob, resolve, sep } from "node:path";
import { pathToFileURL } from "node:url";
import { PROJECT } from "./set_up.ts";
import { COMPUTING, LONGEST } from "./test_costs.ts";

/** The folders at the top of a checkout that are not part of the repository's content. */
export const NOT_SOURCE = [".git", "node_modules", "data", "dist", "out", "tmp"];
/**
 * Matches the tests of the whole system. Each such file takes seconds, so only a few share a batch.
 */
const WHOLE_SYSTEM = /^(tests\/\w+|cli|nodes\/process)\/[^/]+$|_(long|release|outside)_test\.ts$/;
const WHOLE_SYSTEM_FILES_MAX = 4;

/** The files that share one `deno test`, and one isolate. */
export type Batch = readonly string[];

interface Plan {
  /** The batches that need ports and timely answers, and spend much of their run waiting. */
  readonly waiting: Batch[];
  /** The batches that need nothing but CPU time. */
  readonly computing: Batch[];
}

export const isTest = (file: string): boolean => /_test\.tsx?$/.test(file);

/** Returns the suite of a test file: "quick" (the task `test`), "long", "release" or "outside". */
export function suiteOf(file: string): string {
  return file.match(/_(long|release|outside)_test\.tsx?$/)?.[1] ?? "quick";
}

/** Returns the paths of the project's TypeScript files, relative to its root and sorted. */
export function projectFiles(folder = ""): string[] {
  return [...Deno.readDirSync(join(PROJECT, folder))].flatMap(({ name, isDirectory }) => {
    if (folder === "" && NOT_SOURCE.includes(name)) return [];
    if (isDirectory) return projectFiles(`${folder}${name}/`);
    return /\.tsx?$/.test(name) ? [folder + name] : [];
  }).toSorted();
}

/**
 * Groups the files into batches, the longest first, so that the lanes end at about the same time.
 */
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
 * Returns the batch's index in `LONGEST`, by which batches are sorted. A folder there matches only
 * its unit tests: `lib/simulation/` must not move that folder's shorter `*_long_test.ts` files to
 * the front.
 */
function rankOf([file = ""]: Batch): number {
  const place = WHOLE_SYSTEM.test(file)
    ? LONGEST.indexOf(file)
    : LONGEST.findIndex((start) => file.startsWith(start));
  return place === -1 ? LONGEST.length : place;
}

/**
 * Returns the source of a module that imports all of the batch's files. If they were passed
 * separately, Deno would give each its own isolate, and compile the product again for each.
 */
export function moduleImporting(batch: Batch): string {
  return batch.map((file) => `import ${JSON.stringify(pathToFileURL(join(PROJECT, file)))};\n`)
    .join("");
}

export function nameOf(batch: Batch): string {
  if (batch.length <= WHOLE_SYSTEM_FILES_MAX) return batch.join(", ");
  return `${batch[0]} and ${batch.length - 1} more files`;
}

/** The suffix in the name of a test that is skipped because there is no browser. */
export const WITHOUT_BROWSER = "(needs Chromium)";

export interface Counts {
  readonly passed: number;
  readonly failed: number;
  /** The number of tests that were skipped because there is no browser. */
  readonly leftOut: number;
}

/**
 * Reads the counts from the output of `deno test`. A run that exits with an error but has no failed
 * test is counted as one failure. So is a run that found no test, because a file that exits while
 * loading also prevents the other files' tests.
 */
export function countsOf(output: string, success: boolean): Counts {
  const summary = /^(?:ok|FAILED) \| (\d+) passed.*? \| (\d+) failed(.* ignored)?/gm;
  const [, passed = 0, failed = 0, ignored] = [...output.matchAll(summary)].at(-1) ?? [];
  const isSound = success && (Number(passed) > 0 || ignored !== undefined);
  const leftOut = output.split(`${WITHOUT_BROWSER} ... ignored`).length - 1;
  return { passed: Number(passed), failed: Math.max(Number(failed), isSound ? 0 : 1), leftOut };
}

/**
 * Matches the flags of `deno test` whose value may be the next argument. Other flags need the form
 * `--flag=value`.
 */
const TAKES_VALUE = new RegExp(
  "^--(filter|reporter|junit-path|retry|repeats|shard|related|seed|preload|require|config|" +
    "coverage-threshold)$",
);

export function pathsIn(args: readonly string[]): string[] {
  return args.slice(0, args.includes("--") ? args.indexOf("--") : undefined)
    .filter((arg, i) => !arg.startsWith("-") && !TAKES_VALUE.test(args[i - 1] ?? ""));
}

/**
 * Returns the paths among the arguments in which no test ran, judging by the output of a successful
 * `deno test`.
 */
export function pathsWithoutTests(args: readonly string[], output: string): string[] {
  const has = (flags: RegExp) => args.some((arg) => flags.test(arg));
  // These flags may leave the output without a count.
  if (has(/^(-h|--help|--no-run|--reporter)/) && !/^ok \|/m.test(output)) return [];
  if (countsOf(output, true).passed === 0) return pathsIn(args);
  // These flags skip files on purpose, or do not print the results file by file.
  if (has(/^--(filter|shard|changed|related|parallel|reporter)/)) return [];
  const ran = output.split(/^running \d+ tests? from /m).filter((part) => / ok \(\d/.test(part))
    .map((part) => resolve(part.slice(0, part.indexOf("\n"))));
  const covers = (path: string, file: string) =>
    (file + sep).startsWith(path + sep) || matchesGlob(file, `${path}{,/**}`);
  return pathsIn(args).filter((path) => !ran.some((file) => covers(resolve(path), file)));
}
