/**
 * Tests anti-entropy while ranges get new boundaries or owners, which invalidates range numbers.
 */
import assert from "node:assert/strict";
import { afterLeave, IDS, KEY, ReplicaHarness } from "../../../tests/core/replica_harness.ts";
import type { TunableConfig } from "../types/config.ts";
import type { PeerMethod, PeerReply, PeerRequest, RequestOf } from "../types/peer_messages.ts";
import type { StoredRecord } from "../types/records.ts";
import { FAN_OUT } from "./merkle.ts";

/** With random tokens, the range boundaries change whenever a member joins or leaves. */
const RANDOM_TOKENS = { partitioning: "random-tokens", gossipIntervalMs: 0 } as const;
const EQUAL_PARTITIONS = { gossipIntervalMs: 0 } as const;
const RECORD: StoredRecord = {
  key: KEY,
  siblings: [{ value: "eA==", contentType: "", dot: ["a", 1], clock: [], stampUs: 0 }],
};

/** Returns a started owner of `KEY` whose trees are built. */
function started(tuned: Partial<TunableConfig>): ReplicaHarness {
  const [owner = ""] = new ReplicaHarness("n1", tuned).replica.ring.primariesOfKey(KEY);
  const bench = new ReplicaHarness(owner, tuned);
  bench.step({ kind: "start" });
  settle(bench);
  assert.equal(bench.replica.stats().antiEntropy.ready, true);
  return bench;
}

/** Returns another node that owns `KEY` if `isOwner` is true, or else one that does not. */
function other({ replica: { ring, self } }: ReplicaHarness, isOwner: boolean): string {
  const owners = ring.primariesOfKey(KEY);
  return IDS.find((id) => id !== self && owners.includes(id) === isOwner) as string;
}

/** Completes the node's pending saves and scans. Each scan finds the single record `RECORD`. */
function settle(bench: ReplicaHarness): void {
  for (let round = 0; round < 10; round++) {
    for (const { id } of bench.take("save")) bench.step({ kind: "stored", id });
    for (const { id } of bench.take("scan")) {
      bench.step({ kind: "scanned", id, records: [RECORD], next: null });
    }
  }
}

/** Tells the node that `leaving` has left, and that its ranges have their new owners. */
function leave(bench: ReplicaHarness, leaving: string): void {
  const state = afterLeave(bench.replica, bench.replica.self, leaving, true).state();
  bench.step({
    kind: "peer",
    id: 1,
    from: other(bench, true),
    request: { method: "membership", state },
  });
  bench.take("respond");
}

function answerTo(bench: ReplicaHarness, request: PeerRequest): PeerReply {
  bench.step({ kind: "peer", id: 2, from: other(bench, true), request });
  settle(bench);
  return bench.one("respond").reply as PeerReply;
}

/** Takes the node's calls, asserts that exactly one has the given method, and returns that call. */
function asked<M extends PeerMethod>(bench: ReplicaHarness, method: M) {
  const calls = bench.take("call").filter(({ request }) => request.method === method);
  const [call, ...more] = calls;
  assert.ok(call !== undefined && more.length === 0, `1 ${method} expected, not ${calls.length}`);
  return { id: call.id, request: call.request as RequestOf<M> };
}

/**
 * Begins an exchange over the range of `KEY`, and answers that the peer's root differs. Returns the
 * id of the `tree.children` call that follows.
 */
function exchanging(bench: ReplicaHarness): number {
  bench.take("call");
  bench.step({
    kind: "admin",
    id: 3,
    request: { method: "anti-entropy", exchange: { key: KEY } },
  });
  const { id, request } = asked(bench, "tree.roots");
  const differing = request.roots.map(([range]) => range);
  assert.deepEqual(differing, [bench.replica.ring.rangeOfKey(KEY)]);
  bench.step({ kind: "reply", id, reply: { status: "roots", differing, unknown: [] } });
  return asked(bench, "tree.children").id;
}

Deno.test("anti-entropy: questions about the ranges of another grid are refused", () => {
  const bench = started(RANDOM_TOKENS);
  const { grid } = bench.replica.ring;
  const range = bench.replica.ring.rangeOfKey(KEY);
  const questions = (grid: string): PeerRequest[] => [
    { method: "tree.roots", grid, roots: [[range, "0123456789abcdef"]] },
    { method: "tree.children", grid, range, level: 0, nodes: [0] },
    { method: "tree.keys", grid, range, leaves: [0], after: null },
  ];
  const statuses = (grid: string) => questions(grid).map((each) => answerTo(bench, each).status);
  assert.deepEqual(statuses(grid), ["roots", "tree", "keys"]);
  leave(bench, other(bench, false));
  assert.notEqual(bench.replica.ring.grid, grid);
  for (let tick = 0; tick < 5; tick++) {
    bench.pass(bench.replica.config.antiEntropyIntervalMs);
    settle(bench);
  }
  assert.equal(bench.replica.stats().antiEntropy.ready, true, "the trees are built again");
  bench.take("respond");
  assert.deepEqual(statuses(grid), ["error", "error", "error"]);
});

