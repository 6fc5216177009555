/** Tests the limits on the number and size of siblings, for clients' writes and peers' copies. */
import assert from "node:assert/strict";
import { KEY, ReplicaHarness } from "../../../tests/core/replica_harness.ts";
import type { CausalContext, Siblings, Version } from "../versions/versions.ts";

const [FIRST = "", SECOND = ""] = new ReplicaHarness("n1").replica.ring.primariesOfKey(KEY);
const put = { method: "put", key: KEY, value: "eA==", contentType: "", context: null } as const;

function version(actor: string, counter: number, value = "eA=="): Version {
  return { value, contentType: "", dot: [actor, counter], clock: [], stampUs: 0 };
}

Deno.test("put: at the limit of siblings it is refused with the context to reconcile them", () => {
  const bench = new ReplicaHarness(FIRST, { siblingsMax: 2 });
  bench.step({ kind: "client", id: 1, request: put });
  bench.loaded([version("a", 1), version("b", 1)]);
  const reply = bench.response();
  assert.ok(reply.status === "error" && reply.error.code === "too-many-siblings");
  assert.ok(reply.error.definite);
  assert.deepEqual(reply.error.context?.clock, [["a", 1], ["b", 1]]);
  assert.deepEqual(bench.take("store"), []);
});

Deno.test("put: siblings have a limit in bytes, for a write that adds some, and not for a merge", () => {
  const full: Siblings = [version("a", 1, "AAAA"), version("a", 2, "AAAA")];
  const answerTo = (value: string, context: CausalContext | null) => {
    const bench = new ReplicaHarness(FIRST, { siblingBytesMax: 6 });
    bench.step({ kind: "client", id: 1, request: { ...put, value, context } });
    bench.loaded(full);
    return { stores: bench.take("store"), responses: bench.take("respond") };
  };
  const refused = answerTo("AA==", null);
  const reply = refused.responses[0]?.reply;
  assert.ok(reply?.status === "error" && reply.error.code === "too-many-siblings");
  assert.match(
    reply.error.message,
    /may have 6 bytes, and this would make 7\. Read the key, merge/,
  );
  assert.equal(reply.error.definite, true);
  assert.deepEqual(refused.stores, []);

  const first = { clock: [["a", 1]] as const, stampUs: 0 };
  assert.equal(answerTo("AAAA", first).stores.length, 1, "it replaces as much as it adds");
  assert.equal(answerTo("AAAAAAAA", first).stores.length, 0, "it replaces less");
  const all = { clock: [["a", 2]] as const, stampUs: 0 };
  assert.equal(answerTo("AAAAAAAAAAAA", all).stores.length, 1, "a single value has its own limit");

  const replica = new ReplicaHarness(SECOND, { siblingBytesMax: 6 });
  const siblings = [...full, version("b", 1)];
  replica.step({
    kind: "peer",
    id: 9,
    from: FIRST,
    request: { method: "replica.put", key: KEY, siblings, purpose: "repair" },
  });
  replica.loaded(full);
  assert.equal(replica.one("store").record.siblings.length, 3, "what others acknowledged is kept");
});
