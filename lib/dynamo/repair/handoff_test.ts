/** Tests how a stand-in delivers its hints, and how a receiver limits the deliveries it accepts. */
import assert from "node:assert/strict";
import { ReplicaCluster } from "../../../tests/core/replica_cluster.ts";
import {
  afterLeave,
  changeBy,
  IDS,
  KEY,
  ReplicaHarness,
  START,
} from "../../../tests/core/replica_harness.ts";
import { collectionsWith } from "../../simulation/former_members.ts";
import { Membership } from "../membership/membership.ts";
import { positionOf } from "../ring/position.ts";
import type { Siblings } from "../versions/versions.ts";

const PRIMARIES = new ReplicaHarness("n1").replica.ring.primariesOfKey(KEY);
const [TARGET = "", OTHER = ""] = PRIMARIES;
const HOLDER = IDS.find((id) => !PRIMARIES.includes(id)) as string;
const siblings: Siblings = [
  { value: "eA==", contentType: "", dot: ["a", 1], clock: [], stampUs: 0 },
];
const QUIET = { antiEntropyIntervalMs: 0, reapIntervalMs: 0 };

/** Returns a stand-in that holds one hint for `TARGET`, and has just read the hinted record. */
function delivering(since = 1_000_000, tuned = {}) {
  const bench = new ReplicaHarness(HOLDER, { ...QUIET, ...tuned }, { hints: [[TARGET, 1]] });
  bench.step({ kind: "start" });
  const scan = bench.one("scan-hints");
  assert.deepEqual([scan.target, scan.after], [TARGET, null]);
  const place = { key: KEY, position: positionOf(KEY) };
  bench.step({ kind: "hints-scanned", id: scan.id, places: [place] });
  const record = { key: KEY, siblings, hintFor: [{ node: TARGET, since }] };
  const load = () => bench.step({ kind: "loaded", id: bench.one("load").id, record });
  load();
  return { bench, load };
}

const putsOf = (bench: ReplicaHarness) =>
  bench.take("call").filter(({ request }) => request.method === "replica.put");

Deno.test("handoff: a hint is delivered, and forgotten once its target has stored the record", () => {
  const { bench, load } = delivering();
  const [put, ...others] = putsOf(bench);
  assert.ok(put !== undefined && others.length === 0);
  assert.equal(put.to, TARGET);
  assert.deepEqual(put.request, { method: "replica.put", key: KEY, siblings, purpose: "handoff" });
  bench.step({ kind: "reply", id: put.id, reply: { status: "stored" } });
  const delivered = bench.take("emit").map(({ observation }) => observation)
    .filter(({ type }) => type === "hint-delivered");
  assert.deepEqual(delivered, [{ type: "hint-delivered", key: KEY, for: TARGET, to: TARGET }]);
  load();
  const { hints, id, record } = bench.one("store");
  assert.deepEqual(record, { key: KEY, siblings }, "the copy stays until every owner has it");
  assert.deepEqual(hints, { add: [], remove: [TARGET] });
  assert.deepEqual(bench.replica.stats().hints, { [TARGET]: 1 }, "until it is gone from the disk");
  bench.step({ kind: "stored", id });
  assert.deepEqual(bench.replica.stats().hints, {});
  assert.equal(bench.replica.stats().counters.hintsDelivered, 1);
});

Deno.test("handoff: a target that has enough for now gets the rest at the next look", () => {
  const { bench, load } = delivering(1_000_000, { gossipIntervalMs: 0 });
  const [put] = putsOf(bench);
  const error = { code: "overloaded", message: "", definite: true } as const;
  bench.step({ kind: "reply", id: put?.id ?? 0, reply: { status: "error", error } });
  assert.deepEqual([bench.take("load"), bench.take("scan-hints")], [[], []]);
  for (let ms = 0; ms < 1_000; ms += 100) bench.pass(100);
  const places = [{ key: KEY, position: positionOf(KEY) }];
  bench.step({ kind: "hints-scanned", id: bench.one("scan-hints").id, places });
  load();
  assert.equal(putsOf(bench)[0]?.to, TARGET);
});

