/**
 * Warns when time runs backwards for an object that was made before a run, such as a rate limiter at the
 * top of a module. It cannot be mended: every run must begin at the same time, or no seed would repeat.
 *
 * Nobody can see who keeps a reading. So a file is suspected if it has read a real clock in a constructor,
 * or as a part of the application while that was loaded, and reads an earlier time in a run. A run that
 * passes the same place again has made its own object.
 */
import type { Surroundings } from "../../lib/own_code/surroundings.ts";
import { framesBelow } from "./frames.ts";

export type Clock = "date" | "uptime";

interface Reading {
  readonly file: string;
  /** Of the reading, and of its caller if that is in the same file. */
  readonly lines: readonly number[];
  readonly isInConstructor: boolean;
  readonly isLoading: boolean;
}

const ADVICE = "If that is a limiter or a cache, it goes wrong: create it inside the function";
/** A stack costs microseconds, so only so many readings are looked at, in each run and between runs. */
const LOOKS_MAX = 500;
/** A constructor may read the clock through a helper or two. */
const CONSTRUCTOR_FRAMES = 3;

/** By clock and file, with the time that was read. */
const early = new Map<string, Reading & { readonly ms: number }>();
/** By file, the line that has last called `fuzz` or `simulate`. */
const testLines = new Map<string, number>();
/** The keys of `early` whose objects the current run has made again. */
const remade = new Set<string>();
const looks = { outside: 0, inside: 0 };

function readingOf(frames: readonly NodeJS.CallSite[]): Reading {
  const file = frames[0]?.getFileName() ?? "";
  return {
    file,
    lines: frames.slice(0, 2).filter((frame) => frame.getFileName() === file)
      .map((frame) => frame.getLineNumber() ?? 0),
    isInConstructor: frames.slice(0, CONSTRUCTOR_FRAMES).some((frame) =>
      frame.isConstructor() && frame.getFileName()
    ),
    isLoading: frames.some((frame) => isOfModule(frame, frame === frames.at(-1))),
  };
}

/** The code of a module is a function without a name that begins in its first line. Deno tells no such line. */
function isOfModule(frame: NodeJS.CallSite, isOutermost: boolean): boolean {
  const [name, line] = [frame.getFunctionName() ?? "", frame.getEnclosingLineNumber?.()];
  if (name.endsWith("_compile")) return true;
  return ["", "Object.<anonymous>"].includes(name) &&
    (line === undefined ? isOutermost : line === 1);
}

export function beginReadings(): void {
  looks.outside = looks.inside = 0;
  remade.clear();
  if (early.size === 0) return;
  for (const frame of framesBelow(beginReadings)) {
    testLines.set(frame.getFileName() ?? "", frame.getLineNumber() ?? 0);
  }
}

/** `trap`: the function that the reader has called. */
export function noteReading(
  run: Surroundings | undefined,
  clock: Clock,
  ms: number,
  trap: (...args: never[]) => unknown,
): void {
  if (run === undefined) {
    if (looks.outside++ < LOOKS_MAX) remember(clock, ms, readingOf(framesBelow(trap)));
    return;
  }
  if (early.size === 0 || looks.inside++ >= LOOKS_MAX) return;
  const reading = readingOf(framesBelow(trap));
  const key = `${clock} ${reading.file}`;
  const first = early.get(key);
  if (first === undefined || ms >= first.ms) return;
  if (first.isInConstructor ? reading.isInConstructor : `${reading.lines}` === `${first.lines}`) {
    remade.add(key);
  }
  if (remade.has(key) || isStopwatch(first, reading)) return;
  run.live.warnings.add(
    "backwards",
    `Time has run backwards for ${first.file}, which has read the real clock outside the run, and an ` +
      `earlier time in it. ${ADVICE}`,
  );
}

function remember(clock: Clock, ms: number, reading: Reading): void {
  const { file, isInConstructor, isLoading } = reading;
  const key = `${clock} ${file}`;
  const isKept = isInConstructor ||
    (isLoading && !file.includes("node_modules") && !early.has(key));
  if (isKept && !/^(node:|ext:|$)/.test(file)) early.set(key, { ...reading, ms });
}

/** A test may time itself. What it keeps for its application is read by a helper between there and its run. */
function isStopwatch(
  { file, lines: [kept = 0], isInConstructor }: Reading,
  { lines: [read = 0, caller] }: Reading,
): boolean {
  const called = testLines.get(file);
  return called !== undefined && !isInConstructor &&
    !(kept < read && read < called && caller !== undefined);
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
