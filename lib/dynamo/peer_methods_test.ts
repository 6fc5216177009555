import assert from "node:assert/strict";
import { IDS, KEY, ReplicaHarness } from "../../tests/core/replica_harness.ts";
import type { PeerRequest } from "./types/peer_messages.ts";

const LIFE = { dataId: "d1", incarnation: 1, bootNumber: 0, writes: 0 };
const NO_CHANGE = { members: [], tokens: [], registers: [] };

/** Returns a replica that knows that n5 was removed. */
function afterRemoval(): ReplicaHarness {
  const bench = new ReplicaHarness("n1");
  const known = bench.replica.membership.entry("n5");
  assert(known !== undefined);
  const removed = { ...known, memberStatus: "removed", version: known.version + 1 } as const;
  const state = { ...NO_CHANGE, members: [removed] };
  bench.step({ kind: "peer", id: 1, from: "n2", request: { method: "membership", state } });
  for (const { id } of bench.take("save")) bench.step({ kind: "stored", id });
  bench.take("respond");
  return bench;
}

const REFUSED: readonly PeerRequest[] = [
  { method: "replica.get", key: KEY, purpose: "repair" },
  { method: "replica.put", key: KEY, siblings: [], purpose: "repair" },
  { method: "gossip.states", states: [] },
  { method: "reap.ask", keys: [[KEY, "0123456789abcdef"]], plan: "" },
  { method: "tree.roots", grid: "", roots: [] },
];
const ANSWERED: readonly PeerRequest[] = [
  { method: "gossip.counts", fingerprint: "0123456789abcdef", counts: "", membership: "" },
  { method: "gossip", digest: [], membership: "" },
  { method: "boot.check", life: LIFE, status: "unconfirmed", membership: "" },
  { method: "membership", state: NO_CHANGE },
];

Deno.test("a removed node is told of its removal, and takes part in nothing else", () => {
  const bench = afterRemoval();
  const ask = (request: PeerRequest) => {
    bench.step({ kind: "peer", id: 2, from: "n5", request });
    const [answer] = bench.take("respond");
    return answer?.reply.status === "error" ? answer.reply.error.code : answer?.reply.status;
  };
  assert.deepEqual(REFUSED.map(ask), REFUSED.map(() => "removed"));
  assert.deepEqual(ANSWERED.map(ask), ["counts", "gossip", "boot", "stored"]);
});

Deno.test("peer methods: a node that owns nothing of a key refuses its record once, and does not keep it", () => {
  const { ring } = new ReplicaHarness("n1").replica;
  const owners = ring.primariesOfKey(KEY);
  const stranger = IDS.find((id) => !owners.includes(id)) as string;
  const bench = new ReplicaHarness(stranger);
  const request = { method: "replica.put", key: KEY, siblings: [], purpose: "repair" } as const;
  bench.step({ kind: "peer", id: 1, from: owners[0] as string, request });
  const reply = bench.response();
  assert.equal(reply.status === "error" && reply.error.code, "wrong-owner");
  assert.deepEqual(bench.take("load"), []);
});

Deno.test("peer methods: only a stand-in reads for others what it does not own", () => {
  const { ring } = new ReplicaHarness("n1").replica;
  const owners = ring.primariesOfKey(KEY);
  const stranger = IDS.find((id) => !owners.includes(id)) as string;
  const loadsFor = (request: PeerRequest) => {
    const bench = new ReplicaHarness(stranger);
    bench.step({ kind: "peer", id: 1, from: owners[0] as string, request });
    return bench.take("load").length;
  };
  const get = { method: "replica.get", key: KEY } as const;
  assert.deepEqual([loadsFor(get), loadsFor({ ...get, standIn: true })], [0, 1]);
  assert.equal(loadsFor({ ...get, purpose: "repair" }), 1);
});
