import { deepEqual, equal, match, ok } from "node:assert/strict";
import { ReplicaCluster } from "../../../tests/core/replica_cluster.ts";
import { afterLeave, IDS, ReplicaHarness } from "../../../tests/core/replica_harness.ts";
import { positionAfter, positionOf } from "../ring/position.ts";
import { PARTITIONINGS } from "../ring/ring_state.ts";
import { restOfRange, ZERO } from "../ring/span.ts";
import type { ErrorReply } from "../types/client_messages.ts";
import { refusal } from "../types/errors.ts";
import type { ListReply, ListRequest, SliceReply } from "../types/listing.ts";
import { SliceCoordinator } from "./slice_coordinator.ts";
import type { Siblings } from "../versions/versions.ts";

const VALUE: Siblings = [{
  value: "dg==",
  contentType: "a/b",
  dot: ["a", 1],
  clock: [],
  stampUs: 1,
}];
const DELETED: Siblings = [{
  value: null,
  contentType: "a/b",
  dot: ["a", 2],
  clock: [["a", 1]],
  stampUs: 2,
}];
const EMPTY: SliceReply = {
  status: "slice",
  entries: [],
  end: null,
  examined: 0,
  removed: [],
  isFull: false,
  isInDoubt: false,
};
/** Two texts with one MD5, found by Marc Stevens in 2024. */
const TWINS = ["A", "E"].map((letter) =>
  `TEXTCOLLBYfGiJUETHQ4h${letter}cKSMd5zYpgqf1YRDhkmxHkhPWptrkoyz28wnI9V0aHeAuaKnak`
);

const named = (count: number) => Array.from({ length: count }, (_, i) => `k${i}`);
const inRingOrder = (keys: string[]) =>
  keys.toSorted((a, b) => positionOf(a) + a < positionOf(b) + b ? -1 : 1);

class Listed extends ReplicaCluster {
  constructor(keys: string[], config = {}) {
    super({ partitions: 8, gossipIntervalMs: 0, ...config });
    for (const key of keys) this.store(key, VALUE, this.ownersOf(key));
  }

  ownersOf(key: string) {
    return this.at("n1").replica.ring.primariesOfKey(key) as [string, string, string];
  }

  strangerTo(key: string) {
    return IDS.find((id) => !this.ownersOf(key).includes(id)) as string;
  }

  store(key: string, siblings: Siblings, ids: readonly string[], more = {}) {
    for (const id of ids) this.at(id).disk.set(key, { key, siblings, ...more });
  }

  /** Requests one page from the node `id`, and advances time until the answer arrives. */
  page(given: Partial<ListRequest> = {}, id = "n1") {
    const node = this.at(id);
    const request = { method: "list", prefix: "", start: ZERO, limit: 1_000, ...given } as const;
    node.step({ kind: "client", id: 1, request });
    for (let ms = 0; ms <= 2_000; ms += 500) {
      node.settle();
      this.carry();
      const reply: unknown = node.answerTo(1);
      if (reply !== undefined) return reply as ListReply & Pick<ErrorReply, "error">;
      node.pass(500);
    }
    throw new Error("no answer within the timeout");
  }

  /** Returns all pages of a listing. The nodes that are up take turns to serve the pages. */
  pages(given: Partial<ListRequest> = {}) {
    const up = IDS.filter((id) => !this.down.has(id));
    const pages = [];
    for (let start: string | null = ZERO; start !== null;) {
      const page = this.page({ ...given, start }, up[pages.length % up.length]);
      equal(page.error, undefined);
      ok(pages.push(page) < 1_000, "the listing ends");
      start = page.next;
    }
    return pages;
  }

  keys(given: Partial<ListRequest> = {}) {
    return this.pages(given).flatMap(({ keys }) => keys);
  }

  /** Returns the page that starts at the key k0, requested from a node that does not own k0. */
  pageAtKey(given: Partial<ListRequest> = {}) {
    return this.page({ start: positionOf("k0"), ...given }, this.strangerTo("k0"));
  }
}

for (const partitioning of PARTITIONINGS) {
  Deno.test(`listing: each key comes once, in the ring's order, under ${partitioning}`, () => {
    const keys = [...named(60), ...TWINS];
    const cluster = new Listed(keys, { partitioning, tokensPerNode: 2 });
    for (const pageMax of [1, 2, Infinity]) {
      for (const id of IDS) cluster.at(id).pageMax = pageMax;
      for (const limit of [1, 7, 1_000]) deepEqual(cluster.keys({ limit }), inRingOrder(keys));
    }
    deepEqual(cluster.keys({ prefix: "k5" }), inRingOrder(keys.filter((key) => /^k5/.test(key))));
    const pages = cluster.pages({ limit: 1 });
    deepEqual(pages.map((page) => page.keys).filter(({ length }) => length > 1), [TWINS]);
    const prints = keys.map((key) => positionOf(key).slice(0, 8));
    ok(
      pages.every(({ next }) => !prints.includes(next?.slice(0, 8) ?? "")),
      "no cursor tells a key",
    );
  });
}

Deno.test("listing: whichever node is down, a replica that lags hides no put and no delete", () => {
  const cluster = new Listed(named(40));
  for (const [i, key] of named(40).entries()) {
    const [lagging, ...others] = cluster.ownersOf(key);
    if (i < 20) cluster.at(lagging).disk.delete(key);
    else cluster.store(key, DELETED, others);
  }
  for (const id of IDS) {
    cluster.down.clear();
    cluster.down.add(id);
    deepEqual(cluster.keys({ limit: 3, sloppy: false }), inRingOrder(named(20)));
  }
});

