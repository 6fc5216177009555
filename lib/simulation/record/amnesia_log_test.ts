import assert from "node:assert/strict";
import { AmnesiaLog } from "./amnesia_log.ts";

const START = "0".repeat(32);
const register = { start: START, end: "8".padEnd(32, "0"), epoch: 2, owners: ["s1"] };

function savedByAll(memory) {
  const log = new AmnesiaLog();
  log.founders = ["n1", "n2"];
  for (const node of ["n1", "n2", "s1"]) {
    log.onSaved(node, { members: [], registers: [], ...memory }, 1);
  }
  return log;
}

Deno.test("amnesia: only a key's own reaping is forgotten, with the last disk of its era", () => {
  const log = savedByAll({ era: 3, members: [{ member: { id: "s1" } }] });
  log.onReaped("k");
  const forgotten = () => ["k", "other"].map((key) => log.wasReapingForgotten(key, 0, 100));
  log.onLost("n1", 10);
  log.onLost("n2", 11);
  assert.deepEqual(forgotten(), [false, false]);
  log.onLost("s1", 12);
  assert.deepEqual(forgotten(), [true, false]);
  assert.equal(log.wasReapingForgotten("k", 13, 100), false, "later writes are judged again");
});

Deno.test("amnesia: a move is not forgotten while a founder can tell of it", () => {
  const log = savedByAll({ registers: [register] });
  log.onLost("s1", 10);
  assert.deepEqual([log.hadOwnersLapsed(START, 0, 100), log.wasForgotten(START, 0, 100)], [
    true,
    false,
  ]);
  log.onLost("n1", 11);
  log.onLost("n2", 12);
  assert.equal(log.wasForgotten(START, 0, 100), true);
});

Deno.test("amnesia: a move is forgotten with a backup in which its node is the only member", () => {
  for (const memberStatus of ["left", "member"]) {
    const log = savedByAll({ registers: [register] });
    log.onLost("n1", 10, { members: [{ member: { id: "n2" }, memberStatus }], registers: [] });
    assert.equal(log.wasForgotten(START, 0, 100), memberStatus === "left");
  }
});
