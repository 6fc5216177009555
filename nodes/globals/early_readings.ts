/**
 * Warns when time runs backwards for an object that was made before a run, such as a rate limiter at the
 * top of a module. It cannot be mended: every run must begin at the same time, or no seed would repeat.
 *
 * Nobody can see who keeps a reading. So a file is suspected if it has read a real clock in a constructor,
 * or as a part of the application while that was loaded, and reads an earlier time in a run. A run that
 * passes the same place again has made its own object.
 */
import type { Surroundings } from "../../lib/own_code/surroundings.ts";

export type Clock = "date" | "uptime";

interface Reading {
  readonly file: string;
  readonly place: string;
  readonly isInConstructor: boolean;
  readonly isLoading: boolean;
}

const ADVICE = "A limiter or a cache then goes wrong: create it inside the function";
/** A stack costs microseconds, so only so many readings are looked at, in each run and between runs. */
const LOOKS_MAX = 500;
const FRAMES = 8;
/** A constructor may read the clock through a helper or two. */
const CONSTRUCTOR_FRAMES = 3;

/** By clock and file, with the time that was read. */
const early = new Map<string, Reading & { readonly ms: number }>();
/** They call `fuzz` or `simulate`, and may time it. */
const testFiles = new Set<string>();
/** The keys of `early` whose objects the current run has made again. */
const remade = new Set<string>();
const looks = { outside: 0, inside: 0 };

function framesBelow(callee: (...args: never[]) => unknown): NodeJS.CallSite[] {
  const { prepareStackTrace, stackTraceLimit } = Error;
  const holder: { stack?: NodeJS.CallSite[] } = {};
  Object.assign(Error, {
    prepareStackTrace: (_: Error, frames: unknown) => frames,
    stackTraceLimit: FRAMES,
  });
  Error.captureStackTrace(holder, callee);
  const { stack } = holder;
  Object.assign(Error, { prepareStackTrace, stackTraceLimit });
  return Array.isArray(stack) ? stack : [];
}

function readingOf(frames: readonly NodeJS.CallSite[]): Reading {
  const file = frames[0]?.getFileName() ?? "";
  return {
    file,
    place: `${file}:${frames[0]?.getLineNumber()}`,
    isInConstructor: frames.slice(0, CONSTRUCTOR_FRAMES).some((frame) =>
      frame.isConstructor() && frame.getFileName()
    ),
    // The code of a module is a function that begins in its first line.
    isLoading: frames.some((frame) =>
      !frame.getFunctionName() && frame.getEnclosingLineNumber?.() === 1
    ),
  };
}

export function beginReadings(): void {
  looks.outside = looks.inside = 0;
  remade.clear();
  if (early.size === 0) return;
  for (const frame of framesBelow(beginReadings)) testFiles.add(frame.getFileName() ?? "");
}

/** `trap`: the function that the reader has called. */
export function noteReading(
  run: Surroundings | undefined,
  clock: Clock,
  ms: number,
  trap: (...args: never[]) => unknown,
): void {
  if (
    run === undefined ? looks.outside++ > LOOKS_MAX : early.size === 0 || looks.inside++ > LOOKS_MAX
  ) return;
  const reading = readingOf(framesBelow(trap));
  const { file, place, isInConstructor, isLoading } = reading;
  const key = `${clock} ${file}`;
  const first = early.get(key);
  if (run === undefined) {
    const isKept = isInConstructor || (isLoading && !file.includes("node_modules"));
    if (isKept && !first?.isInConstructor && !/^(node:|ext:|$)/.test(file)) {
      early.set(key, { ...reading, ms });
    }
  } else if (first?.isInConstructor ? isInConstructor : place === first?.place) {
    remade.add(key);
  } else if (
    first && ms < first.ms && !remade.has(key) && (first.isInConstructor || !testFiles.has(file))
  ) {
    run.live.warnings.add(
      "backwards",
      `Time has run backwards for ${file}, which read the real clock before the run, and an earlier time in it. ${ADVICE}`,
    );
  }
}

/** Whatever waits for a real date waits for years, and Node.js takes such a delay for 1 ms. */
export function warnOfOverflow({ live }: Surroundings, ms: number): void {
  live.warnings.add(
    "backwards",
    `Seed ${live.scenario.seed} has set a timer of ${
      Math.round(ms / 86_400_000)
    } days, which overflows ` +
      "and fires at once. A run begins on 1 January 2025, so time runs backwards for an object that " +
      `was made before it. ${ADVICE}`,
  );
}