Deno.test("handoff: a node takes a limited number of hints at once", () => {
  const bench = new ReplicaHarness(TARGET, { ...QUIET, handoffReceiveMax: 1 });
  const request = { method: "replica.put", key: KEY, siblings, purpose: "handoff" } as const;
  const deliver = (id: number, purpose: "handoff" | "replicate" = "handoff") =>
    bench.step({ kind: "peer", id, from: OTHER, request: { ...request, purpose } });
  deliver(1);
  deliver(2);
  const refused = bench.one("respond");
  assert.ok(refused.id === 2 && refused.reply.status === "error");
  assert.equal(refused.reply.error.code, "overloaded");
  assert.match(refused.reply.error.message, /receives 1 hints, as many as it may at once/);
  bench.loaded(null);
  bench.step({ kind: "stored", id: bench.one("store").id });
  assert.equal(bench.one("respond").id, 1);
  deliver(3);
  assert.deepEqual(bench.take("respond"), []);
  bench.loaded(null);
  bench.step({ kind: "storage-failed", id: bench.one("store").id, reason: "full" });
  assert.equal(bench.one("respond").id, 3);
  deliver(4);
  assert.deepEqual(bench.take("respond"), [], "a record that could not be stored makes room too");
  deliver(5, "replicate");
  assert.deepEqual(bench.take("respond"), [], "a write is no hint");
});

Deno.test("handoff: while its target is down a hint is looked at now and then, and once expired goes to another owner", () => {
  const tuned = { ...QUIET, hintTtlMs: 40_000 };
  const bench = new ReplicaHarness(HOLDER, tuned, { hints: [[TARGET, 1]] });
  const begin = bench.now = 1_000_000_000_000;
  bench.step({ kind: "start" });
  const record = { key: KEY, siblings, hintFor: [{ node: TARGET, since: begin }] };
  const scansMs: number[] = [];
  let sent: { readonly to: string; readonly atMs: number } | undefined;
  while (sent === undefined && bench.now < begin + 60_000_000) {
    const atMs = (bench.now - begin) / 1_000;
    for (const { id } of bench.take("scan-hints")) {
      // Scans of the hints fail for the first 15 s, until the target is believed down.
      if (atMs < 15_000) bench.step({ kind: "storage-failed", id, reason: "busy" });
      else {
        scansMs.push(atMs);
        const place = { key: KEY, position: positionOf(KEY) };
        bench.step({ kind: "hints-scanned", id, places: [place] });
      }
    }
    for (const { id } of bench.take("load")) bench.step({ kind: "loaded", id, record });
    const [put] = putsOf(bench);
    if (put !== undefined) sent = { to: put.to, atMs };
    for (const from of IDS.filter((id) => id !== HOLDER && id !== TARGET)) {
      bench.step({ kind: "peer", id: 900, from, request: { method: "gossip.states", states: [] } });
    }
    bench.take("respond");
    bench.pass(100);
  }
  assert.equal(sent?.to, OTHER);
  assert.ok(sent.atMs >= 40_000 && sent.atMs <= 52_000, `after ${sent.atMs} ms`);
  assert.ok(scansMs.length >= 2 && scansMs.length <= 4, `looked at ${scansMs}`);
  const gaps = scansMs.slice(1).map((at, i) => at - (scansMs[i] as number));
  assert.ok(gaps.every((gap) => gap === 10_000), `${gaps}`);
});

