/** Tests that repairs, hints and transfers yield the disk and memory to clients (section 6.5). */
import assert from "node:assert/strict";
import { ReplicaCluster } from "../../tests/core/replica_cluster.ts";
import { afterLeave, IDS, KEY, ReplicaHarness, START } from "../../tests/core/replica_harness.ts";
import { positionOf } from "./ring/position.ts";
import type { Siblings } from "./versions/versions.ts";

const QUIET = {
  gossipIntervalMs: 0,
  reapIntervalMs: 0,
  antiEntropyIntervalMs: 0,
  hintedHandoff: false,
};
const { ring: RING } = new ReplicaHarness("n1").replica;
const PRIMARIES = RING.primariesOfKey(KEY);
const [FIRST = ""] = PRIMARIES;
const OUTSIDER = IDS.find((id) => !PRIMARIES.includes(id)) as string;
const SIBLINGS: Siblings = [
  { value: "eA==", contentType: "", dot: ["a", 1], clock: [], stampUs: 0 },
];

/**
 * Counts the comparisons and the scans that a node begins in 12 seconds. Each ends at once: the
 * peer's roots are equal, and the disk has no records.
 */
function workIn12Seconds(config: object, isBusy: boolean): [comparisons: number, scans: number] {
  const harness = new ReplicaHarness(FIRST, { ...QUIET, ...config });
  const finishScans = () =>
    harness.take("scan").map(({ id }) =>
      harness.step({ kind: "scanned", id, records: [], next: null })
    ).length;
  harness.step({ kind: "start" });
  finishScans();
  if (isBusy) harness.keepDiskBusy();
  let [comparisons, scans] = [0, 0];
  for (let second = 0; second < 12; second++) {
    harness.pass(1_000);
    for (const { id } of harness.calls("tree.roots")) {
      harness.step({ kind: "reply", id, reply: { status: "roots", differing: [], unknown: [] } });
      comparisons++;
    }
    scans += finishScans();
  }
  return [comparisons, scans];
}

Deno.test("background: while clients need the disk, comparisons and the scrub take one turn in four", () => {
  const config = { antiEntropyIntervalMs: 1_000, scrubIntervalMs: 1_000 };
  assert.deepEqual(workIn12Seconds(config, false), [12, 12]);
  assert.deepEqual(workIn12Seconds(config, true), [3, 3]);
});

Deno.test("background: slow commits keep the disk busy as slow reads do", () => {
  for (const tookMs of [1, 1_000]) {
    const harness = new ReplicaHarness(FIRST, { ...QUIET, reapIntervalMs: 3_000 });
    harness.step({ kind: "start" });
    const keys = Array.from({ length: 200 }, (_, i) => `k${i}`)
      .filter((key) => RING.primariesOfKey(key).includes(FIRST));
    for (const key of keys) {
      const put = { method: "replica.put", key, siblings: SIBLINGS, purpose: "repair" } as const;
      harness.asked(PRIMARIES[1] as string, put);
    }
    for (const { id } of harness.take("load")) harness.step({ kind: "loaded", id, record: null });
    const stores = harness.take("store");
    harness.now += tookMs * 1_000;
    for (const { id } of stores) harness.step({ kind: "stored", id });
    harness.now = START + 2_000_000;
    harness.pass(1_000);
    assert.equal(harness.take("scan").length > 0, tookMs === 1);
  }
});

Deno.test("background: while clients need the disk, the search for tombstones takes one turn in four", () => {
  assert.deepEqual(workIn12Seconds({ reapIntervalMs: 1_000 }, false), [0, 12]);
  assert.deepEqual(workIn12Seconds({ reapIntervalMs: 1_000 }, true), [0, 3]);
});

Deno.test("background: while clients need the disk, a node takes over one range at a time", () => {
  for (const isBusy of [false, true]) {
    const harness = new ReplicaHarness("n1", { ...QUIET, transfersMax: 3 });
    harness.step({ kind: "start" });
    const state = afterLeave(harness.replica, "n1", "n2", false).state();
    harness.asked("n2", { method: "membership", state });
    harness.saved();
    if (isBusy) harness.keepDiskBusy();
    harness.take("scan");
    for (let ms = 0; ms < 500; ms += 50) harness.pass(50);
    const begun = harness.take("scan").filter(({ from }) => from !== undefined);
    assert.equal(begun.length, isBusy ? 1 : 3);
  }
});

Deno.test("background: while memory is short, hints are delivered one after the other", () => {
  const keys = Array.from({ length: 1_000 }, (_, i) => `k${i}`)
    .filter((key) => RING.primariesOfKey(key)[0] === FIRST);
  const places = keys.slice(0, 3).map((key) => ({ key, position: positionOf(key) }));
  for (const isShort of [false, true]) {
    const harness = new ReplicaHarness(
      OUTSIDER,
      { ...QUIET, hintedHandoff: true },
      { hints: [[FIRST, 3]] },
    );
    harness.step({ kind: "start" });
    if (isShort) harness.fillMemory();
    harness.step({ kind: "hints-scanned", id: harness.one("scan-hints").id, places });
    assert.equal(harness.take("load").length, isShort ? 1 : 3);
  }
});

Deno.test("background: while memory is short, records of a range are fetched one after the other", () => {
  const keys = Array.from({ length: 60 }, (_, i) => `k${i}`);
  const most = (isShort: boolean) => {
    const cluster = new ReplicaCluster({ ...QUIET, partitions: 8, transfersMax: 1 });
    const { ring } = cluster.at("n1").replica;
    for (const key of keys) {
      for (const owner of ring.primariesOfKey(key)) {
        cluster.at(owner).disk.set(key, { key, siblings: SIBLINGS });
      }
    }
    cluster.start();
    const state = afterLeave(cluster.at("n1").replica, "n1", "n3", false).state();
    for (const id of IDS) cluster.ask(id, "n5", { method: "membership", state });
    const receiver = cluster.at("n1").replica.ring.steps[0]?.receiver as string;
    if (isShort) cluster.at(receiver).fillMemory();
    let most = 0;
    for (let tick = 0; tick < 40; tick++) {
      cluster.pass(50);
      const calls = cluster.at(receiver).take("call");
      const fetched = calls.filter(({ request }) =>
        request.method === "replica.get" && request.purpose === "repair"
      );
      most = Math.max(most, fetched.length);
      for (const call of calls) cluster.deliver(receiver, call);
    }
    return most;
  };
  assert.ok(most(false) > 1);
  assert.equal(most(true), 1);
});
