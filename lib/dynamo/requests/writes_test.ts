/** Tests what the coordinator of a write stores, sends and answers. */
import assert from "node:assert/strict";
import { KEY, ReplicaHarness } from "../../../tests/core/replica_harness.ts";
import type { ClusterConfig } from "../types/config.ts";
import type { PeerReply } from "../types/peer_messages.ts";

const [FIRST = "", SECOND = "", THIRD = ""] = new ReplicaHarness("n1").replica.ring
  .primariesOfKey(KEY);
const PUT = {
  method: "put",
  key: KEY,
  value: "eA==",
  contentType: "text/x",
  context: null,
} as const;
const STORED = { status: "stored" } as const;

const error = (message: string): PeerReply => ({
  status: "error",
  error: { code: "storage-failed", message, definite: true },
});

/** Starts a strict write and commits it at the coordinator. The other two owners owe answers. */
function spreading(w: number, config: Partial<ClusterConfig> = {}) {
  const bench = new ReplicaHarness(FIRST, { gossipIntervalMs: 0, sloppy: false, ...config });
  bench.step({ kind: "client", id: 1, request: { ...PUT, w } });
  bench.loaded(null);
  bench.step({ kind: "stored", id: bench.one("store").id });
  const [second, third] = bench.calls("replica.put");
  const answer = (call: typeof second, reply: PeerReply) =>
    bench.step({ kind: "reply", id: call?.id ?? 0, reply });
  return { bench, second, third, answer };
}

/** Returns the outcome that the node reported for the request. */
function outcome(bench: ReplicaHarness): string | undefined {
  return bench.take("emit").map(({ observation }) => observation)
    .flatMap((each) => each.type === "request" ? [each.outcome] : []).at(-1);
}

Deno.test("writes: a value keeps its content type, and a tombstone has the general one", () => {
  const context = { clock: [], stampUs: 0 };
  const requests = [PUT, { method: "delete", key: KEY, context }] as const;
  const stored = requests.map((request) => {
    const bench = new ReplicaHarness(FIRST);
    bench.step({ kind: "client", id: 1, request });
    bench.loaded(null);
    const [version] = bench.one("store").record.siblings;
    return [version?.value, version?.contentType];
  });
  assert.deepEqual(stored, [["eA==", "text/x"], [null, "application/octet-stream"]]);
});

Deno.test("writes: only where another replica commits may the coordinator answer from memory", () => {
  const spreadEarly = [1, 2].map((n) => {
    const config = { n, r: 1, w: 1, durability: "buffered" } as const;
    const [owner = ""] = new ReplicaHarness("n1", config).replica.ring.primariesOfKey(KEY);
    const bench = new ReplicaHarness(owner, config);
    bench.step({ kind: "client", id: 1, request: PUT });
    bench.loaded(null);
    const calls = bench.calls("replica.put").length;
    return [calls, bench.take("respond").length];
  });
  assert.deepEqual(spreadEarly, [[0, 0], [1, 1]]);
});

Deno.test("writes: the first answer is the only one, whatever replicas answer later", () => {
  const { bench, second, third, answer } = spreading(3);
  answer(second, error("no disk"));
  const reply = bench.response();
  assert.ok(reply.status === "error" && !reply.error.definite);
  answer(third, STORED);
  assert.deepEqual(bench.take("respond"), []);
  assert.equal(outcome(bench), "quorum-not-met");
});

Deno.test("writes: one that was acknowledged is no failure when a replica never answers", () => {
  const { bench, second, answer } = spreading(2, { timeoutMs: 1_000 });
  answer(second, STORED);
  assert.equal(bench.response().status, "written");
  for (let ms = 0; ms <= 1_000; ms += 100) bench.pass(100);
  assert.deepEqual(bench.take("respond"), []);
  assert.equal(outcome(bench), "ok");
});

Deno.test("writes: the answer says why replicas failed, in their own words", () => {
  const { bench, second, third, answer } = spreading(1);
  bench.take("respond");
  answer(second, error("no disk"));
  answer(third, { status: "record", siblings: [] });
  const [request] = bench.take("emit").map(({ observation }) => observation)
    .filter(({ type }) => type === "request");
  assert.deepEqual(
    request?.type === "request" && request.replicas.map(({ node, reason }) => [node, reason]),
    [[FIRST, undefined], [SECOND, "no disk"], [THIRD, "unexpected answer 'record'"]],
  );
});

Deno.test("writes: a failure counts the coordinator's own commit, however early the others refuse", () => {
  const bench = new ReplicaHarness(FIRST);
  bench.step({ kind: "client", id: 1, request: PUT });
  bench.loaded(null);
  for (const { id } of bench.take("call")) {
    bench.step({ kind: "call-failed", id, undelivered: true, reason: "refused" });
  }
  assert.deepEqual(bench.take("respond"), []);
  bench.step({ kind: "stored", id: bench.one("store").id });
  const failed = bench.response();
  assert.equal(failed.status === "error" && failed.error.got, 1);
});
