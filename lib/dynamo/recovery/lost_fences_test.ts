import assert from "node:assert/strict";
import {
  changeBy,
  IDS,
  inAllParts,
  KEY,
  ReplicaHarness,
} from "../../../tests/core/replica_harness.ts";
import { lineOf } from "../gossip/gossip_core.ts";
import { Membership } from "../membership/membership.ts";
import type { Event } from "../types/events.ts";
import type { Siblings } from "../versions/versions.ts";

const bench0 = new ReplicaHarness("n1");
const [FIRST = "", SECOND = "", THIRD = ""] = bench0.replica.ring.primariesOfKey(KEY);
const VALUE: Siblings = [{ value: "eA==", contentType: "", dot: ["a", 1], clock: [], stampUs: 0 }];

/** Completes all pending saves of the membership and of the disk state. */
function drain(bench: ReplicaHarness): void {
  for (let i = 0; i < 20; i++) {
    for (const kind of ["save", "save-disk-state"] as const) {
      for (const { id } of bench.take(kind)) bench.step({ kind: "stored", id });
    }
  }
}

/** Returns the membership in which a node that does not own `KEY` has begun to leave. */
function withLeavingNode(): Membership {
  const node = IDS.find((id) => ![FIRST, SECOND, THIRD].includes(id)) ?? "";
  const membership = new Membership(bench0.replica.initialConfig, SECOND);
  membership.merge(changeBy({ kind: "leave", node }, membership));
  return membership;
}

/** Starts the node `THIRD` on a new disk, while another node is leaving. */
function replaced() {
  const planned = withLeavingNode();
  const bench = new ReplicaHarness(THIRD, {}, { dataId: "d2", incarnation: 1, bootNumber: 3 });
  const put = () => {
    const request = { method: "replica.put", key: KEY, siblings: VALUE, purpose: "replicate" };
    bench.step({ kind: "peer", id: 2, from: SECOND, request } as Event);
    return bench.take("respond").map(({ reply }) => reply.status === "error" && reply.error.code);
  };
  bench.step({ kind: "start" });
  const checks = bench.calls("boot.check");
  drain(bench);
  const reply = {
    status: "boot",
    remembered: { dataId: "d1", incarnation: 3, bootNumber: 6, writes: 38 },
    life: { dataId: "d1", incarnation: 1, bootNumber: 2, writes: 3 },
    lifeStatus: "settled",
  } as const;
  const { ring } = planned;
  const stateIn = (epoch: number) => ({
    ...planned.state(),
    registers: [{ ...ring.register(ring.rangeOfKey(KEY)), epoch }],
  });
  const deliver = (event: Event) => {
    bench.step(event);
    drain(bench);
    bench.take("respond");
  };
  /** Lets `peer` answer the boot check with a view in which the key's range has this `epoch`. */
  const answer = (peer: string, epoch: number) => {
    const id = checks.find(({ to }) => to === peer)?.id ?? 0;
    deliver({ kind: "reply", id, reply: { ...reply, membership: inAllParts(stateIn(epoch)) } });
  };
  const tell = (from: string, epoch: number) =>
    deliver({
      kind: "peer",
      id: 300,
      from,
      request: { method: "membership", state: stateIn(epoch) },
    });
  /** Lets time pass until clients stop waiting for the peers that have not answered. */
  const wait = () => {
    bench.pass(500);
    drain(bench);
  };
  return { bench, ring, put, answer, tell, wait };
}

Deno.test("a replaced disk takes writes only under a new epoch: it may have promised a fence", () => {
  const { bench, ring, put, answer, tell, wait } = replaced();
  answer(FIRST, 1);
  assert.deepEqual(put(), ["recovering"]);
  wait();
  assert.deepEqual(put(), ["wrong-owner"]);

  bench.pass(1_100);
  const lifts = bench.take("call").flatMap(({ to, request }) =>
    request.method === "range.advance" && request.sender === null ? [{ to, ...request }] : []
  );
  assert.ok(lifts.length > 0);
  for (const { to, start } of lifts) assert.equal(to, ring.primaries(ring.rangeAt(start))[0]);
  tell(FIRST, 2);
  assert.deepEqual(put(), [], "it is being stored");
});

Deno.test("an epoch that may be older than the replaced disk lifts no fence", () => {
  const { put, answer, tell, wait } = replaced();
  answer(SECOND, 1);
  wait();
  tell(SECOND, 2);
  assert.deepEqual(put(), ["wrong-owner"], "the register writer has not answered yet");
  answer(FIRST, 3);
  assert.deepEqual(put(), ["wrong-owner"], "the register writer had this one before");
  tell(FIRST, 4);
  assert.deepEqual(put(), [], "it is being stored");
});

Deno.test("a disk that gossip shows to be an old copy takes no more writes at once", () => {
  const previous = { incarnation: 3, bootNumber: 6 };
  const bench = new ReplicaHarness(THIRD, {}, { bootNumber: 7, writes: 40, previous });
  bench.step({ kind: "start" });
  const last = { dataId: "d1", incarnation: 3, bootNumber: 6, writes: 38 };
  const membership = inAllParts(withLeavingNode().state());
  const reply = { status: "boot", remembered: last, life: last, lifeStatus: "settled" } as const;
  const asked = bench.calls("boot.check").find(({ to }) => to === SECOND);
  bench.step({ kind: "reply", id: asked?.id ?? 0, reply: { ...reply, membership } });
  const put = { method: "replica.put", key: KEY, siblings: VALUE, purpose: "replicate" } as const;
  assert.equal(bench.asked(SECOND, put), undefined, "it is being stored");
  const later = lineOf({ id: THIRD, ...last, writes: 99, heartbeat: 9, intervalMs: 1_000 });
  bench.asked(FIRST, { method: "gossip.states", states: [later] });
  const refused = bench.asked(SECOND, put);
  assert.ok(refused?.status === "error" && refused.error.code === "recovering");
});

Deno.test("an epoch from before the register writer lost its own disk lifts no fence", () => {
  const { bench, put, answer, tell, wait } = replaced();
  answer(FIRST, 1);
  wait();
  const writer = bench.replica.membership.entry(FIRST);
  assert.ok(writer !== undefined);
  const members = [{ ...writer, version: 2, epochsFrom: 401 }];
  bench.asked(FIRST, { method: "membership", state: { members, tokens: [], registers: [] } });
  tell(SECOND, 2);
  assert.deepEqual(put(), ["wrong-owner"], "the register writer's answer lacked this epoch");
  tell(FIRST, 401);
  assert.deepEqual(put(), [], "it is being stored");
});
