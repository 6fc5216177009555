/** Tests that a node on a replaced disk copies all its data, even if some owners answer slowly. */
import assert from "node:assert/strict";
import { ReplicaCluster } from "../../../tests/core/replica_cluster.ts";
import { IDS, ReplicaHarness } from "../../../tests/core/replica_harness.ts";
import type { PeerMethod } from "../types/peer_messages.ts";
import type { Siblings } from "../versions/versions.ts";

const CONFIG = {
  partitions: 8,
  timeoutMs: 200,
  antiEntropyIntervalMs: 0,
  reapIntervalMs: 0,
  hintedHandoff: false,
};
const WIPED = "n2";
const { ring } = new ReplicaHarness("n1", CONFIG).replica;
const KEYS = Array.from({ length: 30 }, (_, i) => `k${i}`);
const OWNED = KEYS.filter((key) => ring.primariesOfKey(key).includes(WIPED));
const SIBLINGS: Siblings = [
  { value: "eA==", contentType: "", dot: ["a", 1], clock: [], stampUs: 0 },
];

/** Returns a cluster in which one node has just started on an empty disk. */
function wiped(
  gossipIntervalMs: number,
  before: (cluster: ReplicaCluster) => void = () => {},
): ReplicaCluster {
  const cluster = new ReplicaCluster({ ...CONFIG, gossipIntervalMs });
  for (const key of KEYS) {
    for (const owner of ring.primariesOfKey(key)) {
      cluster.at(owner).disk.set(key, { key, siblings: SIBLINGS });
    }
  }
  cluster.start();
  cluster.carry();
  cluster.at(WIPED).disk.clear();
  before(cluster);
  cluster.restart(WIPED, { dataId: "d2", incarnation: 1, bootNumber: 9 });
  return cluster;
}

function pass(cluster: ReplicaCluster, ms: number): void {
  for (let passed = 0; passed < ms; passed += 50) {
    cluster.carry();
    cluster.pass(50);
  }
}

/**
 * The collections in a node's parts that hold knowledge of other nodes, and so stay filled at rest.
 * All other collections hold work in progress.
 */
const KNOWLEDGE = new Set(["states", "last", "heard"]);

/** Returns the names of the collections in a node's parts that still hold work in progress. */
function workOf({ replica }: ReplicaHarness): string[] {
  const { parts } = replica as unknown as { readonly parts: Readonly<Record<string, object>> };
  return Object.entries(parts).filter(([name]) => name !== "node").flatMap(([part, fields]) =>
    Object.entries(fields).filter(([name, field]) =>
      (field instanceof Map || field instanceof Set) && field.size > 0 && !KNOWLEDGE.has(name)
    ).map(([name]) => `${part}.${name}`)
  );
}

function assertComplete(cluster: ReplicaCluster): void {
  const node = cluster.at(WIPED);
  const { status, cause, ranges, waitingFor } = node.replica.recovery;
  assert.deepEqual([status, cause, ranges, waitingFor], ["settled", null, 0, []]);
  assert.deepEqual([...node.disk.keys()].toSorted(), OWNED.toSorted());
  assert.equal(node.replica.isAtRest, true);
  assert.deepEqual(IDS.flatMap((id) => workOf(cluster.at(id))), []);
  for (const id of IDS) {
    const entry = cluster.at(id).replica.membership.entry(WIPED);
    assert.equal(entry?.member.dataId, "d2", `${id} knows the new directory`);
  }
  const told = node.take("emit").map(({ observation: { type } }) => type);
  for (const type of ["recovering", "caught-up", "boot-checked"]) {
    assert.equal(told.filter((each) => each === type).length, 1, type);
  }
}

const readAt = (cluster: ReplicaCluster) => {
  const [key = ""] = OWNED;
  const reader = ring.primariesOfKey(key).find((id) => id !== WIPED) as string;
  const reply = cluster.ask(WIPED, reader, { method: "replica.get", key });
  return reply.status === "error" ? reply.error.code : reply.status;
};

