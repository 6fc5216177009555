/** Tests that a range and its records reach the new owner, whatever fails on the way. */
import assert from "node:assert/strict";
import { ReplicaCluster } from "../../../tests/core/replica_cluster.ts";
import { afterLeave, changeBy, IDS, ReplicaHarness } from "../../../tests/core/replica_harness.ts";
import { isWithin } from "../ring/ownership.ts";
import { positionOf } from "../ring/position.ts";
import type { ClusterConfig } from "../types/config.ts";
import type { Effect } from "../types/events.ts";
import type { PeerReply, PeerRequest } from "../types/peer_messages.ts";
import type { Siblings } from "../versions/versions.ts";
import type { MembershipState } from "./membership_state.ts";

type Call = Effect & { readonly kind: "call" };

const CONFIG = {
  partitions: 8,
  antiEntropyIntervalMs: 0,
  reapIntervalMs: 0,
  gossipIntervalMs: 100,
  transferKeysMax: 2,
  timeoutMs: 200,
};
const LEAVING = "n3";
const { replica } = new ReplicaHarness("n1", CONFIG);
const KEYS = Array.from({ length: 40 }, (_, i) => `k${i}`);
const SIBLINGS: Siblings = [
  { value: "eA==", contentType: "", dot: ["a", 1], clock: [], stampUs: 0 },
];

const refused: PeerReply = {
  status: "error",
  error: { code: "overloaded", message: "", definite: true },
};

/** Starts a cluster in which every owner holds the records of its keys. */
function started(): ReplicaCluster {
  const cluster = new ReplicaCluster(CONFIG);
  for (const key of KEYS) {
    for (const owner of replica.ring.primariesOfKey(key)) {
      cluster.at(owner).disk.set(key, { key, siblings: SIBLINGS });
    }
  }
  for (const id of IDS) cluster.at(id).pageMax = 2;
  cluster.start();
  return cluster;
}

function tell(cluster: ReplicaCluster, state: MembershipState): void {
  for (const id of IDS) cluster.ask(id, "n5", { method: "membership", state });
}

/** Starts a cluster in which all nodes have heard that one node is leaving. */
function leaving(): ReplicaCluster {
  const cluster = started();
  tell(cluster, afterLeave(replica, "n1", LEAVING, false).state());
  return cluster;
}

function pass(cluster: ReplicaCluster, ticks: number): void {
  for (let tick = 0; tick < ticks; tick++) {
    cluster.pass(50);
    cluster.carry();
  }
}

const isDone = (cluster: ReplicaCluster) => IDS.every((id) => cluster.at(id).replica.isAtRest);

/** Asserts that within `ticks` all ranges have moved, and exactly the owners hold each record. */
function assertMoved(cluster: ReplicaCluster, ticks: number): void {
  for (let tick = 0; tick < ticks && !isDone(cluster); tick++) pass(cluster, 1);
  assert.ok(isDone(cluster));
  const { ring } = cluster.at("n1").replica;
  assert.deepEqual(ring.steps, []);
  for (const key of KEYS) {
    assert.deepEqual(cluster.holders(key), ring.primariesOfKey(key).toSorted(), key);
  }
  for (const id of IDS) assert.equal(cluster.at(id).replica.stats().conversations, 0, id);
}

/**
 * Asserts that a receiver which asks to become an owner holds all the sender's keys of the range.
 */
function assertWhole(cluster: ReplicaCluster, { request }: Call): void {
  if (request.method !== "range.advance" || request.receiver === null) return;
  const { start, end, sender, receiver } = request;
  const held = cluster.at(receiver).disk;
  const missing = [...cluster.at(sender as string).disk.keys()]
    .filter((key) => isWithin(positionOf(key), start, end) && !held.has(key));
  assert.deepEqual(missing, []);
}

Deno.test("ranges: all records of a leaving node go over to the next owners, and it keeps none", () => {
  const cluster = leaving();
  const { ring } = cluster.at("n1").replica;
  const { steps } = ring;
  const [first] = KEYS.filter((key) => ring.rangeOfKey(key) === steps[0]?.range);
  const record = { key: first as string, siblings: SIBLINGS };
  cluster.at(steps[0]?.receiver as string).disk.set(record.key, record);
  const records = cluster.at(LEAVING).disk.size;
  cluster.answer = (call) => {
    assertWhole(cluster, call);
    return undefined;
  };
  assertMoved(cluster, 60);
  assert.equal(cluster.at("n1").replica.membership.memberStatus(LEAVING), "left");
  const sum = (name: "rangesTaken" | "rangesAdvanced" | "keysTaken" | "orphansDropped") =>
    IDS.reduce((all, id) => all + cluster.at(id).replica.stats().counters[name], 0);
  assert.deepEqual([sum("rangesTaken"), sum("rangesAdvanced")], [steps.length, steps.length]);
  assert.deepEqual([sum("keysTaken"), sum("orphansDropped")], [records - 1, records]);
});

