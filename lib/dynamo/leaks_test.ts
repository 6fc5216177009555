/** Tests that a node at rest keeps nothing in memory from the work that it has finished. */
import assert from "node:assert/strict";
import { ReapCluster } from "../../tests/core/reap_cluster.ts";
import { ReplicaCluster } from "../../tests/core/replica_cluster.ts";
import { afterLeave, IDS, KEY, ReplicaHarness } from "../../tests/core/replica_harness.ts";
import { collectionsWith, formerMembersIn } from "../simulation/former_members.ts";
import { lineOf } from "./gossip/gossip_core.ts";
import { Ring } from "./ring/ring.ts";
import type { MemberEntry, MembershipState } from "./membership/membership_state.ts";
import type { PeerReply, PeerRequest } from "./types/peer_messages.ts";
import { EventQueue } from "./util/event_queue.ts";
import { IdTable } from "./util/id_table.ts";

const CONFIG = {
  partitions: 8,
  gossipIntervalMs: 0,
  timeoutMs: 200,
  antiEntropyIntervalMs: 5_000,
  handoffIntervalMs: 200,
  reapIntervalMs: 0,
};
const KEYS = Array.from({ length: 3 }, (_, i) => `k${i}`);

/** Counts the entries of all objects and collections that can be reached from `value`. */
function entriesIn(value: unknown, seen = new Set<unknown>()): number {
  if (typeof value !== "object" || value === null || seen.has(value)) return 0;
  seen.add(value);
  // A ring's cache has its own limit, and typed arrays hold only the numbers of Merkle trees.
  if (value instanceof Ring || ArrayBuffer.isView(value)) return 0;
  // `IdTable` and `EventQueue` keep their capacity when they empty, so count only their entries.
  if (value instanceof IdTable || value instanceof EventQueue) return value.size;
  const inside = value instanceof Map
    ? [...value.keys(), ...value.values()]
    : value instanceof Set
    ? [...value]
    : Object.values(value);
  return inside.reduce((sum: number, each) => sum + entriesIn(each, seen), inside.length);
}

function pass(cluster: ReplicaCluster, ms: number): void {
  for (let passed = 0; passed < ms; passed += 100) {
    cluster.pass(100);
    cluster.carry();
  }
}

/** Lets every node put, get and delete while the node `down` is down, and then lets it catch up. */
function work(cluster: ReplicaCluster, down: string): void {
  cluster.down.add(down);
  let id = 0;
  for (const self of IDS) {
    const node = cluster.at(self);
    for (const key of KEYS) {
      const put = { method: "put", key, value: "eA==", contentType: "", context: null } as const;
      for (
        const request of [
          put,
          { method: "get", key },
          { method: "delete", key, context: null },
        ] as const
      ) {
        node.step({ kind: "client", id: ++id, request });
        node.settle();
        cluster.carry();
      }
    }
  }
  pass(cluster, 500);
  cluster.down.clear();
  pass(cluster, 1_000);
  for (const self of IDS) {
    const request = { method: "anti-entropy", exchange: {} } as const;
    cluster.at(self).step({ kind: "admin", id: ++id, request });
    cluster.at(self).settle();
    cluster.carry();
  }
  pass(cluster, 1_000);
  for (const self of IDS) cluster.at(self).effects = cluster.at(self).take("timer");
}

Deno.test("leaks: requests, hints and comparisons leave nothing in memory, whether they fail or not", () => {
  const cluster = new ReplicaCluster(CONFIG);
  cluster.start();
  const sizesAfterWork = () => {
    let calls = 0;
    cluster.answer = () => ++calls % 10 === 0 ? null : undefined;
    for (const id of IDS) work(cluster, id);
    // A last round without lost calls makes the nodes agree, so that the number of versions does
    // not depend on which calls were lost.
    cluster.answer = () => undefined;
    work(cluster, "n1");
    return IDS.map((id) => entriesIn(cluster.at(id).replica));
  };
  const first = sizesAfterWork();
  const growth = sizesAfterWork().map((size, i) => size - (first[i] as number));
  assert.ok(Math.max(...growth) <= 5, `${growth}`);
});

Deno.test("leaks: tombstones that went leave nothing in memory, nor do questions that failed", () => {
  const cluster = new ReapCluster({});
  const sizesAfterWork = () => {
    const keys = cluster.addDeleted(5);
    let calls = 0;
    cluster.answer = () => ++calls % 10 === 0 ? null : undefined;
    cluster.passEras(10);
    cluster.answer = () => undefined;
    cluster.passEras(40);
    assert.deepEqual(keys.flatMap((key) => cluster.holders(key)), []);
    const watchedBy = IDS.filter((id) =>
      collectionsWith(cluster.at(id).replica, keys[0] as string)
        .some((where) => where.includes("tombstones"))
    );
    assert.deepEqual(watchedBy, []);
    for (const id of IDS) cluster.at(id).effects = cluster.at(id).take("timer");
    return IDS.map((id) => entriesIn(cluster.at(id).replica));
  };
  assert.deepEqual(sizesAfterWork(), sizesAfterWork());
});