Deno.test("handoff: each delivery makes room for the next, page after page", () => {
  const tuned = { ...QUIET, handoffSendMax: 1, gossipIntervalMs: 0 };
  const { ring } = new ReplicaHarness(HOLDER).replica;
  const keys = Array.from({ length: 5_000 }, (_, i) => `key-${i}`).filter((key) => {
    const owners = ring.primariesOfKey(key);
    return owners.includes(TARGET) && !owners.includes(HOLDER);
  }).slice(0, 65);
  const places = keys.map((key) => ({ key, position: positionOf(key) }));
  const bench = new ReplicaHarness(HOLDER, tuned, { hints: [[TARGET, 65]] });
  bench.step({ kind: "start" });
  const sent: string[] = [];
  const pages: number[] = [];
  for (let step = 0; step < 500; step++) {
    for (const { id, after, limit } of bench.take("scan-hints")) {
      const from = places.findIndex(({ key }) => key === after?.key) + 1;
      const page = places.slice(from, from + limit);
      pages.push(page.length);
      bench.step({ kind: "hints-scanned", id, places: page });
    }
    for (const { id, key } of bench.take("load")) {
      const hintFor = [{ node: TARGET, since: bench.now }];
      const isOwed = keys.indexOf(key) % 3 > 0;
      bench.step({ kind: "loaded", id, record: { key, siblings, ...(isOwed && { hintFor }) } });
    }
    for (const { id } of [...bench.take("remove"), ...bench.take("store")]) {
      bench.step({ kind: "stored", id });
    }
    const [put, ...others] = putsOf(bench);
    assert.equal(others.length, 0, "one at a time");
    if (put?.request.method !== "replica.put") continue;
    sent.push(put.request.key);
    bench.step({ kind: "reply", id: put.id, reply: { status: "stored" } });
  }
  assert.deepEqual(
    sent,
    keys.filter((_, i) => i % 3 > 0),
    "those that the index alone has are not",
  );
  assert.deepEqual(pages, [64, 1]);
  // Hints that only the index had are counted until the next scan finds nothing.
  bench.pass(1_000);
  bench.step({ kind: "hints-scanned", id: bench.one("scan-hints").id, places: [] });
  assert.deepEqual(bench.replica.stats().hints, {});
});

Deno.test("handoff: a hint is kept for nobody when its holder owns the key and its target does not", () => {
  const bench = new ReplicaHarness(OTHER, QUIET, { hints: [[HOLDER, 1]] });
  bench.step({ kind: "start" });
  const place = { key: KEY, position: positionOf(KEY) };
  bench.step({ kind: "hints-scanned", id: bench.one("scan-hints").id, places: [place] });
  const record = { key: KEY, siblings, hintFor: [{ node: HOLDER, since: 1 }] };
  bench.step({ kind: "loaded", id: bench.one("load").id, record });
  assert.deepEqual(putsOf(bench), []);
  bench.step({ kind: "loaded", id: bench.one("load").id, record });
  const { record: stored, hints } = bench.one("store");
  assert.deepEqual([stored, hints], [{ key: KEY, siblings }, { add: [], remove: [HOLDER] }]);
});

Deno.test("handoff: while a page of hints is being read, no other one is", () => {
  const tuned = { ...QUIET, gossipIntervalMs: 0, handoffIntervalMs: 100 };
  const bench = new ReplicaHarness(HOLDER, tuned, { hints: [[TARGET, 1]] });
  bench.step({ kind: "start" });
  for (let ms = 0; ms < 500; ms += 100) bench.pass(100);
  assert.equal(bench.take("scan-hints").length, 1);
});

Deno.test("handoff: after a failed delivery the others wait for the next look", () => {
  const tuned = { ...QUIET, handoffSendMax: 1, gossipIntervalMs: 0 };
  const error = { code: "storage-failed", message: "", definite: true } as const;
  const failures = [
    { kind: "call-failed", undelivered: true, reason: "refused" },
    { kind: "reply", reply: { status: "error", error } },
  ] as const;
  for (const failure of failures) {
    const bench = new ReplicaHarness(HOLDER, tuned, { hints: [[TARGET, 2]] });
    bench.step({ kind: "start" });
    const place = { key: KEY, position: positionOf(KEY) };
    const { id, limit } = bench.one("scan-hints");
    bench.step({ kind: "hints-scanned", id, places: Array(limit).fill(place) });
    const record = { key: KEY, siblings, hintFor: [{ node: TARGET, since: bench.now }] };
    bench.step({ kind: "loaded", id: bench.one("load").id, record });
    const [put] = putsOf(bench);
    bench.step({ ...failure, id: put?.id ?? 0 });
    assert.deepEqual([bench.take("load"), bench.take("scan-hints")], [[], []]);
    for (let ms = 0; ms <= 1_000; ms += 100) bench.pass(100);
    assert.equal(bench.take("scan-hints").length, 1);
  }
});

