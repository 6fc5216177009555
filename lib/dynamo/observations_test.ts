/** Tests the observations and counters that a node reports while it serves requests. */
import assert from "node:assert/strict";
import { IDS, KEY, ReplicaHarness } from "../../tests/core/replica_harness.ts";
import type { Siblings } from "./versions/versions.ts";

const PRIMARIES = new ReplicaHarness("n1").replica.ring.primariesOfKey(KEY);
const [FIRST = "", SECOND = "", THIRD = ""] = PRIMARIES;
const OTHER = IDS.find((id) => !PRIMARIES.includes(id)) as string;
const put = { method: "put", key: KEY, value: "eA==", contentType: "", context: null } as const;

const siblings = (count: number): Siblings =>
  Array.from({ length: count }, (_, i) => (
    { value: "eA==", contentType: "", dot: ["a", i + 1], clock: [], stampUs: 0 }
  ));
const observed = (bench: ReplicaHarness) => bench.take("emit").map((each) => each.observation);

Deno.test("observations: a stand-in says for whom it keeps a record, and how many siblings there are", () => {
  const bench = new ReplicaHarness(OTHER, { siblingsWarn: 2 });
  const request = { method: "replica.put", key: KEY, purpose: "replicate" } as const;
  const hinted = { ...request, siblings: siblings(2), hintFor: SECOND };
  bench.step({ kind: "peer", id: 1, from: FIRST, request: hinted });
  bench.loaded(null);
  const { id, record, hints } = bench.one("store");
  assert.deepEqual(record.hintFor, [{ node: SECOND, since: bench.now }]);
  assert.deepEqual(hints, { add: [SECOND], remove: [] });
  bench.step({ kind: "stored", id });
  assert.deepEqual(bench.response(), { status: "stored" });
  assert.deepEqual(observed(bench), [
    { type: "siblings", key: KEY, count: 2 },
    { type: "hint-stored", key: KEY, for: SECOND },
  ]);
  const { counters, crowdedKeys, hints: held } = bench.replica.stats();
  assert.deepEqual([counters.hintsStored, crowdedKeys, held], [1, [KEY], { [SECOND]: 1 }]);
});

Deno.test("observations: a tombstone beside a value is no sibling, as for the clients", () => {
  const bench = new ReplicaHarness(SECOND);
  const request = { method: "replica.put", key: KEY, purpose: "replicate" } as const;
  const [value, other] = siblings(2);
  const deleted = { ...other, value: null } as Siblings[number];
  bench.step({
    kind: "peer",
    id: 1,
    from: FIRST,
    request: { ...request, siblings: [value as Siblings[number], deleted] },
  });
  bench.loaded(null);
  bench.step({ kind: "stored", id: bench.one("store").id });
  assert.deepEqual(observed(bench), []);
});

Deno.test("observations: a request is reported when no replica is waited for any more", () => {
  const bench = new ReplicaHarness(FIRST);
  bench.step({ kind: "client", id: 1, request: put });
  bench.loaded(null);
  bench.now += 100;
  bench.step({ kind: "stored", id: bench.one("store").id });
  const [second, third] = bench.take("call");
  bench.now += 200;
  bench.step({ kind: "reply", id: second?.id ?? 0, reply: { status: "stored" } });
  assert.equal(bench.response().status, "written");
  assert.deepEqual(observed(bench), []);
  bench.now += 400;
  bench.step({ kind: "call-failed", id: third?.id ?? 0, undelivered: true, reason: "refused" });
  const seen = observed(bench);
  assert.deepEqual(seen.find(({ type }) => type === "request"), {
    type: "request",
    method: "put",
    key: KEY,
    outcome: "ok",
    tookUs: 300,
    needed: 2,
    replicas: [
      { node: FIRST, primary: true, outcome: "answered", sentUs: 0, answeredUs: 100 },
      { node: SECOND, primary: true, outcome: "answered", sentUs: 0, answeredUs: 300 },
      {
        node: THIRD,
        primary: true,
        outcome: "failed",
        sentUs: 0,
        answeredUs: 700,
        reason: "refused",
      },
    ],
  });
  assert.deepEqual(seen.find(({ type }) => type === "call-failed"), {
    type: "call-failed",
    to: THIRD,
    method: "put",
    reason: "refused",
  });
  const { requestsServed, requestsFailed, callsFailed } = bench.replica.stats().counters;
  assert.deepEqual([requestsServed, requestsFailed, callsFailed], [1, 0, 1]);
  assert.equal(bench.replica.stats().requestsInFlight, 0);
});

Deno.test("observations: a read of an absent key, and a node that is suspected", () => {
  const bench = new ReplicaHarness(FIRST);
  bench.step({ kind: "client", id: 1, request: { method: "get", key: KEY } });
  bench.loaded(null);
  const [second, third] = bench.take("call");
  bench.step({ kind: "call-failed", id: second?.id ?? 0, undelivered: true, reason: "refused" });
  bench.step({
    kind: "reply",
    id: third?.id ?? 0,
    reply: { status: "record", siblings: [] },
  });
  const reply = bench.response();
  assert.ok(reply.status === "read" && reply.context === null);
  for (const { id } of bench.take("call")) {
    bench.step({ kind: "reply", id, reply: { status: "record", siblings: [] } });
  }
  const request = observed(bench).find(({ type }) => type === "request");
  assert.ok(request?.type === "request" && request.outcome === "absent" && request.needed === 2);
});

Deno.test("observations: a request without an answer is over at its timeout", () => {
  const bench = new ReplicaHarness(FIRST, { timeoutMs: 100, patienceMs: 25, gossipIntervalMs: 0 });
  bench.step({ kind: "client", id: 1, request: { method: "get", key: KEY } });
  bench.loaded(null);
  for (let ms = 0; ms < 120; ms += 5) bench.pass(5);
  assert.equal(bench.response().status, "error");
  const requests = observed(bench).flatMap((each) => each.type === "request" ? [each] : []);
  const [request, ...others] = requests;
  assert.deepEqual([request?.outcome, others.length], ["quorum-not-met", 0]);
  assert.ok((request?.tookUs ?? 0) >= 100_000);
  const { conversations, calls } = bench.replica.stats();
  assert.deepEqual([conversations, calls], [0, 0]);
});

Deno.test("observations: a delete that reads first is one request", () => {
  const bench = new ReplicaHarness(FIRST, { r: 1, w: 1 });
  bench.step({ kind: "client", id: 1, request: { method: "delete", key: KEY, context: null } });
  bench.loaded(siblings(1));
  bench.loaded(siblings(1));
  bench.step({ kind: "stored", id: bench.one("store").id });
  for (const { id, request } of bench.take("call")) {
    const reply = request.method === "replica.get"
      ? { status: "record", siblings: siblings(1) } as const
      : { status: "stored" } as const;
    bench.step({ kind: "reply", id, reply });
  }
  const requests = observed(bench).flatMap((each) => each.type === "request" ? [each.method] : []);
  assert.deepEqual(requests, ["delete"]);
});

Deno.test("observations: a coordinator that keeps the record for an owner says so", () => {
  const bench = new ReplicaHarness(OTHER);
  bench.step({ kind: "client", id: 1, request: put });
  for (let [call] = bench.calls("forward"); call; [call] = bench.calls("forward")) {
    bench.step({ kind: "call-failed", id: call.id, undelivered: true, reason: "refused" });
  }
  bench.loaded(null);
  bench.step({ kind: "stored", id: bench.one("store").id });
  const hints = observed(bench).filter(({ type }) => type === "hint-stored");
  assert.deepEqual(hints, [{ type: "hint-stored", key: KEY, for: FIRST }]);
});