Deno.test("anti-entropy: an exchange ends when the ring is cut anew", () => {
  const bench = started(RANDOM_TOKENS);
  const call = exchanging(bench);
  leave(bench, other(bench, false));
  const children = [Array(FAN_OUT).fill("0123456789abcdef")];
  bench.step({ kind: "reply", id: call, reply: { status: "tree", children } });
  assert.equal(bench.replica.stats().counters.exchangesFailed, 1);
  const further = bench.take("call").filter(({ request }) => request.method === "tree.children");
  assert.deepEqual(further, []);
});

Deno.test("anti-entropy: an exchange ends when its range moves away while keys are listed", () => {
  const bench = started(EQUAL_PARTITIONS);
  let call = exchanging(bench);
  const children = (index: number) =>
    Array.from({ length: FAN_OUT }, (_, i) => i === index ? "0123456789abcdef" : "");
  for (let level = 0; level < 3; level++) {
    bench.step({ kind: "reply", id: call, reply: { status: "tree", children: [children(0)] } });
    if (level < 2) call = asked(bench, "tree.children").id;
  }
  const listing = asked(bench, "tree.keys");
  const scan = bench.one("scan");
  // The node gives up the range while the first page of keys is being read.
  const { grid } = bench.replica.ring;
  leave(bench, bench.replica.self);
  assert.equal(bench.replica.ring.grid, grid);
  const place = { key: KEY, position: "0".repeat(32) };
  bench.step({ kind: "scanned", id: scan.id, records: [], next: place });
  bench.step({
    kind: "reply",
    id: listing.id,
    reply: { status: "keys", keys: [], next: null, large: [] },
  });
  assert.equal(bench.replica.stats().counters.exchangesFailed, 1);
});

Deno.test("anti-entropy: a range that this node gives up during an exchange is not called equal", () => {
  const bench = started(EQUAL_PARTITIONS);
  const id = exchanging(bench);
  const peer = bench.replica.stats().antiEntropy.underWay ?? "";
  leave(bench, bench.replica.self);
  bench.step({ kind: "reply", id, reply: { status: "tree", children: [] } });
  assert.equal(bench.replica.stats().antiEntropy.last[peer]?.keysFailed, 1);
});

Deno.test("anti-entropy: an exchange is reported with what it compared and how long it took", () => {
  const bench = started(EQUAL_PARTITIONS);
  bench.take("call");
  bench.take("emit");
  bench.step({ kind: "admin", id: 3, request: { method: "anti-entropy", exchange: { key: KEY } } });
  const peers = bench.replica.ring.primariesOfKey(KEY).filter((id) => id !== bench.replica.self);
  const seen: unknown[] = [];
  for (const _ of peers) {
    const { id } = asked(bench, "tree.roots");
    bench.now += 70;
    bench.step({ kind: "reply", id, reply: { status: "roots", differing: [], unknown: [] } });
    seen.push(...bench.take("emit").map(({ observation }) => observation));
  }
  const report = {
    type: "anti-entropy",
    ranges: 1,
    rangesDiffering: 0,
    keysRepaired: 0,
    tookUs: 70,
  };
  assert.deepEqual(seen, peers.toSorted().map((peer) => ({ ...report, peer })));
  const answer = bench.one("respond").reply;
  assert.ok(
    answer.status === "anti-entropy" && answer.exchanges.every(({ completed }) => completed),
  );
  const { counters } = bench.replica.stats();
  assert.deepEqual([counters.exchanges, counters.exchangesFailed], [2, 0]);
});

Deno.test("anti-entropy: a tree whose disk could not be read is built at a later look", () => {
  const bench = new ReplicaHarness("n1", { gossipIntervalMs: 0, antiEntropyIntervalMs: 1_000 });
  bench.step({ kind: "start" });
  for (const { id } of bench.take("scan")) {
    bench.step({ kind: "storage-failed", id, reason: "busy" });
  }
  assert.equal(bench.replica.stats().antiEntropy.ready, false);
  for (let ms = 0; ms < 1_500; ms += 100) bench.pass(100);
  settle(bench);
  assert.equal(bench.replica.stats().antiEntropy.ready, true);
});