Deno.test("handoff: a hint whose target does not own the key any more goes to an owner", () => {
  const former = IDS.find((id) => !PRIMARIES.includes(id) && id !== HOLDER) as string;
  const bench = new ReplicaHarness(HOLDER, QUIET, { hints: [[former, 1]] });
  bench.step({ kind: "start" });
  const place = { key: KEY, position: positionOf(KEY) };
  bench.step({ kind: "hints-scanned", id: bench.one("scan-hints").id, places: [place] });
  const record = { key: KEY, siblings, hintFor: [{ node: former, since: bench.now }] };
  bench.step({ kind: "loaded", id: bench.one("load").id, record });
  assert.deepEqual(putsOf(bench).map(({ to }) => to), [TARGET]);
});

Deno.test("handoff: when a target that is down is no member any more, nothing of it is remembered", () => {
  // The stand-in first remembers the hint that failed, and later the time of the next expiry check.
  for (const [remembered, ticks] of [["refused", 0], ["expiryLooks", 5]] as const) {
    const { bench } = delivering(1_000_000, { handoffIntervalMs: 100 });
    const [put] = putsOf(bench);
    bench.step({ kind: "call-failed", id: put?.id ?? 0, undelivered: true, reason: "refused" });
    for (let i = 0; i < ticks; i++) bench.pass(100);
    const places = () =>
      collectionsWith(bench.replica, TARGET).filter((where) => where.includes(remembered));
    assert.equal(places().length, 1);
    const membership = new Membership(bench.replica.initialConfig, HOLDER);
    const state = changeBy({ kind: "remove", node: TARGET }, membership);
    bench.step({ kind: "peer", id: 9, from: OTHER, request: { method: "membership", state } });
    assert.deepEqual(places(), []);
  }
});

Deno.test("handoff: a hint without a record goes, and leaves no empty record on the disk", () => {
  const bench = new ReplicaHarness(HOLDER, QUIET, { hints: [[TARGET, 1]] });
  bench.step({ kind: "start" });
  // After a change of the membership, the stand-in must assume that it may have owned the key.
  const node = IDS.find((id) => id !== HOLDER && !PRIMARIES.includes(id)) ?? "";
  const membership = new Membership(bench.replica.initialConfig, HOLDER);
  const state = changeBy({ kind: "leave", node }, membership);
  bench.step({ kind: "peer", id: 9, from: OTHER, request: { method: "membership", state } });
  const places = [{ key: KEY, position: positionOf(KEY) }];
  bench.step({ kind: "hints-scanned", id: bench.one("scan-hints").id, places });
  for (const _ of ["the delivery", "the change"]) {
    bench.step({ kind: "loaded", id: bench.one("load").id, record: null });
  }
  assert.deepEqual(bench.one("remove").hints, { add: [], remove: [TARGET] });
  assert.deepEqual(bench.take("store"), []);
});

Deno.test("handoff: a record that cannot be read does not keep back the others", () => {
  const tuned = { ...QUIET, handoffSendMax: 1, gossipIntervalMs: 0 };
  const bench = new ReplicaHarness(HOLDER, tuned, { hints: [[TARGET, 2]] });
  bench.step({ kind: "start" });
  const place = { key: KEY, position: positionOf(KEY) };
  bench.step({ kind: "hints-scanned", id: bench.one("scan-hints").id, places: [place, place] });
  bench.step({ kind: "storage-failed", id: bench.one("load").id, reason: "busy" });
  const record = { key: KEY, siblings, hintFor: [{ node: TARGET, since: bench.now }] };
  bench.step({ kind: "loaded", id: bench.one("load").id, record });
  assert.deepEqual(putsOf(bench).map(({ to }) => to), [TARGET]);
});

/** Advances the cluster's time, and discards the calls of the nodes that are down. */
function pass(cluster: ReplicaCluster, seconds: number): void {
  for (let tick = 0; tick < 10 * seconds; tick++) {
    cluster.pass(100);
    for (const id of cluster.down) cluster.at(id).take("call");
    cluster.carry();
  }
}