for (const gossipIntervalMs of [0, 100]) {
  const how = gossipIntervalMs === 0 ? "without gossip" : "with gossip";
  Deno.test(`wiped disk: it is complete when every other owner was copied from (${how})`, () => {
    const cluster = wiped(gossipIntervalMs);
    assert.equal(readAt(cluster), "recovering");
    pass(cluster, 1_500);
    assert.equal(readAt(cluster), "record");
    assertComplete(cluster);
  });

  Deno.test(`wiped disk: an owner that is down is waited for (${how})`, () => {
    const [key = ""] = OWNED;
    const down = ring.primariesOfKey(key).find((id) => id !== WIPED) as string;
    const cluster = wiped(gossipIntervalMs, (each) => each.down.add(down));
    pass(cluster, 2_000);
    const { status, cause, waitingFor } = cluster.at(WIPED).replica.recovery;
    assert.deepEqual([status, cause, waitingFor], ["recovering", "replaced", [down]]);
    assert.equal(readAt(cluster), "recovering");
    cluster.down.clear();
    pass(cluster, 5_000);
    assertComplete(cluster);
  });
}

for (const method of ["boot.check", "range.keys", "replica.get"] satisfies PeerMethod[]) {
  Deno.test(`wiped disk: what fails is asked again: ${method}`, () => {
    for (const gossipIntervalMs of [0, 100]) {
      let failures = 0;
      const error = { code: "overloaded", message: "", definite: true } as const;
      const cluster = wiped(gossipIntervalMs, (each) => {
        each.answer = ({ request }) => {
          if (request.method !== method || ++failures > 6) return undefined;
          return failures % 2 === 0 ? null : { status: "error", error };
        };
      });
      pass(cluster, 4_000);
      assert.ok(failures > 6);
      assertComplete(cluster);
    }
  });
}

Deno.test("wiped disk: what was copied before a range got a new owner does not count after it", () => {
  const boot = { dataId: "d2", incarnation: 1, bootNumber: 9 };
  const node = new ReplicaHarness(WIPED, { ...CONFIG, gossipIntervalMs: 0 }, boot);
  node.step({ kind: "start" });
  const life = { dataId: "d1", incarnation: 4, bootNumber: 0, writes: 0 };
  /** Completes the node's disk accesses and boot checks, and returns its `range.keys` calls. */
  const listings = () => {
    for (let round = 0; round < 5; round++) {
      node.saved();
      for (const { id } of node.take("save-disk-state")) node.step({ kind: "stored", id });
      for (const { id } of node.take("scan")) {
        node.step({ kind: "scanned", id, records: [], next: null });
      }
      for (const { id } of node.calls("boot.check")) {
        const reply = { status: "boot", remembered: null, life, lifeStatus: "settled" } as const;
        node.step({ kind: "reply", id, reply });
      }
    }
    return node.calls("range.keys");
  };
  const begun = listings();
  const [{ to: source, request: { start, end } }] = begun as [typeof begun[0]];
  const owners = ring.primaries(ring.rangeAt(start));
  const sender = owners.find((id) => id !== WIPED && id !== source);
  const receiver = IDS.find((id) => !owners.includes(id)) as string;
  const after = owners.map((id) => id === sender ? receiver : id);
  const registers = [{ start, end, owners: after, epoch: 2 }];
  node.asked(source, { method: "membership", state: { members: [], tokens: [], registers } });
  const copiedFrom: string[] = [];
  for (let calls = begun, tick = 0; tick < 40; calls = listings(), tick++) {
    for (const { id, to, request } of calls) {
      if (request.start === start && request.epoch === 2) copiedFrom.push(to);
      node.step({ kind: "reply", id, reply: { status: "keys", keys: [], next: null, large: [] } });
    }
    node.pass(250);
  }
  assert.deepEqual(copiedFrom.toSorted(), [source, receiver].toSorted());
  assert.equal(node.replica.recovery.status, "settled");
});

Deno.test("wiped disk: one that an older release has filled, and not registered, is filled again", () => {
  const node = new ReplicaHarness(WIPED, CONFIG, { refilled: true });
  node.step({ kind: "start" });
  assert.equal(node.replica.recovery.status, "recovering");
});
