/**
 * Warns when time runs backwards for an object that was created before a run, such as a rate
 * limiter at the top of a module. The jump cannot be avoided: every run must start at the same
 * time, or no seed would repeat.
 *
 * There is no way to see which object stores a clock reading, so this is a heuristic. A file is
 * suspected if both of these hold:
 *
 * 1. Outside a run, it read a real clock in a constructor. For the application's own files, a
 *    reading while the module was loading counts too.
 * 2. Inside a run, it reads an earlier time.
 *
 * The suspicion is dropped if the run executes the same place again, since the run has then created
 * an object of its own.
 */
import type { Sandbox } from "../../lib/own_code/sandbox.ts";
import { framesBelow } from "./frames.ts";

export type Clock = "date" | "uptime";

interface Reading {
  readonly file: string;
  /** The line that read the clock, then the line of its caller if that is in the same file. */
  readonly lines: readonly number[];
  readonly isInConstructor: boolean;
  readonly isLoading: boolean;
}

const ADVICE = "If that is a limiter or a cache, it goes wrong: create it inside the function";
/** The most clock readings to inspect in each run, and between runs. Each costs a stack trace. */
const INSPECTIONS_MAX = 500;
/** How many frames are searched for a constructor, which may read the clock through helpers. */
const CONSTRUCTOR_FRAMES = 3;

/** The suspect readings from outside any run, with the time that was read, by clock and file. */
const early = new Map<string, Reading & { readonly ms: number }>();
/** For each file, the line from which it last called `fuzz` or `simulate`. */
const testLines = new Map<string, number>();
/** The keys in `early` whose objects the current run has created again, so they are harmless. */
const recreated = new Set<string>();
const inspections = { outside: 0, inside: 0 };
/** The places in constructors, as file, line and column, from which a clock has been read. */
const constructorPlaces = new Set<string>();

/** V8 does not always mark the frame of an optimised constructor, so a known place counts too. */
function isOfConstructor(frame: NodeJS.CallSite): boolean {
  const file = frame.getFileName();
  const place = `${file}:${frame.getLineNumber()}:${frame.getColumnNumber()}`;
  if (file && frame.isConstructor()) constructorPlaces.add(place);
  return constructorPlaces.has(place);
}

function readingOf(frames: readonly NodeJS.CallSite[]): Reading {
  const file = frames[0]?.getFileName() ?? "";
  return {
    file,
    lines: frames.slice(0, 2).filter((frame) => frame.getFileName() === file)
      .map((frame) => frame.getLineNumber() ?? 0),
    isInConstructor: frames.slice(0, CONSTRUCTOR_FRAMES).some(isOfConstructor),
    isLoading: frames.some((frame) => isOfModule(frame, frame === frames.at(-1))),
  };
}

/**
 * True if the frame is a module's top-level code: an unnamed function that begins on line 1. Deno
 * does not report where a function begins, so there the outermost frame counts.
 */
function isOfModule(frame: NodeJS.CallSite, isOutermost: boolean): boolean {
  const name = frame.getFunctionName() ?? "";
  const line = frame.getEnclosingLineNumber?.();
  if (name.endsWith("_compile")) return true;
  return ["", "Object.<anonymous>"].includes(name) &&
    (line === undefined ? isOutermost : line === 1);
}

export function beginReadings(): void {
  inspections.outside = 0;
  inspections.inside = 0;
  recreated.clear();
  if (early.size === 0) return;
  for (const frame of framesBelow(beginReadings)) {
    testLines.set(frame.getFileName() ?? "", frame.getLineNumber() ?? 0);
  }
}

/**
 * Records a clock reading, and warns if time has run backwards for the file that took it. `trap` is
 * the wrapper that was called, and marks where the reader's stack begins.
 */
export function noteReading(
  sandbox: Sandbox | undefined,
  clock: Clock,
  ms: number,
  trap: (...args: never[]) => unknown,
): void {
  if (sandbox === undefined) {
    if (inspections.outside++ < INSPECTIONS_MAX) remember(clock, ms, readingOf(framesBelow(trap)));
    return;
  }
  if (early.size === 0 || inspections.inside++ >= INSPECTIONS_MAX) return;
  const reading = readingOf(framesBelow(trap));
  const key = `${clock} ${reading.file}`;
  const first = early.get(key);
  if (first === undefined || ms >= first.ms) return;
  const isSamePlace = first.isInConstructor
    ? reading.isInConstructor
    : `${reading.lines}` === `${first.lines}`;
  if (isSamePlace) recreated.add(key);
  if (recreated.has(key) || isStopwatch(first, reading)) return;
  sandbox.live.warnings.add(
    "time-backwards",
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

/**
 * True if the early reading seems to be a test that measures its own duration, which is harmless.
 * In a test's file, a reading is suspect only if the run reads the clock through a helper function
 * that stands between the early reading and the call that starts the run.
 */
function isStopwatch(outside: Reading, inRun: Reading): boolean {
  const runLine = testLines.get(outside.file);
  if (runLine === undefined || outside.isInConstructor) return false;
  const [outsideLine = 0] = outside.lines;
  const [readLine = 0, callerLine] = inRun.lines;
  const isReadByHelper = outsideLine < readLine && readLine < runLine && callerLine !== undefined;
  return !isReadByHelper;
}

/**
 * Warns of a timer that is too long. Code that waits for a real date from inside a run asks for a
 * delay of years, and Node.js treats such a delay as 1 ms.
 */
export function warnOfOverflow({ live }: Sandbox, ms: number): void {
  const days = Math.round(ms / 86_400_000);
  live.warnings.add(
    "time-backwards",
    `Seed ${live.scenario.seed} has set a timer of ${days} days, which overflows ` +
      "and fires at once. A run begins on 1 January 2025, so time runs backwards for an object that " +
      `was made before it. ${ADVICE}`,
  );
}
