import assert from "node:assert/strict";
import { History } from "../workload/history.ts";
import { Causality } from "./causality.ts";
import { staleReads } from "./quorum_reads.ts";

/** Runs `act` for many rounds on one key, and returns the number of stale reads. */
function judged(rounds, act) {
  const history = new History(8);
  const add = (kind, start = {}, returned = []) => {
    const { id } = history.begin({ kind, key: "k", options: {}, parents: [], ...start });
    return history.end(id, { outcome: "ok", endedAt: 0, returned }).id;
  };
  for (let round = 0; round < rounds; round++) act(add, round);
  let looks = 0;
  history.get = (id) => {
    assert.ok(++looks < 200 * rounds, "the work for a read does not grow with the history");
    return history.operations[id - 1];
  };
  const causality = new Causality(history);
  return staleReads({ history, causality, writes: causality.byKey }).length;
}

Deno.test("stale reads: puts that were deleted blindly do not burden later reads", () => {
  const stale = judged(2_000, (add) => {
    add("get", {}, [add("put")]);
    add("delete", { blind: true });
    add("get");
  });
  assert.equal(stale, 0);
});

Deno.test("stale reads: all reads miss a lost write, also on a key too hot for a table", () => {
  let parents = [];
  const stale = judged(33_000, (add, round) => {
    if (round === 10) add("put");
    parents = [add("put", { parents })];
    add("get", {}, parents);
  });
  assert.equal(stale, 33_000 - 10);
});
