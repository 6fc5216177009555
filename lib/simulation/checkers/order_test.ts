/**
 * Tests that checkers judge by the order of events. All operations of these histories have the same
 * time, so times cannot help.
 */
import assert from "node:assert/strict";
import { News } from "../budget/news.ts";
import { RunRecord } from "../record/run_record.ts";
import { parseScenario } from "../scenario/scenario.ts";
import { History } from "../workload/history.ts";
import { blindDeletes } from "./blind_deletes.ts";
import { Causality, Deleted } from "./causality.ts";
import { deletedStaysDeleted } from "./deleted_stays_deleted.ts";
import { quorumReads, staleReads } from "./quorum_reads.ts";

const OPTIONS = { r: 2, w: 2, pr: 0, pw: 0, sloppy: false, timeoutMs: 1_000 };

/**
 * Builds the evidence for a list of events. An event is either a kind, which begins an operation,
 * or an id, which ends that operation. Each get returns `returned`.
 */
function evidenceOf(events, returned = []) {
  const history = new History(8);
  for (const event of events) {
    if (typeof event === "number") history.end(event, { endedAt: 0, outcome: "ok", returned });
    else if (event.fails) history.end(event.fails, { endedAt: 0, outcome: "failed" });
    else {
      const { kind = event, repeats } = event;
      const start = { key: "k", options: OPTIONS, startedAt: 0, parents: [], healing: false };
      history.begin({ ...start, kind, repeats, blind: kind === "delete" });
    }
  }
  const causality = new Causality(history);
  const siblings = returned.map((id) => history.get(id));
  return {
    scenario: parseScenario({}),
    history,
    causality,
    writes: causality.byKey,
    final: new Map([["k", [{ node: "n1", siblings }]]]),
    record: new RunRecord(history, []),
    news: new News([], parseScenario({})),
  };
}

const found = (checker, ...history) => checker.check(evidenceOf(...history)).findings.length;

Deno.test("order: a strict read must return a write that ended just before it began", () => {
  assert.equal(found(quorumReads, ["put", 1, "get", 2]), 1);
  assert.equal(found(quorumReads, ["put", "get", 1, 2]), 0);
});

Deno.test("order: only a delete between a put and the end of a read explains an absence", () => {
  assert.equal(found(quorumReads, ["put", 1, "get", "delete", 2, 3]), 0);
  assert.equal(found(quorumReads, ["put", 1, "get", 2, "delete", 3]), 1);
  assert.equal(found(quorumReads, ["delete", 1, "put", 2, "get", 3]), 1);
});

Deno.test("order: a delete without a context must remove what preceded it, and nothing else", () => {
  for (const checker of [blindDeletes, deletedStaysDeleted]) {
    assert.equal(found(checker, ["put", 1, "delete", 2, "get", 3], [1]), 1, checker.name);
    assert.equal(found(checker, ["put", "delete", 1, 2, "get", 3], [1]), 0, checker.name);
  }
  const { history, causality } = evidenceOf(["delete", "put", 1, "put", 2, 3]);
  const deleted = new Deleted(causality, [history.get(1)]);
  assert.deepEqual([2, 3].map((id) => deleted.has(history.get(id))), [true, false]);
});

Deno.test("order: a get that fails over began with its first attempt", () => {
  const again = { kind: "get", repeats: 2 };
  assert.equal(staleReads(evidenceOf(["put", "get", 1, { fails: 2 }, again, 3])).length, 0);
  assert.equal(staleReads(evidenceOf(["put", 1, "get", { fails: 2 }, again, 3])).length, 1);
});
