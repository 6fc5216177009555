/**
 * Checks that the faults named by a "Why?" explanation are enough to cause the event. It parses
 * them from the explanation's text, runs the scenario again with only those faults, and examines
 * the clients' history. It shares neither the search nor the matching of requests with the code
 * that explains.
 */
import assert from "node:assert/strict";
import { reroutingOf } from "../../islands/time_machine/shoppers_nodes.ts";
import type { Fault } from "../../lib/faults/faults.ts";
import type { Scenario } from "../../lib/simulation/scenario/scenario.ts";
import { faultSentence } from "../../lib/simulation/time_machine/fault_sentence.ts";
import type { Mark } from "../../lib/simulation/time_machine/marks.ts";
import { Timeline } from "../../lib/simulation/time_machine/timeline.ts";
import type { Explanation } from "../../lib/simulation/time_machine/why.ts";
import type { Operation } from "../../lib/simulation/workload/history.ts";

/** Returns the faults that the explanation lists as causes, in the scenario's order. */
export function namedFaults({ faults }: Scenario, { sentences }: Explanation): Fault[] {
  const lines = sentences.filter(({ text }) => /^(A|A possible|One of the) causes?: /.test(text));
  const named = faults.filter((fault) =>
    lines.some(({ text, at }) =>
      at === fault.atMs * 1_000 &&
      text.toLowerCase().endsWith(`: ${faultSentence(fault).toLowerCase()}.`)
    )
  );
  assert.equal(named.length, lines.length);
  return named;
}

/**
 * Returns true if the explanation states its cause as certain. In that case it asserts that a run
 * with only the named faults reproduces the event.
 */
export function checkNamedFaults(run: Timeline, mark: Mark, explanation: Explanation): boolean {
  const { cause } = explanation;
  assert.equal(cause.includes(", possibly because"), / Replays .*not confirm/.test(cause));
  if (cause.includes(", possibly because")) return false;
  const named = { ...run.scenario, faults: namedFaults(run.scenario, explanation) };
  const other = Timeline.start(reroutingOf(run.scenario)(named));
  const before = explanation.operations.map((id) => run.history.get(id));
  // Only the end of a run shows that a write is lost.
  const isDecided = () =>
    ["refused", "stale", "siblings"].includes(mark.kind) &&
    before.every((operation) => Number.isFinite(sameIn(other, run, operation)?.endedAt));
  while (!other.advance(500) && !isDecided());
  assert.ok(happensIn(other, mark, before, run), `the named faults are not enough: ${cause}`);
  return true;
}

function happensIn(other: Timeline, mark: Mark, before: Operation[], run: Timeline): boolean {
  const [first, second] = before.map((operation) => sameIn(other, run, operation));
  if (first === undefined) return false;
  /** Returns the given writes, and all writes that they supersede. */
  const pastOf = (writes: readonly number[]) => {
    const past = new Set(writes);
    for (const id of past) other.history.get(id).parents.forEach((parent) => past.add(parent));
    return past;
  };
  switch (mark.kind) {
    case "refused":
      return first.outcome !== "ok" && first.reason === before[0]?.reason;
    case "stale":
      return first.outcome === "ok" && second?.outcome === "ok" &&
        first.endedAt <= second.startedAt && !pastOf(second.returned).has(first.id);
    case "siblings":
      return second !== undefined && first.outcome !== "failed" && second.outcome !== "failed" &&
        !pastOf([second.id]).has(first.id) && !pastOf([first.id]).has(second.id);
    default:
      return other.marks.some(({ kind, operations }) =>
        kind === mark.kind && operations[0] === first.id
      );
  }
}

/**
 * Returns the operation in the run `other` that corresponds to `operation` in `run`. Both runs have
 * the same script, but an update's put begins when its get ends, so that put is matched through its
 * get.
 */
function sameIn(other: Timeline, run: Timeline, operation: Operation): Operation | undefined {
  const { client, key, act, kind } = operation;
  const own = ({ operations }: Timeline, wanted: string) =>
    operations.filter((each) =>
      each.client === client && each.key === key && each.act === act && each.kind === wanted
    );
  const get = act === "update" && kind === "put"
    ? own(run, "get").find(({ endedAt }) => endedAt === operation.startedAt)
    : undefined;
  const at = get === undefined ? operation.startedAt : sameIn(other, run, get)?.endedAt;
  return own(other, kind).find(({ startedAt }) => startedAt === at);
}