Deno.test("leaks: what a node remembers of a peer goes when the peer has left", () => {
  const [self = "", leaving = "", other = ""] = new ReplicaHarness("n1").replica.ring
    .primariesOfKey(KEY);
  const config = { antiEntropyIntervalMs: 600_000, reapIntervalMs: 0, handoffIntervalMs: 100 };
  const boot = { bootNumber: 7, previous: { incarnation: 3, bootNumber: 6 } };
  const node = new ReplicaHarness(self, config, { ...boot, hints: [[leaving, 1]] });
  const life = { dataId: "d1", incarnation: 4, bootNumber: 1, writes: 0 };
  const answerTo = ({ method }: PeerRequest): PeerReply =>
    method === "boot.check"
      ? { status: "boot", remembered: null, life, lifeStatus: "settled" }
      : method === "replica.get"
      ? { status: "record", siblings: [] }
      : method === "tree.roots"
      ? { status: "roots", differing: [], unknown: [] }
      : { status: "stored" };
  let areHintsRead = false;
  const settle = () => {
    for (let round = 0; round < 5; round++) {
      node.saved();
      for (const { id } of node.take("save-disk-state")) node.step({ kind: "stored", id });
      for (const { id } of node.take("load")) node.step({ kind: "loaded", id, record: null });
      for (const { id } of node.take("scan")) {
        node.step({ kind: "scanned", id, records: [], next: null });
      }
      for (const { id } of node.take("scan-hints")) {
        node.step(
          areHintsRead
            ? { kind: "hints-scanned", id, places: [] }
            : { kind: "storage-failed", id, reason: "busy" },
        );
      }
      for (const { id, request } of node.take("call")) {
        node.step({ kind: "reply", id, reply: answerTo(request) });
      }
    }
  };
  node.step({ kind: "start" });
  settle();
  node.step({ kind: "admin", id: 2, request: { method: "anti-entropy", exchange: { key: KEY } } });
  settle();
  // The peer is down for a moment, during which its hints are checked, and then it comes back.
  node.step({ kind: "client", id: 1, request: { method: "get", key: KEY } });
  const call = node.calls("replica.get").find(({ to }) => to === leaving);
  node.step({ kind: "call-failed", id: call?.id ?? 0, undelivered: true, reason: "" });
  node.pass(100);
  const state = lineOf({ id: leaving, ...life, heartbeat: 5, intervalMs: 1_000 });
  node.asked(leaving, { method: "gossip.states", states: [state] });
  settle();
  const places = collectionsWith(node.replica, leaving).map((where) => where.split(".").at(-1));
  const expected = [
    "debts",
    "expiryLooks",
    "heard",
    "last",
    "lives",
    "peers",
    "returned",
    "states",
  ];
  assert.deepEqual(expected.filter((name) => !places.includes(name)), []);

  const moved = afterLeave(node.replica, self, leaving, true);
  const entry = moved.entry(leaving);
  assert.ok(entry !== undefined);
  moved.merge({
    members: [{ ...entry, memberStatus: "left", version: entry.version + 1 }],
    tokens: [],
    registers: [],
  });
  node.asked(other, { method: "membership", state: moved.state() });
  areHintsRead = true;
  for (let ticks = 0; ticks < 5; ticks++) {
    settle();
    node.pass(100);
  }
  assert.deepEqual(formerMembersIn(node.replica), []);
});

Deno.test("leaks: a node keeps no more in memory however many keys it stores", () => {
  const node = new ReplicaHarness("n1", { gossipIntervalMs: 0, antiEntropyIntervalMs: 0 });
  const version = { value: "eA==", contentType: "", dot: ["a", 1], clock: [], stampUs: 0 } as const;
  const sizeAfter = (keys: number) => {
    for (let i = 0; i < keys; i++) {
      const put = { method: "replica.put", key: `key-${keys}-${i}`, siblings: [version] } as const;
      if (node.asked("n2", { ...put, purpose: "repair" }) !== undefined) continue;
      node.step({ kind: "loaded", id: node.one("load").id, record: null });
      node.step({ kind: "stored", id: node.one("store").id });
      assert.equal(node.answerTo()?.status, "stored");
    }
    return entriesIn(node.replica);
  };
  const first = sizeAfter(500);
  const second = sizeAfter(2_000);
  assert.ok(second < first + 500, `${first} entries, then ${second}`);
});

