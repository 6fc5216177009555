/** Which test files there are, and which of them may run at the same time. */
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { PROJECT } from "./set_up.ts";

/** What lies at the top of a checkout and is not part of the repository. */
export const NOT_SOURCE = [".git", "node_modules", "data", "dist", "out", "tmp"];
/** Tests that start no cluster and no browser, and expect no answer in time. */
const COMPUTING = [
  "lib/",
  "islands/",
  "components/",
  "contract/",
  "nodes/storage/",
  "tools/mutate/",
  "cli/bench/",
  "cli/pbs_test.ts",
  "cli/simulate_test.ts",
  "tests/house_rules_test.ts",
  "tests/structure_test.ts",
];
/** Their tests change nothing outside themselves, so those of a batch can share their modules. */
const PURE = /^(lib|islands|components|contract)\//;
/** Each file in these places takes seconds, so it gets a process of its own. */
const WHOLE_SYSTEM =
  /^(tests|cli|cluster\/launcher|nodes\/process)\/[^/]+$|_(long|outside)_test\.ts$/;

/** The files of one `deno test`. */
export type Batch = readonly string[];

interface Plan {
  /** They need ports and answers in time, and wait for much of their run. */
  readonly waiting: Batch[];
  /** They only need the processor. */
  readonly computing: Batch[];
}

export const isTest = (file: string): boolean => /_test\.tsx?$/.test(file);

/** Which task runs a test file: `test`, `test:long` or `test:outside`. */
export function suiteOf(file: string): string {
  return file.match(/_(long|outside)_test\.tsx?$/)?.[1] ?? "quick";
}

/** The TypeScript files, by their sorted paths from the project's root. */
export function projectFiles(folder = ""): string[] {
  return [...Deno.readDirSync(join(PROJECT, folder))].flatMap(({ name, isDirectory }) => {
    if (folder === "" && NOT_SOURCE.includes(name)) return [];
    if (isDirectory) return projectFiles(`${folder}${name}/`);
    return /\.tsx?$/.test(name) ? [folder + name] : [];
  }).toSorted();
}

/** Short batches come last, so that the lanes end at about the same time. */
export function planOf(files: readonly string[]): Plan {
  const alone = files.filter((file) => WHOLE_SYSTEM.test(file)).toReversed();
  const byRoom = Map.groupBy(
    files.filter((file) => !WHOLE_SYSTEM.test(file)),
    (file) => file.split("/").slice(0, -1).slice(0, 2).join("/"),
  );
  const batches = [...alone.map((file) => [file]), ...byRoom.values()];
  const computes = (batch: Batch) =>
    batch.every((file) => COMPUTING.some((place) => file.startsWith(place)));
  return {
    waiting: batches.filter((batch) => !computes(batch)),
    computing: batches.filter(computes),
  };
}

/**
 * A module that imports the batch's files; null if each needs an isolate of its own, as Deno gives it.
 * In one isolate the core is loaded and compiled once, which saves a third of the time or more.
 */
export function joined(batch: Batch): string | null {
  if (batch.length === 1 || !batch.every((file) => PURE.test(file))) return null;
  return batch.map((file) => `import ${JSON.stringify(pathToFileURL(join(PROJECT, file)))};\n`)
    .join("");
}

/** Ends the name of a test that is left out. */
export const WITHOUT_BROWSER = "(needs Chromium)";

export interface Counts {
  readonly passed: number;
  readonly failed: number;
  /** For want of a browser. */
  readonly leftOut: number;
}

/** The counts of a run of `deno test`. One that ends badly without a failed test counts as one. */
export function countsOf(output: string, success: boolean): Counts {
  const [, passed = 0, failed = 0] =
    [...output.matchAll(/^(?:ok|FAILED) \| (\d+) passed.*? \| (\d+) failed/gm)].at(-1) ?? [];
  const leftOut = output.split(`${WITHOUT_BROWSER} ... ignored`).length - 1;
  return { passed: Number(passed), failed: Math.max(Number(failed), success ? 0 : 1), leftOut };
}
