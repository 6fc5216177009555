import assert from "node:assert/strict";
import { KEY, PUT, ReplicaHarness } from "../../../tests/core/replica_harness.ts";
import { positionAfter, positionOf } from "../ring/position.ts";
import { refusal } from "../types/errors.ts";
import type { PeerReply } from "../types/peer_messages.ts";

const { ring, config } = new ReplicaHarness("n1").replica;
const [SELF = "", OWNER = ""] = ring.primariesOfKey(KEY);
const POSITION = positionOf(KEY);
const PAGE = { kind: "scanned", records: [], keyless: [POSITION], next: null } as const;
const NOTHING: PeerReply = { status: "found", keys: [] };
const REFUSED: PeerReply = { status: "error", error: refusal("storage-failed", "") };

/**
 * Returns the keys that the node lists to another owner, for a range in which a damaged record has
 * no readable key. Returns null if the node refuses.
 */
function listed(node: ReplicaHarness): string[] | null {
  const { start, end } = ring.range(ring.rangeOfKey(KEY));
  node.asked(OWNER, {
    method: "range.keys",
    start,
    end,
    epoch: 1,
    after: null,
    purpose: "recovery",
  });
  node.step({ ...PAGE, id: node.one("scan").id });
  const reply = node.answerTo();
  assert.ok(reply !== undefined);
  return reply.status === "keys" ? reply.keys.map(([key]) => key) : null;
}

/** Asserts that all four peers were asked, and delivers `replies`. The other peers stay silent. */
function answer(node: ReplicaHarness, ...replies: PeerReply[]): void {
  const calls = node.calls("key.lookup");
  assert.deepEqual(calls.map(({ request }) => request.position), Array(4).fill(POSITION));
  replies.forEach((reply, i) => node.step({ kind: "reply", id: calls[i]?.id ?? 0, reply }));
}

function write(node: ReplicaHarness): void {
  const siblings = [{ value: "", contentType: "", dot: ["a", 1], clock: [], stampUs: 0 }] as const;
  node.asked(OWNER, { method: "replica.put", key: KEY, siblings, purpose: "repair" });
  node.loaded(null);
  node.step({ kind: "stored", id: node.one("store").id });
}

Deno.test("lost keys: a range is listed once one member has named the damaged record", () => {
  const node = new ReplicaHarness(SELF);
  assert.deepEqual([listed(node), listed(node)], [null, null]);
  answer(node, REFUSED, NOTHING, { status: "found", keys: [KEY] });
  assert.deepEqual(listed(node), [KEY]);
});

Deno.test("lost keys: a record is left out only if all members have nothing, and until it is written", () => {
  const node = new ReplicaHarness(SELF);
  assert.equal(listed(node), null);
  answer(node, REFUSED, NOTHING, NOTHING, NOTHING);
  assert.equal(listed(node), null);
  answer(node, NOTHING, NOTHING, NOTHING);
  node.pass(config.timeoutMs);
  assert.equal(listed(node), null);
  answer(node, NOTHING, NOTHING, NOTHING, NOTHING);
  assert.deepEqual(listed(node), []);

  write(node);
  assert.equal(listed(node), null);
});

Deno.test("lost keys: a member names what it has, and says 'nothing' only under the same ring", () => {
  const node = new ReplicaHarness(SELF);
  const asked = (ringVersion: string, found: object | null) => {
    node.asked(OWNER, { method: "key.lookup", position: POSITION, ringVersion });
    const { id, from, to } = node.one("scan");
    assert.deepEqual([from, to], [POSITION, positionAfter(POSITION)]);
    node.step(
      found === null ? { kind: "storage-failed", id, reason: "" } : { ...PAGE, ...found, id },
    );
    const reply = node.answerTo();
    return reply?.status === "found" ? reply.keys : reply?.status;
  };
  assert.deepEqual(asked("other", { records: [{ key: KEY, siblings: [] }] }), [KEY]);
  assert.deepEqual(asked(ring.version, { damaged: [KEY] }), [KEY]);
  assert.deepEqual(asked(ring.version, {}), []);
  assert.deepEqual([asked("other", {}), asked(ring.version, null)], ["error", "error"]);
  assert.deepEqual(
    node.calls("key.lookup"),
    [],
    "two damaged nodes must not ask each other for ever",
  );
});

Deno.test("lost keys: a coordinator names the key of its write, though no disk shows it", () => {
  const node = new ReplicaHarness(SELF);
  node.step({ kind: "client", id: 1, request: PUT });
  node.loaded(null);
  const lookup = { method: "key.lookup", position: POSITION, ringVersion: ring.version } as const;
  assert.deepEqual(node.asked(OWNER, lookup), { status: "found", keys: [KEY] });
  assert.equal(node.asked(OWNER, { ...lookup, position: positionAfter(POSITION) }), undefined);
});

Deno.test("lost keys: a leaf that lacks such a record is dirty after its next change", () => {
  const node = new ReplicaHarness(SELF, { gossipIntervalMs: 0, reapIntervalMs: 0 });
  node.step({ kind: "start" });
  node.step({ ...PAGE, id: node.one("scan").id });
  assert.equal(node.replica.trees.isSure, true);
  write(node);
  assert.equal(node.replica.trees.isSure, false);
});