Deno.test("ranges: what is written while a range is copied goes over as well, if not at once", () => {
  const cluster = leaving();
  const { ring } = cluster.at("n1").replica;
  const keys = Array.from({ length: 1_000 }, (_, i) => `late-${i}`);
  let late = 0;
  const failed = new Set<string>();
  cluster.answer = (call) => {
    assertWhole(cluster, call);
    if (call.request.method === "replica.get" && !failed.has(call.request.key)) {
      failed.add(call.request.key);
      return refused;
    }
    if (call.request.method !== "range.fence") return undefined;
    const range = ring.rangeAt(call.request.start);
    const key = keys.find((each) => ring.rangeOfKey(each) === range) as string;
    for (const id of ring.primaries(range)) {
      cluster.at(id).disk.set(key, { key, siblings: SIBLINGS });
    }
    late++;
    return undefined;
  };
  assertMoved(cluster, 200);
  assert.ok(late > 1);
});

Deno.test("ranges: nobody becomes an owner while the sender refuses to stop", () => {
  const cluster = leaving();
  const before = cluster.at("n1").replica.ring;
  cluster.answer = ({ request }) => request.method === "range.fence" ? refused : undefined;
  pass(cluster, 30);
  const { ring } = cluster.at("n1").replica;
  for (const range of ring.ranges) assert.deepEqual(ring.primaries(range), before.primaries(range));
});

for (const method of ["range.keys", "replica.get", "range.fence", "range.advance"] as const) {
  Deno.test(`ranges: a transfer whose ${method} fails begins again`, () => {
    for (const failure of [refused, null]) {
      const cluster = leaving();
      let failures = 0;
      cluster.answer = (call) => {
        assertWhole(cluster, call);
        return call.request.method === method && ++failures <= 3 ? failure : undefined;
      };
      assertMoved(cluster, 60);
      assert.ok(failures > 3);
    }
  });
}

Deno.test("ranges: keys and further pages come from the life that began the listing", () => {
  const cluster = leaving();
  const later: Call[] = [];
  cluster.answer = (call) => {
    const { request } = call;
    const isPage = request.method === "range.keys" && request.after !== null;
    if (isPage || request.method === "replica.get") later.push(call);
    return undefined;
  };
  assertMoved(cluster, 60);
  assert.equal(new Set(later.map(({ request }) => request.method)).size, 2);
  for (const { to, request } of later) {
    assert.ok(request.method === "range.keys" || request.method === "replica.get");
    const { bootNumber } = cluster.at(to).replica.life;
    assert.equal(request.listedBy, bootNumber);
    const reply = cluster.ask(to, "n1", { ...request, listedBy: bootNumber + 1 });
    assert.match(JSON.stringify(reply), /has started again since/);
  }
});

Deno.test("ranges: a transfer goes on when the receiver's disk works again", () => {
  const cluster = leaving();
  const { ring } = cluster.at("n1").replica;
  const { range, receiver } = ring.steps[0] ?? {};
  const key = KEYS.find((each) => ring.rangeOfKey(each) === range) as string;
  const { damaged } = cluster.at(receiver as string);
  damaged.add(key);
  pass(cluster, 10);
  assert.equal(cluster.at("n1").replica.ring.steps.length, 1);
  assert.ok(cluster.holders(key).includes(LEAVING));
  damaged.clear();
  assertMoved(cluster, 60);
});

Deno.test("ranges: the successor of a dead owner has what any of the others has", () => {
  const cluster = started();
  const { ring, membership } = cluster.at("n1").replica;
  const removal = changeBy({ kind: "remove", node: LEAVING }, membership);
  cluster.down.add(LEAVING);
  const [first = "", second = ""] = KEYS.filter((key) =>
    ring.primariesOfKey(key).includes(LEAVING)
  );
  for (const [i, key] of [first, second].entries()) {
    const survivors = ring.primariesOfKey(key).filter((id) => id !== LEAVING);
    cluster.at(survivors[i] as string).disk.delete(key);
  }
  tell(cluster, removal);
  for (let tick = 0; tick < 30; tick++) pass(cluster, 1);
  const after = cluster.at("n1").replica.ring;
  assert.deepEqual(after.steps, []);
  for (const key of [first, second]) {
    const successor = after.primariesOfKey(key)
      .find((id) => !ring.primariesOfKey(key).includes(id)) as string;
    assert.ok(cluster.holders(key).includes(successor), key);
  }
});

