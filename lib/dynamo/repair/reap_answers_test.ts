/** Tests a member's answers to the requests of reaping. */
import assert from "node:assert/strict";
import {
  CONFIG,
  FIRST,
  OLD,
  OUTSIDER,
  replica,
  SECOND,
  THIRD,
  TOMBSTONE,
} from "../../../tests/core/reap_cluster.ts";
import { afterLeave, KEY, ReplicaHarness } from "../../../tests/core/replica_harness.ts";
import type { Boot } from "../types/boot.ts";
import type { PeerReply } from "../types/peer_messages.ts";
import type { KeyDigest } from "../types/records.ts";
import { hexOf, recordDigest } from "./merkle.ts";

const DIGEST = hexOf(recordDigest(KEY, TOMBSTONE));

/** Asks a member whether tombstones may go, under its own plan of the ring by default. */
function ask(
  member: ReplicaHarness,
  keys: readonly KeyDigest[] = [[KEY, DIGEST]],
  plan = member.replica.membership.planVersion,
): PeerReply | undefined {
  return member.asked(FIRST, { method: "reap.ask", plan, keys });
}

/** Returns the keys that a member refuses to have reaped in its answer to `reap.ask`. */
function refusedBy(reply: PeerReply | undefined): readonly string[] {
  assert.ok(reply?.status === "reap" && reply.rounds.length === 1);
  return reply.rounds[0]?.[1] ?? [];
}

Deno.test("reap answers: a member refuses at once where it cannot know", () => {
  const member = (boot: Partial<Boot> = {}) => {
    const harness = new ReplicaHarness(SECOND, CONFIG, boot);
    harness.step({ kind: "start" });
    return harness;
  };
  assert.equal(ask(member()), undefined, "it reads its disk first");
  assert.deepEqual(refusedBy(ask(member(), undefined, "another plan")), [KEY]);
  const restarted = member({ previous: { incarnation: 3, bootNumber: 0 } });
  assert.deepEqual(refusedBy(ask(restarted)), [KEY], "its disk may be an older copy");
  const behind = member();
  const state = afterLeave(replica, SECOND, THIRD, false).state();
  behind.asked(FIRST, { method: "membership", state });
  assert.deepEqual(refusedBy(ask(behind)), [KEY], "it has not heard that the range has moved");
});

Deno.test("reap answers: an owner that cannot read its record says that the tombstone must stay", () => {
  const owner = new ReplicaHarness(SECOND, CONFIG);
  ask(owner);
  owner.step({ kind: "storage-failed", id: owner.one("load").id, reason: "busy" });
  assert.deepEqual(refusedBy(owner.answerTo()), [KEY]);
});

Deno.test("reap answers: a member watches a limited number of keys, each for a limited time", () => {
  // The member's own reap tick comes only once an hour, so the ask itself must end old watches.
  const member = new ReplicaHarness(OUTSIDER, { ...CONFIG, reapIntervalMs: 3_600_000 });
  member.step({ kind: "start" });
  const many = Array.from({ length: 131_072 }, (_, i) => [`k${i}`, DIGEST] as const);
  assert.equal(ask(member, many), undefined);
  assert.deepEqual(refusedBy(ask(member)), [KEY]);
  member.pass(100 * CONFIG.timeoutMs);
  assert.equal(ask(member), undefined, "it reads its disk for it");
});

Deno.test("reap answers: nobody waits for an era that the disk of a member does not take", () => {
  const member = new ReplicaHarness(SECOND, CONFIG);
  member.step({ kind: "start" });
  const plan = member.replica.membership.planVersion;
  for (let asked = 0; asked < 5; asked++) {
    const answer = member.asked(FIRST, { method: "reap.mark", era: 1, plan, rounds: [] });
    assert.equal(answer, undefined, "it has not reached the era before its disk has");
    member.pass(100);
    member.step({ kind: "storage-failed", id: member.one("save").id, reason: "full" });
    const refused = member.answerTo();
    assert.equal(refused?.status === "error" && refused.error.code, "storage-failed");
  }
});

Deno.test("reap answers: a tombstone that cannot be dropped stays, and the answer comes", () => {
  const owner = new ReplicaHarness(SECOND, CONFIG);
  const drop = { method: "reap.drop", keys: [[KEY, DIGEST]] } as const;
  assert.equal(owner.asked(FIRST, drop), undefined);
  owner.loaded(TOMBSTONE);
  owner.step({ kind: "storage-failed", id: owner.one("remove").id, reason: "busy" });
  assert.deepEqual(owner.answerTo(), { status: "stored" });
  owner.fillQueueOf(KEY, OLD);
  assert.deepEqual(owner.asked(FIRST, drop), { status: "stored" });
});