Deno.test("handoff: a hint that nobody can take does not keep back the others", () => {
  const former = IDS.find((id) => !PRIMARIES.includes(id) && id !== HOLDER) as string;
  const cluster = new ReplicaCluster({ ...QUIET, handoffSendMax: 1 });
  const { ring } = cluster.at(HOLDER).replica;
  const later = Array.from({ length: 1_000 }, (_, i) => `k${i}`).find((key) =>
    positionOf(key) > positionOf(KEY) && ring.primariesOfKey(key).includes(former) &&
    !ring.primariesOfKey(key).includes(HOLDER)
  ) as string;
  for (const key of [KEY, later]) {
    const hintFor = [{ node: former, since: START }];
    cluster.at(HOLDER).disk.set(key, { key, siblings, hintFor });
  }
  cluster.start();
  for (const owner of PRIMARIES) cluster.down.add(owner);
  cluster.restart(HOLDER, { hints: [[former, 2]] });
  pass(cluster, 10);
  assert.deepEqual(cluster.holders(KEY), [HOLDER]);
  assert.ok(cluster.holders(later).includes(former));
  cluster.down.clear();
  pass(cluster, 10);
  assert.deepEqual(cluster.holders(KEY), PRIMARIES.toSorted());
});

Deno.test("handoff: a hint that its target refuses does not keep back the others for ever", () => {
  const cluster = new ReplicaCluster({ ...QUIET, handoffSendMax: 1 });
  const { ring } = cluster.at(HOLDER).replica;
  const keys = Array.from({ length: 1_000 }, (_, i) => `k${i}`).filter((key) =>
    ring.primariesOfKey(key).includes(TARGET) && !ring.primariesOfKey(key).includes(HOLDER)
  ).slice(0, 5);
  for (const key of keys) {
    const hintFor = [{ node: TARGET, since: START }];
    cluster.at(HOLDER).disk.set(key, { key, siblings, hintFor });
  }
  const [first, ...others] = cluster.at(HOLDER).disk.places.map(({ key }) => key);
  const ownersOf = (key: string) => ring.primariesOfKey(key).toSorted();
  cluster.start();
  cluster.at(TARGET).damaged.add(first as string);
  cluster.restart(HOLDER, { hints: [[TARGET, keys.length]] });
  pass(cluster, 5);
  assert.deepEqual(others.map((key) => cluster.holders(key)), others.map(ownersOf));
  assert.deepEqual(cluster.holders(first as string), [HOLDER]);
  cluster.at(TARGET).damaged.clear();
  pass(cluster, 5);
  assert.deepEqual(cluster.holders(first as string), ownersOf(first as string));
});

Deno.test("handoff: when a target that is down owns the key no more, its hint goes at once", () => {
  const cluster = new ReplicaCluster(QUIET);
  const moved = afterLeave(cluster.at(OTHER).replica, OTHER, TARGET, true);
  const owners = moved.ring.primariesOfKey(KEY);
  const holder = IDS.find((id) => ![...PRIMARIES, ...owners].includes(id)) as string;
  const hintFor = [{ node: TARGET, since: START }];
  cluster.at(holder).disk.set(KEY, { key: KEY, siblings, hintFor });
  cluster.start();
  cluster.down.add(TARGET);
  cluster.restart(holder, { hints: [[TARGET, 1]] });
  const delivered = () => {
    pass(cluster, 5);
    return cluster.at(holder).take("emit").map(({ observation }) => observation)
      .filter(({ type }) => type === "hint-delivered");
  };
  assert.deepEqual(delivered(), []);
  cluster.ask(holder, OTHER, { method: "membership", state: moved.state() });
  assert.deepEqual(delivered(), [
    { type: "hint-delivered", key: KEY, for: TARGET, to: owners[0] },
  ]);
});

Deno.test("handoff: a hint that comes while the index is read is not forgotten", () => {
  const bench = new ReplicaHarness(HOLDER, QUIET, { hints: [[TARGET, 1]] });
  bench.step({ kind: "start" });
  const { id } = bench.one("scan-hints");
  const put = { method: "replica.put", key: KEY, siblings, purpose: "replicate" } as const;
  bench.asked(OTHER, { ...put, hintFor: TARGET });
  bench.loaded(null);
  bench.step({ kind: "stored", id: bench.one("store").id });
  bench.step({ kind: "hints-scanned", id, places: [] });
  assert.deepEqual(bench.replica.stats().hints, { [TARGET]: 2 });
  for (let ms = 0; ms < 1_000; ms += 100) bench.pass(100);
  bench.step({ kind: "hints-scanned", id: bench.one("scan-hints").id, places: [] });
  assert.deepEqual(bench.replica.stats().hints, {}, "nor is any counted that is not there");
});