Deno.test("ranges: a node lists its keys for the receiver that it knows of, and for owners that recover", () => {
  const { ring } = replica;
  const range = ring.rangeOfKey("k1");
  const [sender = "", owner = "", third = ""] = ring.primaries(range);
  const others = IDS.filter((id) => !ring.primaries(range).includes(id));
  const { start, end } = ring.range(range);
  const list = { method: "range.keys", start, end, epoch: 1, after: null } as const;
  const cluster = new ReplicaCluster(CONFIG);
  cluster.start();
  tell(cluster, afterLeave(replica, "n1", sender, false).state());
  const receiver = cluster.at("n1").replica.ring.steps
    .find((step) => step.range === range)?.receiver as string;
  const why = (to: string, from: string, request: PeerRequest = list) => {
    const reply = cluster.ask(to, from, request);
    return reply.status === "error" ? reply.error.message.replace(/.*: /, "") : reply.status;
  };
  assert.equal(why(sender, receiver), "keys");
  const node = cluster.at(sender);
  node.asked(receiver, list);
  node.step({ kind: "storage-failed", id: node.one("scan").id, reason: "busy" });
  const failed = node.answerTo();
  assert.match(failed?.status === "error" ? failed.error.message : "", /the keys cannot be listed/);
  node.asked(receiver, list);
  const page = { kind: "scanned", records: [], next: null } as const;
  node.step({ ...page, id: node.one("scan").id, damaged: ["k1"] });
  const listed = node.answerTo();
  assert.ok(listed?.status === "keys");
  assert.deepEqual(listed.keys.map(([key]) => key), ["k1"], "it may count for an acknowledgement");
  assert.equal(why(sender, "n9"), "'n9' is not a member as far as known");
  assert.equal(why(sender, owner), `${sender} has not heard that '${owner}' takes over`);
  assert.equal(
    why(sender, receiver, { ...list, epoch: 2 }),
    `${sender} does not hold it at this epoch`,
  );
  const stranger = others.find((id) => id !== receiver) as string;
  assert.equal(why(stranger, receiver), `${stranger} does not hold it at this epoch`);
  const recover = { ...list, purpose: "recovery" } as const;
  assert.equal(why(owner, third, recover), "keys");
  assert.equal(why(owner, stranger, recover), `'${stranger}' does not own it as far as known`);
  cluster.restart(sender, { previous: { incarnation: 4, bootNumber: 1 } });
  tell(cluster, afterLeave(replica, "n1", sender, false).state());
  assert.equal(why(sender, receiver), `${sender} has yet to hear whether this is its last disk`);
  cluster.down.add(owner).add(third).add(receiver).add(stranger);
  cluster.at(sender).pass(1_000);
  assert.equal(why(sender, receiver), `the disk of ${sender} may lack something`);
});

Deno.test("ranges: people see how far each move has come", () => {
  const cluster = leaving();
  cluster.answer = ({ request }) => request.method === "range.fence" ? null : undefined;
  pass(cluster, 3);
  const { receiver = "" } = cluster.at("n1").replica.ring.steps[0] ?? {};
  const node = cluster.at(receiver as string);
  node.step({ kind: "admin", id: 1, request: { method: "membership.transfers" } });
  const { reply } = node.one("respond");
  assert.ok(reply.status === "transfers");
  const { ring } = node.replica;
  for (const { range, to, phase, keys } of reply.moves) {
    const all = KEYS.filter((key) => ring.rangeOfKey(key) === range).length;
    assert.deepEqual([phase, keys], to === receiver ? ["fencing", all] : ["waiting", 0]);
  }
});

/** Removes all nodes except those in `left` at once, and lets the remaining nodes run. */
function continueWithOnly(left: readonly string[], config: Partial<ClusterConfig>): void {
  const cluster = new ReplicaCluster(config);
  cluster.start();
  const { membership } = cluster.at("n1").replica;
  const dead = IDS.filter((id) => !left.includes(id));
  const removals = dead.map((node) => changeBy({ kind: "remove", node }, membership));
  for (const id of dead) cluster.down.add(id);
  cluster.answer = ({ to, request }) => {
    assert.ok(
      request.method !== "range.advance" || request.receiver !== to,
      "no node calls itself",
    );
    return undefined;
  };
  for (const id of left) {
    for (const state of removals) {
      cluster.ask(id, left[0] as string, { method: "membership", state });
    }
  }
  pass(cluster, 80);
  for (const id of left) {
    const { ring } = cluster.at(id).replica;
    assert.deepEqual(ring.steps, [], id);
    assert.ok(ring.primaries(0).every((owner) => left.includes(owner)));
    assert.equal(cluster.at(id).replica.stats().conversations, 0);
  }
}

Deno.test("ranges: where all owners of a range were removed at once, others go on without its data", () => {
  const config = { ...CONFIG, n: 2, r: 1, w: 1 };
  const owners = new ReplicaHarness("n1", config).replica.ring.primaries(0);
  const others = IDS.filter((id) => !owners.includes(id));
  for (const left of [others, others.slice(0, 1)]) continueWithOnly(left, config);
});
