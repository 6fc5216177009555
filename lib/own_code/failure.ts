/** What failed in a run of a user's function, and how the user is told. */
import { routerOf } from "../client/ambient.ts";
import type { Violation } from "../simulation/checkers/checker.ts";
import { firstDifference } from "./request_lines.ts";
import type { Trial } from "./trial.ts";

export const CLEAN_UP =
  "Create state inside your function or a process's start. Or clean it up when the process ends, " +
  "with cluster.onEnd(() => …) in its start.";

/** Why a seed that has passed may fail later. */
export function whyNotPassedAgain(): string[] {
  const cause =
    "The likely cause is state in a module (a registry, a scheduler, a cache, a lock), " +
    "which outlives a run and survives a crash.";
  const unrouted =
    'Without import "dynamo-simulator/globals", it may also be Math.random, Date.now or a real timer.';
  return [cause, routerOf() === undefined ? unrouted : CLEAN_UP];
}

/** Why two runs of one seed may differ, with the first request that does. */
export function whyNotRepeated(first: Trial<unknown>, second: Trial<unknown>): string[] {
  const causes = routerOf() === undefined
    ? "Math.random, Date.now, a real timer, or state from an earlier run. " +
      'import "dynamo-simulator/globals" gives the first three to the seed.'
    : "state in a module (a counter, a cache, a limiter, nanoid's pool of ids), a file that an earlier run has changed, a real socket, or " +
      "a library that was loaded before dynamo-simulator/globals.";
  return [
    ...firstDifference(first, second) ?? [],
    `Your code depends on something else: ${causes}`,
    ...first.processes.length > 0 ? [CLEAN_UP] : [],
  ];
}

export const NOT_REPEATED = "The failure did not repeat in a second run of the same seed.";

/**
 * What tells one failure from another; null for a run without any. The values in a message change with
 * the faults, so an error counts by its name and the place that threw it.
 */
export function failureOf({ ending, result }: Trial<unknown>): string | null {
  if ("value" in ending) return result.violations[0]?.checker ?? null;
  if (!isError(ending.error)) return typeof ending.error;
  const { name, message, stack = "" } = ending.error;
  const frames = stack.replace(message, "").split("\n").filter((line) => /:\d+:\d+\)?$/.test(line));
  // An assertion library has its own frames first, and a user's helper may have one.
  const own = frames.filter((line) => !/node_modules|\bnode:|\bext:|jsr\.io/.test(line));
  return [name, ...own.slice(0, 2)].join();
}

export function violationLine({ checker, message }: Violation): string {
  return `The store violates ${checker}: ${message}`;
}

export function isRepeatOf(again: Trial<unknown>, first: Trial<unknown>): boolean {
  return again.result.traceHash === first.result.traceHash && failureOf(again) === failureOf(first);
}

/** The error with more text and fields. */
export function annotated(thrown: unknown, text: string, fields: object): Error {
  return reworded(thrown, (message) => `${message.trimEnd()}\n\n${text}\n`, fields);
}

/** The error with this text before its message. */
export function introduced(thrown: unknown, text: string): Error {
  return reworded(thrown, (message) => `${text}.\n\n${message}`, {});
}

/** What cannot be changed becomes the cause of a new error. */
function reworded(thrown: unknown, reword: (message: string) => string, fields: object): Error {
  const error = isError(thrown) && Object.isExtensible(thrown)
    ? thrown
    : new Error(messageOf(thrown), { cause: thrown });
  const { message, stack = "" } = error;
  const longer = reword(message);
  // Test runners print the stack, which has a copy of the message.
  const texts = {
    message: longer,
    stack: message === "" ? `${longer}${stack}` : stack.replace(message, () => longer),
  };
  // Jest would replace a message that `node:assert` has generated.
  if ("generatedMessage" in error) error.generatedMessage = false;
  for (const [name, value] of Object.entries({ ...texts, ...fields })) {
    Object.defineProperty(error, name, { value, writable: true, configurable: true });
  }
  return error;
}

export function messageOf(thrown: unknown): string {
  return isError(thrown) ? thrown.message : `Your function threw ${shown(thrown)}`;
}

function shown(thrown: unknown): string {
  try {
    return JSON.stringify(thrown) ?? String(thrown);
  } catch {
    return `a value of the type ${typeof thrown}`;
  }
}

/** Without `instanceof`: under Jest, the errors of Node.js are of another realm. */
function isError(thrown: unknown): thrown is Error {
  return typeof (thrown as Error | null)?.message === "string" && "stack" in (thrown as Error);
}
