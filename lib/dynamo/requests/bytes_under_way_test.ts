/** Tests that a node limits the bytes, not only the number, of its open requests and repairs. */
import assert from "node:assert/strict";
import { KEY, ReplicaHarness } from "../../../tests/core/replica_harness.ts";
import type { Version } from "../versions/versions.ts";

const { ring } = new ReplicaHarness("n1").replica;
const [FIRST = "", SECOND = ""] = ring.primariesOfKey(KEY);
const BYTES = 300;
const put = {
  method: "put",
  key: KEY,
  value: "A".repeat(BYTES / 3 * 4),
  contentType: "",
  context: null,
} as const;

Deno.test("bytes under way: further requests are refused for certain, and taken when there is room", () => {
  const bench = new ReplicaHarness(FIRST, { requestBytesMax: 2 * BYTES });
  bench.step({ kind: "client", id: 1, request: put });
  bench.loaded(null);
  bench.step({ kind: "stored", id: bench.one("store").id });
  const calls = bench.take("call");
  assert.equal(calls.length, 2, "the value is on its way twice");

  bench.step({ kind: "client", id: 2, request: { method: "get", key: KEY } });
  const [refused] = bench.take("respond");
  assert.ok(refused?.reply.status === "error" && refused.reply.error.code === "overloaded");
  assert.match(refused.reply.error.message, /600 bytes of values under way, and 600 are allowed/);
  assert.equal(refused.reply.error.definite, true);

  const forward = { method: "forward", request: put, ringVersion: "" } as const;
  const forwarded = { ...forward, requestId: `${SECOND}.d/1/1` };
  bench.step({ kind: "peer", id: 3, from: SECOND, request: forwarded });
  const read = { ...forwarded, request: { method: "get", key: KEY } } as const;
  bench.step({ kind: "peer", id: 6, from: SECOND, request: read });
  const full = bench.take("respond");
  assert.deepEqual(
    full.map(({ reply }) => reply.status === "error" && reply.error.code),
    ["overloaded", "overloaded"],
  );

  assert.equal(bench.replica.stats().counters.overloaded, 3);
  for (const { id } of calls) bench.step({ kind: "reply", id, reply: { status: "stored" } });
  bench.take("respond");
  bench.step({ kind: "peer", id: 4, from: SECOND, request: forwarded });
  const [copy] = bench.take("respond");
  assert.ok(copy !== undefined, "a copy of what was refused is refused too");
  assert.deepEqual(bench.take("load"), []);
  bench.step({ kind: "client", id: 5, request: put });
  assert.equal(bench.take("load").length, 1);
});

Deno.test("bytes under way: answers count until no replica is waited for any more", () => {
  const bench = new ReplicaHarness(FIRST, { requestBytesMax: BYTES });
  const version: Version = { ...put, dot: ["a", 1], clock: [], stampUs: 0 };
  const get = { method: "get", key: KEY } as const;
  bench.step({ kind: "client", id: 1, request: get });
  const [second, third] = bench.take("call").map(({ id }) => id);
  bench.loaded([version]);
  const reply = { status: "record", siblings: [version] } as const;
  bench.step({ kind: "reply", id: second ?? 0, reply });
  assert.equal(bench.response().status, "read");
  bench.step({ kind: "client", id: 2, request: get });
  assert.equal(bench.response().status, "error");
  bench.step({ kind: "reply", id: third ?? 0, reply });
  bench.step({ kind: "client", id: 3, request: get });
  assert.deepEqual(bench.take("respond"), []);
});

Deno.test("bytes under way: requests of other nodes' clients do not count as this node's own", () => {
  for (const request of [put, { method: "get", key: KEY }] as const) {
    const bench = new ReplicaHarness(FIRST, { requestsMax: 1 });
    bench.step({ kind: "client", id: 1, request: put });
    bench.take("load");
    const forward = { method: "forward", requestId: `${SECOND}.d/1/1`, ringVersion: "" } as const;
    assert.equal(bench.asked(SECOND, { ...forward, request }), undefined, request.method);
    bench.step({ kind: "client", id: 2, request: put });
    assert.equal(bench.response().status, "error");
  }
});
