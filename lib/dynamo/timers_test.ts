/** Tests that a replica asks its host for one timer, at its next deadline. */
import assert from "node:assert/strict";
import { KEY, PUT, ReplicaHarness } from "../../tests/core/replica_harness.ts";

const [SELF = ""] = new ReplicaHarness("n1").replica.ring.primariesOfKey(KEY);

Deno.test("timers: only the last one that was set counts", () => {
  const bench = new ReplicaHarness(SELF, { gossipIntervalMs: 0, antiEntropyIntervalMs: 0 });
  bench.step({ kind: "client", id: 1, request: { ...PUT, timeoutMs: 1_000 } });
  bench.step({ kind: "client", id: 2, request: { ...PUT, timeoutMs: 100 } });
  const [first, second, ...others] = bench.take("timer");
  assert.ok(first !== undefined && second !== undefined && others.length === 0);
  assert.ok(second.at < first.at);
  bench.now += 5_000_000;
  bench.step({ kind: "timer", id: first.id });
  assert.deepEqual(bench.take("respond"), []);
  bench.step({ kind: "timer", id: second.id });
  assert.notEqual(bench.take("respond").length + bench.take("timer").length, 0);
});

Deno.test("timers: after the clock was set forward, steady load does not put them off again and again", () => {
  const bench = new ReplicaHarness(SELF, { gossipIntervalMs: 0, antiEntropyIntervalMs: 0 });
  bench.step({ kind: "client", id: 1, request: { ...PUT, timeoutMs: 1_000 } });
  bench.take("timer");
  bench.now += 5_000_000;
  for (let event = 0; event < 10; event++) {
    bench.now += 1_000;
    bench.step({ kind: "stored", id: 99 });
  }
  assert.equal(bench.take("timer").length, 1);
});
