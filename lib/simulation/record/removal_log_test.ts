import assert from "node:assert/strict";
import type { MembershipDocument } from "../../dynamo/membership/membership_state.ts";
import { RemovalLog } from "./removal_log.ts";

/** What a disk has after n1 was removed with these directories. */
function document(...removedData: readonly string[]): MembershipDocument {
  const member = { id: "n1", weight: 1, url: "" };
  const entry = { member, memberStatus: "removed", version: 2, removedData } as const;
  return { state: { members: [entry], tokens: [], registers: [] }, marks: [] };
}

Deno.test("a removal counts as long as a disk remains that has had it", () => {
  const log = new RemovalLog();
  log.note(1, document("d1"));
  // The members did not know the node's present directory.
  log.committed("n1", "d2");
  assert.equal(log.forbids("n1", "d2"), true);
  assert.equal(log.forbids("n1", "d3"), false);
  log.note(2, document("d1"));
  log.replaced(1, null);
  assert.equal(log.forbids("n1", "d2"), true);
  log.note(2, document());
  assert.equal(log.forbids("n1", "d2"), true, "members may not forget it");
  const copy = log.clone();
  log.replaced(2, null);
  assert.equal(log.forbids("n1", "d2"), false);
  assert.equal(log.has("n1"), true);
  assert.equal(copy.forbids("n1", "d2"), true);
});

Deno.test("a disk that knows of an earlier removal only does not make a later one count", () => {
  const log = new RemovalLog();
  log.note(1, document("d1"));
  log.committed("n1", "d1");
  log.note(2, document("d1", "d2"));
  log.committed("n1", "d2");
  log.replaced(2, document("d1"));
  assert.equal(log.forbids("n1", "d1"), true);
  assert.equal(log.forbids("n1", "d2"), false);
});

Deno.test("the removal of a destroyed machine counts from its request until it is given up", () => {
  const log = new RemovalLog();
  log.started("n1", "d1");
  assert.equal(log.forbids("n1", "d1"), true);
  log.failed("n1", "d1");
  assert.equal(log.forbids("n1", "d1"), false);
});