Deno.test("leaks: accesses that the disk has failed leave nothing in memory", () => {
  const node = new ReplicaHarness("n1", { gossipIntervalMs: 0, antiEntropyIntervalMs: 0 });
  const get = { method: "replica.get", key: KEY, purpose: "repair" } as const;
  const sizeAfter = (reads: number) => {
    for (let read = 0; read < reads; read++) {
      node.asked("n2", get);
      node.step({ kind: "storage-failed", id: node.one("load").id, reason: "busy" });
      node.answerTo();
    }
    return entriesIn(node.replica);
  };
  assert.equal(sizeAfter(100), sizeAfter(100));
});

Deno.test("leaks: however often the ring changes, one look at it is scheduled at a time", () => {
  const config = { gossipIntervalMs: 600_000, antiEntropyIntervalMs: 0, reapIntervalMs: 0 };
  const node = new ReplicaHarness("n1", config);
  node.step({ kind: "start" });
  const state = afterLeave(node.replica, "n1", "n5", false).state();
  node.asked("n2", { method: "membership", state });
  const { deadlines } = node.replica.stats();
  const register = node.replica.ring.register(0);
  for (let epoch = 2; epoch < 40; epoch++) {
    const registers = [{ ...register, epoch }];
    node.asked("n2", { method: "membership", state: { members: [], tokens: [], registers } });
  }
  assert.equal(node.replica.stats().deadlines, deadlines);
});

/**
 * Lets a node take a token and give it back, twice, while some calls fail. Returns the number of
 * entries in each replica's state afterwards.
 */
function sizesAfterMoves(cluster: ReplicaCluster, change: (isTaken: boolean) => MembershipState) {
  let calls = 0;
  for (const isTaken of [true, false, true, false]) {
    const state = change(isTaken);
    for (const id of IDS) cluster.ask(id, "n5", { method: "membership", state });
    cluster.answer = () => ++calls % 5 === 0 ? null : undefined;
    pass(cluster, 2_000);
    cluster.answer = () => undefined;
    pass(cluster, 2_000);
    for (const id of IDS) assert.ok(cluster.at(id).replica.isAtRest, id);
  }
  for (const id of IDS) cluster.at(id).effects = cluster.at(id).take("timer");
  return IDS.map((id) => entriesIn(cluster.at(id).replica));
}

for (const partitioning of ["equal-partitions", "random-tokens"] as const) {
  Deno.test(`leaks: ranges that change owners leave nothing in memory (${partitioning})`, () => {
    const config = { ...CONFIG, antiEntropyIntervalMs: 0, partitioning, tokensPerNode: 4 };
    const cluster = new ReplicaCluster(config);
    const { ring, membership } = cluster.at("n1").replica;
    const version = {
      value: "eA==",
      contentType: "",
      dot: ["a", 1],
      clock: [],
      stampUs: 0,
    } as const;
    for (const key of Array.from({ length: 20 }, (_, i) => `k${i}`)) {
      const record = { key, siblings: [version] };
      for (const id of ring.primariesOfKey(key)) cluster.at(id).disk.set(key, record);
    }
    cluster.start();
    const { tokens } = ring.state;
    const [{ position, owner } = { position: "", owner: "" }] = tokens;
    const taker = IDS.find((id) => id !== owner) as string;
    const entry = membership.entry(taker) as MemberEntry;
    const own = tokens.filter((token) => token.owner === taker).map((token) => token.position);
    const range = [...ring.ranges].find((each) => !ring.primaries(each).includes(taker)) as number;
    const within = (digits: string) =>
      `${ring.range(range).start.slice(0, 8)}ffffff${digits}`.padEnd(32, "0");
    let last = 1;
    const change = (isTaken: boolean): MembershipState => {
      last++;
      const token = { position, owner: isTaken ? taker : owner, epoch: last };
      // The node gets two new tokens, so that one range begins at a position that is new.
      const drawn = isTaken ? [...own, within(`${last}`), within(`${last}8`)] : own;
      return partitioning === "equal-partitions"
        ? { members: [], tokens: [token], registers: [] }
        : { members: [{ ...entry, version: last, tokens: drawn }], tokens: [], registers: [] };
    };
    const first = sizesAfterMoves(cluster, change);
    assert.ok(IDS.some((id) => cluster.at(id).replica.stats().counters.rangesTaken > 0));
    assert.deepEqual(sizesAfterMoves(cluster, change), first);
  });
}