Deno.test("anti-entropy: what only the peer has is fetched, and what only this node has is sent", () => {
  const bench = started(EQUAL_PARTITIONS);
  const peer = bench.replica.ring.primariesOfKey(KEY).find((id) => id !== bench.replica.self);
  const theirs = RECORD.siblings.map((each) => ({ ...each, dot: ["b", 1] as const }));
  const first = exchanging(bench);
  const sent: string[] = [];
  const answerOf = (request: PeerRequest): PeerReply => {
    switch (request.method) {
      case "tree.children":
        return {
          status: "tree",
          children: request.nodes.map(() => ["f".repeat(16), ...Array(FAN_OUT - 1).fill("")]),
        };
      case "tree.keys":
        return {
          status: "keys",
          keys: request.leaves.includes(0) ? [["theirs", "f".repeat(16)]] : [],
          next: null,
          large: [],
        };
      case "replica.get":
        sent.push(`get ${request.key}`);
        return { status: "record", siblings: theirs };
      case "replica.put":
        sent.push(`put ${request.key}`);
        return { status: "stored" };
      default:
        return { status: "roots", differing: [], unknown: [] };
    }
  };
  const root = { method: "tree.children", grid: "", range: 0, level: 0, nodes: [0] } as const;
  bench.step({ kind: "reply", id: first, reply: answerOf(root) });
  for (let round = 0; round < 40; round++) {
    for (const { id, request } of bench.take("call")) {
      bench.step({ kind: "reply", id, reply: answerOf(request) });
    }
    settle(bench);
    for (const { id, key } of bench.take("load")) {
      bench.step({ kind: "loaded", id, record: key === KEY ? RECORD : null });
    }
    for (const { id, record } of bench.take("store")) {
      assert.deepEqual(record, { key: "theirs", siblings: theirs });
      bench.step({ kind: "stored", id });
    }
  }
  assert.deepEqual(sent.toSorted(), ["get theirs", `put ${KEY}`]);
  const [report] = bench.take("emit").map(({ observation }) => observation)
    .filter((each) => each.type === "anti-entropy" && each.peer === peer);
  assert.ok(report?.type === "anti-entropy");
  assert.deepEqual([report.rangesDiffering, report.keysRepaired], [1, 2]);
  const { counters } = bench.replica.stats();
  assert.deepEqual([counters.keysRepaired, counters.exchangesFailed], [2, 0]);
});

Deno.test("anti-entropy: while it is paused by an operator the scrub rests, too", () => {
  const bench = started(EQUAL_PARTITIONS);
  const scrubs = (pause: boolean) => {
    const order = { method: "anti-entropy", exchange: null, pause } as const;
    bench.step({ kind: "admin", id: 3, request: order });
    let scans = 0;
    for (let ms = 0; ms < 25_000; ms += 500) {
      bench.pass(500);
      scans +=
        bench.effects.filter((each) => each.kind === "scan" && each.fromDisk === true).length;
      settle(bench);
    }
    assert.equal(bench.replica.stats().antiEntropy.paused, pause);
    bench.take("respond");
    return scans;
  };
  assert.deepEqual([scrubs(true), scrubs(false)], [0, 3]);
});

Deno.test("anti-entropy: no more records are repaired when the ring was cut anew", () => {
  const bench = started({ ...RANDOM_TOKENS, antiEntropyKeysMax: 2 });
  const hash = "0123456789abcdef";
  const children = [[hash, ...Array(FAN_OUT - 1).fill("")]];
  for (let id: number | undefined = exchanging(bench); id !== undefined;) {
    bench.step({ kind: "reply", id, reply: { status: "tree", children } });
    id = bench.calls("tree.children")[0]?.id;
  }
  const keys = ["a", "b", "c"].map((key) => [key, hash] as const);
  const { id } = asked(bench, "tree.keys");
  bench.step({ kind: "scanned", id: bench.one("scan").id, records: [], next: null });
  bench.step({ kind: "reply", id, reply: { status: "keys", keys, next: null, large: [] } });
  const fetched = bench.calls("replica.get");
  assert.equal(fetched.length, 2);
  leave(bench, other(bench, false));
  for (const { id } of fetched) {
    bench.step({ kind: "call-failed", id, undelivered: true, reason: "" });
  }
  assert.deepEqual(bench.calls("replica.get"), []);
  assert.equal(bench.replica.stats().counters.exchangesFailed, 1);
});
