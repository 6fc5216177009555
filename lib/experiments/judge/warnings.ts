/**
 * Decides which warnings of a question's runs bear on the figures that it asks for, and adds a
 * remedy where a setting can fix one.
 */
import { GIVE_A_RATE, LOADS_DIFFER } from "../figures/exposure.ts";
import {
  AFTER_LOAD,
  AFTER_REQUESTS,
  AMONG_REQUESTS,
  CUT_SHORT,
  DURING_PRELOAD,
  NEVER_BEGAN,
  OVER_TOO_SOON,
} from "../figures/fault_warnings.ts";
import { type Figure, FIGURES, isOfRequests, subjectOf } from "../figures/figures.ts";
import { ENDLESS_REPAIR, NO_PUT, TIES, TRAFFIC_INCOMPLETE } from "../figures/run_warnings.ts";
import { NOT_TIMED } from "../figures/timing.ts";
import { type Value, valueAt } from "../questions/varied.ts";
import { forAllMessages, FORWARDS_FORGOTTEN } from "../../random/latency.ts";
import { OPERATIONS_MAX } from "../../simulation/workload/workload_plan.ts";
import type { Hint, ParsedQuestion, Remedy } from "./hints.ts";

const LATER_MS = 60_000;

const isWork = (figure: Figure): boolean => FIGURES[figure].kind === "work";
const isAfterRequests = (figure: Figure): boolean => !isOfRequests(figure);

/** The figures on which a warning bears, by a part of its text. */
const BEARINGS: readonly [words: string, test: (figure: Figure) => boolean][] = [
  // A rate would set the throughput, instead of measuring it better.
  [GIVE_A_RATE, (figure) => isOfRequests(figure) && figure !== "throughput"],
  [LOADS_DIFFER, isOfRequests],
  [AFTER_REQUESTS, isOfRequests],
  [AMONG_REQUESTS, isOfRequests],
  [CUT_SHORT, isAfterRequests],
  [DURING_PRELOAD, isAfterRequests],
  [ENDLESS_REPAIR, isAfterRequests],
  [AFTER_LOAD, (figure) => isWork(figure) || figure === "convergeMs"],
  [TRAFFIC_INCOMPLETE, isWork],
  [TIES, isWork],
];

/**
 * Returns true if the warning bears on a figure that the question plots or checks. A warning that
 * is not in `BEARINGS` bears on the figure that it begins with, or else on all.
 */
export function bearsOn(warning: string, { asked }: ParsedQuestion): boolean {
  const subject = subjectOf(warning);
  const test = BEARINGS.find(([words]) => warning.includes(words))?.[1] ??
    ((figure) => subject === null || figure === subject);
  const isMoot = (isOfAll: boolean): boolean => isOfAll && warning.includes(NO_PUT);
  return asked.some(({ figure, isOfAll }) => test(figure) && !isMoot(isOfAll));
}

export function withRemedy(text: string, parsed: ParsedQuestion): Hint {
  const starts = ["workload.startMs", ...parsed.first.faults.map((_, i) => `faults[${i}].atMs`)];
  const later = (ms: unknown): number => Number(ms ?? 0) + LATER_MS;
  const afterPreload = remedyChanging(
    parsed,
    "Begin load and faults a minute later",
    starts,
    later,
  );
  const { workload } = parsed.first;
  const beginsWithPreload = workload.kind === "mix" && workload.preload && !workload.startMs;
  const remedies: readonly [words: string | undefined, remedy: Remedy | undefined][] = [
    [NOT_TIMED.noFault.why, { label: "Replace a node", fault: "A node is lost and replaced" }],
    [NOT_TIMED.unrepaired.why, {
      label: "Turn anti-entropy on",
      set: { "config.antiEntropyIntervalMs": [1_000] },
    }],
    [NOT_TIMED.undelivered.why, { label: "Turn it on", set: { "config.hintedHandoff": [true] } }],
    [DURING_PRELOAD, afterPreload],
    [OVER_TOO_SOON, beginsWithPreload ? afterPreload : undefined],
    [GIVE_A_RATE, {
      label: "Send 100 requests a second",
      set: { "workload.think": [], "workload.rate": [100] },
    }],
    [
      NEVER_BEGAN,
      remedyChanging(
        parsed,
        "Make the load longer",
        loadLimitsOf(parsed),
        (count) => 4 * Number(count),
      ),
    ],
    [
      FORWARDS_FORGOTTEN,
      remedyChanging(
        parsed,
        "Delay every message",
        ["network.latency"],
        (spec) => forAllMessages(`${spec}`),
      ),
    ],
  ];
  return {
    text,
    hasAdvice: true,
    remedy: remedies.find(([words]) => words && text.includes(words))?.[1],
  };
}

/** Returns the paths of the limits that end the load, except one that is at its maximum. */
function loadLimitsOf({ scenarios }: ParsedQuestion): string[] {
  return ["workload.operations", "workload.forMs"].filter((path) =>
    scenarios.every((each) => (valueAt(each, path) ?? OPERATIONS_MAX) !== OPERATIONS_MAX)
  );
}

/**
 * Returns a remedy that applies `change` to each value of the fields at `paths`, whether varied or
 * not.
 */
function remedyChanging(
  { scenarios }: ParsedQuestion,
  label: string,
  paths: readonly string[],
  change: (value: unknown) => Value,
): Remedy {
  const valuesOf = (path: string): Value[] =>
    [...new Set(scenarios.map((each) => valueAt(each, path)))].map(change);
  return { label, set: Object.fromEntries(paths.map((path) => [path, valuesOf(path)])) };
}