Deno.test("listing: a page does bounded work if nothing matches, and asks R replicas", () => {
  for (const cluster of [new Listed(named(12_000)), new Listed([], { partitions: 1_024 })]) {
    const { keys, next, slices } = cluster.page({ prefix: "none" });
    deepEqual([keys, next === null], [[], false]);
    ok(cluster.carried.length < 2.2 * slices.length, "asking all takes 2.4 calls for each slice");
  }
});

Deno.test("listing: a range without a quorum ends the page, and the next one names it", () => {
  const cluster = new Listed(named(40));
  const [, ...down] = cluster.ownersOf("k0");
  for (const id of down) cluster.down.add(id);
  const { error } = cluster.pageAtKey({ sloppy: false });
  deepEqual([error.code, error.got, error.unreachable], ["quorum-not-met", 1, down]);
  deepEqual(error.range, restOfRange(cluster.at("n1").replica.ring, positionOf("k0")));
  match(error.message, /^Cannot list range \d, from [0-9a-f]{32} to /);
  ok(cluster.pageAtKey().keys.includes("k0"), "a sloppy one counts stand-ins");
  cluster.down.add(cluster.ownersOf("k0")[0]);
  equal(cluster.pageAtKey().error.code, "quorum-not-met", "but not stand-ins alone");

  const half = "8".padEnd(32, "0");
  const failing = new Listed(named(40));
  failing.answer = ({ request }) => "start" in request && request.start === half ? null : undefined;
  equal(failing.page({ sloppy: false }).next, half);
  equal(failing.page({ sloppy: false, start: half }).error.range?.start, half);
});

Deno.test("listing: an owner that falls silent is passed over, and costs its patience once", () => {
  const cluster = new Listed(named(40));
  const silent = cluster.page().slices[0]?.answerers.find((id) => id !== "n1");
  const before = cluster.at("n1").now;
  cluster.answer = ({ to }) => to === silent ? null : undefined;
  deepEqual(cluster.page().keys, inRingOrder(named(40)));
  equal(cluster.at("n1").now - before, 500_000);
});

Deno.test("listing: no stand-in counts for an overloaded owner", () => {
  const cluster = new Listed(["k0"]);
  const [, ...busy] = cluster.ownersOf("k0");
  const error = refusal("overloaded", "too many requests");
  cluster.answer = ({ to }) => busy.includes(to) ? { status: "error", error } : undefined;
  match(cluster.pageAtKey().error.message, /too many requests/);
});

Deno.test("listing: an owner does not count if another one knows of its removal", () => {
  const cluster = new Listed(["k0"]);
  const [removed, lagging] = cluster.ownersOf("k0");
  cluster.at(removed).disk.clear();
  cluster.answer = ({ to }) => to === lagging ? { ...EMPTY, removed: [removed] } : undefined;
  deepEqual(cluster.pageAtKey({ sloppy: false, limit: 1 }).keys, ["k0"]);
});

Deno.test("listing: a record that was given up fails only its own position and prefix", () => {
  const cluster = new Listed(named(40));
  const owners = cluster.ownersOf("k0");
  cluster.store("k0", [], [owners[0]], { isLost: true });
  deepEqual(cluster.keys(), inRingOrder(named(40)));
  cluster.store("k0", [], owners, { isLost: true });
  const start = positionOf("k0");
  equal(cluster.page().next, start);
  const { code, message, range } = cluster.pageAtKey().error;
  deepEqual([code, range], ["record-damaged", { start, end: positionAfter(start) }]);
  match(message, /'k0'/);
  equal(cluster.keys({ prefix: "k1" }).length, 11);
});

Deno.test("listing: a replica that gives the range up during its scan does not answer from it", () => {
  const { ring } = new ReplicaHarness("n1").replica;
  const owners = ring.primaries(0) as [string, string];
  const node = new ReplicaHarness(owners[0]);
  node.asked(owners[1], {
    method: "replica.list",
    ...restOfRange(ring, ZERO),
    prefix: "",
    limit: 9,
    owners,
  });
  const [request, { id }] = [node.lastRequest, node.one("scan")];
  const state = afterLeave(node.replica, owners[0], owners[0], true).state();
  node.asked(owners[1], { method: "membership", state });
  node.saved();
  node.step({ kind: "scanned", id, records: [], next: null });
  equal((node.answerTo(request) as ErrorReply).error?.code, "wrong-owner");
});

Deno.test("listing: the stand-in of an owner that is down is heard, even if R owners are quicker", () => {
  const cluster = new Listed([], { gossipIntervalMs: 1_000 });
  cluster.start();
  const [asker, , down] = cluster.ownersOf("k0");
  cluster.down.add(down);
  cluster.store("k0", VALUE, IDS.filter((id) => !cluster.ownersOf("k0").includes(id)));
  cluster.page({}, asker);
  ok(cluster.at(asker).replica.suspects(down));
  deepEqual(cluster.page({}, asker).keys, ["k0"]);
});

Deno.test("listing: a node is late only when it has been silent for all of patienceMs", () => {
  const { ring } = new ReplicaHarness("n1").replica;
  const self = IDS.find((id) => !ring.primaries(ring.rangeAt(ZERO)).includes(id)) as string;
  const node = new ReplicaHarness(self, { gossipIntervalMs: 0, patienceMs: 500 });
  node.step({
    kind: "client",
    id: 1,
    request: { method: "list", prefix: "", start: ZERO, limit: 9 },
  });
  const [first] = node.calls("replica.list");
  node.now += 400_000;
  node.step({ kind: "call-failed", id: first?.id ?? 0, undelivered: false, reason: "reset" });
  const slice = node.replica["node"].conversations.find(1, SliceCoordinator)?.coordinator;
  node.pass(100);
  equal(slice?.late.size, 2, "two owners are late, but not the stand-in of the third");
  node.pass(400);
  equal(slice?.late.size, 3);
});
