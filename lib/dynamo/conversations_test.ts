import assert from "node:assert/strict";
import { Conversations } from "./conversations.ts";
import { KNOBS } from "./types/knobs.ts";

const MEBIBYTE = 1_048_576;
const SELF = { kind: "self" } as const;

function membersIn(era: number, isActive = (_: string) => true) {
  return { era, isActive };
}

function opened(membership = membersIn(0)) {
  const conversations = new Conversations(membership, KNOBS.backgroundBytesMax);
  const conversation = conversations.add({ id: 1, kind: "test" }, SELF);
  return { conversations, conversation };
}

Deno.test("conversations: values count from when they are sent until the answer or the end", () => {
  const { conversations, conversation } = opened();
  conversations.addCall(10, conversation, "a", 0, 30);
  conversations.addCall(11, conversation, "a", 0, 4);
  conversations.keep(conversation, 500);
  assert.deepEqual([conversations.bytes, conversations.callsOpen], [534, 2]);
  assert.equal(conversations.load("a"), 2);
  assert.equal(conversations.takeCall(10)?.conversation, conversation);
  assert.equal(conversations.takeCall(10), undefined);
  assert.deepEqual([conversations.bytes, conversations.load("a")], [504, 1]);
  conversations.end(1);
  assert.deepEqual([conversations.bytes, conversations.callsOpen, conversations.size], [0, 0, 0]);
  assert.deepEqual([conversations.load("a"), conversations.load("b")], [0, 0]);
  conversations.end(1);
});

Deno.test("conversations: background work has room below 32 MiB under way", () => {
  const { conversations, conversation } = opened();
  conversations.keep(conversation, 32 * MEBIBYTE - 1);
  assert.equal(conversations.hasRoom, true);
  conversations.keep(conversation, 1);
  assert.equal(conversations.hasRoom, false);
});

Deno.test("conversations: what was read two eras ago is outdated", () => {
  const membership = membersIn(4);
  const { conversations } = opened(membership);
  assert.deepEqual([2, 3, 4].map((era) => conversations.isOutdated(era)), [true, false, false]);
  assert.equal(conversations.isOutdated(), true);
  membership.era = 5;
  assert.equal(conversations.hasOutdated(1), false);
  membership.era = 6;
  assert.equal(conversations.hasOutdated(1), true);
  assert.equal(new Conversations(membersIn(1), KNOBS.backgroundBytesMax).isOutdated(), false);
  assert.equal(
    new Conversations(membersIn(2), KNOBS.backgroundBytesMax).isOutdated(),
    true,
    "without an era it is the first",
  );
});

Deno.test("conversations: a peer is late when it is silent for four times as long as usual", () => {
  const { conversations, conversation } = opened();
  const lateAt = (at: number) => conversations.isLate("a", 50, at);
  assert.equal(lateAt(1_000), false, "it owes nothing");
  conversations.addCall(10, conversation, "a", 100, 0);
  conversations.addCall(11, conversation, "a", 140, 0);
  conversations.addCall(12, conversation, "a", 140, 0);
  const answer = (id: number, at: number) => {
    const taken = conversations.takeCall(id);
    assert.ok(taken !== undefined);
    conversations.noteAnswer(taken.call, at);
  };
  assert.deepEqual([150, 151].map(lateAt), [false, true], "since the first call");

  answer(10, 180);
  assert.deepEqual([180 + 320, 180 + 321].map(lateAt), [false, true], "it was silent for 80");
  answer(11, 340);
  // The usual silence moves an eighth of the way from 80 to 160, so it is 90, and the limit is 360.
  assert.deepEqual([340 + 360, 340 + 361].map(lateAt), [false, true]);
  conversations.takeCall(12);
  assert.equal(lateAt(10_000), false, "nothing is owed any more");
  conversations.addCall(13, conversation, "a", 20_000, 0);
  assert.deepEqual([20_360, 20_361].map(lateAt), [false, true], "what it owed before is over");
});

Deno.test("conversations: how long a peer's last read took", () => {
  const { conversations, conversation } = opened();
  assert.equal(conversations.lastReadUs("a"), undefined);
  conversations.addCall(10, conversation, "a", 100, 0);
  const taken = conversations.takeCall(10);
  assert.ok(taken !== undefined);
  conversations.noteRead(taken.call, 350);
  assert.equal(conversations.lastReadUs("a"), 250);
});

Deno.test("conversations: a former member is remembered until it owes no answer any more", () => {
  const members = new Set(["a", "b"]);
  const { conversations, conversation } = opened(membersIn(0, (id) => members.has(id)));
  for (const [id, to] of [[10, "a"], [11, "b"], [12, "b"]] as const) {
    conversations.addCall(id, conversation, to, 100, 0);
  }
  const answer = (id: number) => {
    const taken = conversations.takeCall(id);
    assert.ok(taken !== undefined);
    conversations.noteAnswer(taken.call, 100 + id);
    conversations.noteRead(taken.call, 100 + id);
  };
  answer(10);
  answer(11);
  assert.deepEqual(["a", "b"].map((id) => conversations.lastReadUs(id)), [10, 11]);
  members.clear();
  conversations.onRing();
  assert.deepEqual(["a", "b"].map((id) => conversations.lastReadUs(id)), [undefined, 11]);
  assert.equal(conversations.load("b"), 1);
  answer(12);
  assert.equal(conversations.lastReadUs("b"), undefined);
});
