/** Tests what happens to a fence while the sender's disk is slow or full. */
import assert from "node:assert/strict";
import { afterLeave, ReplicaHarness } from "../../../tests/core/replica_harness.ts";
import type { MemberEntry } from "./membership_state.ts";

const SENDER = "n3";

/** Sets up a sender, and the means for the receiver of one of its ranges to ask for a fence. */
function sender() {
  const node = new ReplicaHarness(SENDER, { gossipIntervalMs: 600_000, reapIntervalMs: 0 });
  node.step({ kind: "start" });
  const planned = afterLeave(node.replica, SENDER, SENDER, false);
  node.asked("n5", { method: "membership", state: planned.state() });
  node.saved();
  const step = planned.ring.steps.find(({ receiver }) => receiver !== null);
  const { start, end } = planned.ring.range(step?.range as number);
  const ask = () => {
    const reply = node.asked(step?.receiver as string, {
      method: "range.fence",
      start,
      end,
      epoch: 1,
    });
    assert.equal(reply, undefined, "the disk has not taken it yet");
    return node.lastRequest;
  };
  return { node, ask };
}

Deno.test("fences: a receiver that asks again waits for the save under way, and not for another one", () => {
  const { node, ask } = sender();
  const first = ask();
  const save = node.one("save");
  const last = ask();
  assert.equal(node.answerTo(first)?.status, "error");
  node.step({ kind: "stored", id: save.id });
  assert.deepEqual(node.answerTo(last), { status: "stored" });
});

Deno.test("fences: while the disk takes none, only the last request of a receiver waits", () => {
  const { node, ask } = sender();
  let last = ask();
  for (let asked = 0; asked < 5; asked++) {
    node.step({ kind: "storage-failed", id: node.one("save").id, reason: "full" });
    const next = ask();
    assert.equal(node.answerTo(last)?.status, "error");
    last = next;
    node.pass(100);
  }
  node.saved();
  assert.deepEqual(node.answerTo(last), { status: "stored" });
});

Deno.test("fences: where a range has grown meanwhile, all of it is fenced before the receiver hears so", () => {
  const config = { partitioning: "random-tokens", tokensPerNode: 4, reapIntervalMs: 0 } as const;
  const node = new ReplicaHarness(SENDER, { ...config, gossipIntervalMs: 600_000 });
  node.step({ kind: "start" });
  const planned = afterLeave(node.replica, SENDER, SENDER, false);
  const { ring } = planned;
  const step = ring.steps.find(({ receiver }) => receiver !== null);
  const range = step?.range as number;
  const { start, end } = ring.range(range);
  const middle = start.slice(0, 16) + "f".repeat(16);
  // For a while the range's first owner has one more token, which cuts the range in two.
  const first = ring.planned(range)[0] as string;
  const entry = planned.entry(first) as MemberEntry;
  const own = ring.state.tokens.filter(({ owner }) => owner === first)
    .map(({ position }) => position);
  const tell = (version: number, tokens: readonly string[]) => {
    const members = [...planned.state().members, { ...entry, version, tokens }];
    node.asked("n5", { method: "membership", state: { members, tokens: [], registers: [] } });
    node.saved();
  };
  const ask = (end: string) => {
    const fence = { method: "range.fence", start, end, epoch: 1 } as const;
    return node.asked(step?.receiver as string, fence);
  };
  tell(2, [...own, middle]);
  assert.equal(ask(middle), undefined);
  const save = node.one("save");
  tell(3, own);
  assert.equal(ask(end), undefined);
  const last = node.lastRequest;
  node.step({ kind: "stored", id: save.id });
  assert.equal(node.answerTo(last), undefined, "the disk has only a part of it");
  node.saved();
  assert.deepEqual(node.answerTo(last), { status: "stored" });
});
