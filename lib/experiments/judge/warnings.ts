/**
 * Prepares a run's warnings for the workbench: drops expected ones, and adds a remedy where a
 * setting can fix one.
 */
import { GIVE_A_RATE } from "../figures/exposure.ts";
import {
  CUT_SHORT,
  DURING_PRELOAD,
  NEVER_BEGAN,
  OVER_TOO_SOON,
} from "../figures/fault_warnings.ts";
import { figuresWhere } from "../figures/figures.ts";
import { NOT_TIMED } from "../figures/timing.ts";
import { type Value, valueAt } from "../questions/varied.ts";
import type { Result } from "../report/result.ts";
import { endOf, type Fault } from "../../faults/faults.ts";
import { forAllMessages, FORWARDS_FORGOTTEN } from "../../random/latency.ts";
import { OPERATIONS_MAX } from "../../simulation/workload/workload_plan.ts";
import type { Hint, ParsedQuestion, Remedy } from "./hints.ts";

const HOUR_MS = 3_600_000;
const LATER_MS = 60_000;

/**
 * Removes the warning that a fault was cut short, for faults that are meant to last for the whole
 * load. The warning stays if a cluster-wide figure is plotted, because those also cover the repair
 * after the load.
 */
export function withoutExpectedWarnings(result: Result, parsed: ParsedQuestion): Result {
  if (parsed.plots(...figuresWhere(({ scope }) => scope === "cluster"))) return result;
  const expected = parsed.first.faults.flatMap(({ kind }, i) => {
    const isWhole = parsed.scenarios
      .every(({ faults, durationMs }) =>
        endOf(faults[i] as Fault) >= Math.max(durationMs, HOUR_MS)
      );
    return isWhole ? `faults[${i}] (${kind}) ${CUT_SHORT}` : [];
  });
  const isExpected = (text: string): boolean => expected.some((words) => text.includes(words));
  return { ...result, warnings: result.warnings?.filter((text) => !isExpected(text)) ?? [] };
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
  return { text, remedy: remedies.find(([words]) => words && text.includes(words))?.[1] };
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
