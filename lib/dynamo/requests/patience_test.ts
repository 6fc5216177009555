/** Tests how long a coordinator waits for silent replicas. Each stand-in gets the same time. */
import assert from "node:assert/strict";
import { IDS, KEY, ReplicaHarness } from "../../../tests/core/replica_harness.ts";
import type { ClientRequest } from "../types/client_messages.ts";
import type { NodeId } from "../types/ids.ts";

const PRIMARIES = new ReplicaHarness("n1").replica.ring.primariesOfKey(KEY);
const [FIRST = "", SECOND = "", THIRD = ""] = PRIMARIES;
const OTHERS = IDS.filter((id) => !PRIMARIES.includes(id));
const PUT: ClientRequest = {
  method: "put",
  key: KEY,
  value: "aGVsbG8=",
  contentType: "text/plain",
  context: null,
};
const CONFIG = { timeoutMs: 10_000, patienceMs: 500, antiEntropyIntervalMs: 0 };

/** Returns a started coordinator that has finished scanning its empty disk. */
function coordinator(): ReplicaHarness {
  const bench = new ReplicaHarness(FIRST, CONFIG);
  bench.step({ kind: "start" });
  for (let scans = bench.take("scan"); scans.length > 0; scans = bench.take("scan")) {
    for (const { id } of scans) bench.step({ kind: "scanned", id, records: [], next: null });
  }
  return bench;
}

interface Asked {
  readonly node: NodeId;
  /** When the node was asked, in ms since the first replica was asked. */
  readonly atMs: number;
}

/** Returns the nodes asked within 4 s, while only THIRD answers and all but SECOND gossip. */
function asked(bench: ReplicaHarness, method: "replica.put" | "replica.get"): Asked[] {
  const found: Asked[] = [];
  const begin = bench.now;
  for (let step = 0; step <= 400; step++) {
    for (const { id, to, request } of bench.take("call")) {
      if (request.method !== method) continue;
      found.push({ node: to, atMs: Math.round((bench.now - begin) / 1_000) });
      if (to !== THIRD) continue;
      const reply = method === "replica.put"
        ? { status: "stored" } as const
        : { status: "record", siblings: [] } as const;
      bench.step({ kind: "reply", id, reply });
    }
    bench.pass(10);
    for (const from of IDS.filter((id) => id !== FIRST && id !== SECOND)) {
      bench.step({ kind: "peer", id: 900, from, request: { method: "gossip.states", states: [] } });
    }
    bench.take("respond");
  }
  return found;
}

function standIns(found: readonly Asked[]): Asked[] {
  return found.filter(({ node }) => OTHERS.includes(node));
}

Deno.test("patience: a stand-in that is silent, too, is passed over after the same time", () => {
  const bench = coordinator();
  bench.step({ kind: "client", id: 1, request: { ...PUT, w: 3 } });
  bench.loaded(null);
  bench.step({ kind: "stored", id: bench.one("store").id });
  const times = standIns(asked(bench, "replica.put")).map(({ atMs }) => atMs);
  assert.deepEqual(times, [500, 1_000]);
});

Deno.test("patience: the coordinator's own slow commit changes nothing, and nobody stands in for it", () => {
  const bench = coordinator();
  bench.step({ kind: "client", id: 1, request: PUT });
  bench.loaded(null);
  const { id } = bench.one("store");
  const times = standIns(asked(bench, "replica.put")).map(({ atMs }) => atMs);
  assert.deepEqual(times, [500, 1_000]);
  bench.step({ kind: "stored", id });
  const reply = bench.response();
  assert.deepEqual(reply.status === "written" && reply.acks, [THIRD, FIRST]);
});

Deno.test("patience: a silent replica is passed over in time, though the coordinator's commit is slow", () => {
  const bench = coordinator();
  bench.step({ kind: "client", id: 1, request: PUT });
  // The coordinator must load the record first, so it asks its peers later than itself.
  bench.pass(15);
  bench.loaded(null);
  const [first] = standIns(asked(bench, "replica.put"));
  assert.ok((first?.atMs ?? Infinity) < 600, `the first stand-in is asked after ${first?.atMs} ms`);
});

Deno.test("patience: reads go on to further stand-ins, too", () => {
  const bench = coordinator();
  bench.step({ kind: "client", id: 1, request: { method: "get", key: KEY, r: 3 } });
  bench.loaded(null);
  const times = standIns(asked(bench, "replica.get")).map(({ atMs }) => atMs);
  assert.deepEqual(times, [500, 1_000]);
  const { silences } = bench.replica.stats().counters;
  assert.equal(silences, 3, "SECOND and both stand-ins");
});

Deno.test("patience: silence within a client's short timeout is no evidence against a node", () => {
  for (const [timeoutMs, expected] of [[1, true], [499, true], [500, false]] as const) {
    const bench = coordinator();
    for (let id = 1; id <= 4; id++) {
      bench.step({ kind: "client", id, request: { method: "get", key: KEY, timeoutMs } });
      for (let i = 0; i < 60; i++) bench.pass(10);
    }
    const isUp = bench.replica.stats().peers[SECOND]?.up;
    assert.equal(isUp, expected, `after four reads within ${timeoutMs} ms each`);
  }
});

Deno.test("patience: reads do not give up because other reads have met the same silence", () => {
  const bench = coordinator();
  const ids = [1, 2, 3, 4, 5, 6];
  for (const id of ids) {
    bench.step({ kind: "client", id, request: { method: "get", key: KEY, sloppy: false } });
    bench.loaded(null);
  }
  const calls = bench.take("call").filter(({ request }) => request.method === "replica.get");
  for (let i = 0; i < 70; i++) bench.pass(10);
  assert.equal(bench.replica.stats().peers[SECOND]?.up, false);
  for (const { id } of calls) {
    bench.step({ kind: "reply", id, reply: { status: "record", siblings: [] } });
  }
  assert.deepEqual(bench.take("respond").map(({ reply }) => reply.status), ids.map(() => "read"));
});

Deno.test("patience: nothing is sent before the coordinator has committed, however long that takes", () => {
  const bench = new ReplicaHarness(OTHERS[0] as string, CONFIG);
  bench.step({ kind: "start" });
  bench.take("load");
  bench.step({ kind: "client", id: 1, request: PUT });
  for (let forwards = bench.calls("forward"); forwards.length > 0;) {
    for (const { id } of forwards) {
      bench.step({ kind: "call-failed", id, undelivered: true, reason: "refused" });
    }
    forwards = bench.calls("forward");
  }
  bench.one("load");
  for (let ms = 0; ms < 3_000; ms += 100) {
    bench.pass(100);
    assert.deepEqual(bench.calls("replica.put"), []);
  }
});
