/** Tests which stand-ins a node asks, and how it delivers hints, when its peers are overloaded. */
import assert from "node:assert/strict";
import { IDS, KEY, PUT, ReplicaHarness } from "../../../tests/core/replica_harness.ts";
import type { NodeId } from "../types/ids.ts";

const PRIMARIES = new ReplicaHarness("n1").replica.ring.primariesOfKey(KEY);
const [SELF = "", SECOND = "", THIRD = ""] = PRIMARIES;
const OTHERS = IDS.filter((id) => !PRIMARIES.includes(id));
const PEERS = [SECOND, THIRD, ...OTHERS];
const CONFIG = { timeoutMs: 2_000, patienceMs: 500, antiEntropyIntervalMs: 0, gossipIntervalMs: 0 };

interface Peers {
  /** The ms after which each peer acknowledges a write. A peer that is not listed never does. */
  readonly acks: Readonly<Record<NodeId, number>>;
  /** The peers from which the node keeps receiving calls during the write. */
  readonly heard: readonly NodeId[];
}

/**
 * Runs a write to its timeout. Returns the times (ms) when stand-ins were asked, and its status.
 */
function write(
  bench: ReplicaHarness,
  w: number,
  { acks, heard }: Peers,
  timeoutMs = CONFIG.timeoutMs,
) {
  const standIns: number[] = [];
  const replies = new Map<number, number>();
  bench.effects = bench.effects.filter(({ kind }) => kind === "timer");
  bench.step({ kind: "client", id: 1, request: { ...PUT, w, timeoutMs } });
  bench.loaded(null);
  bench.step({ kind: "stored", id: bench.one("store").id });
  for (let ms = 0; ms <= CONFIG.timeoutMs; ms += 10) {
    for (const { id, to } of bench.calls("replica.put")) {
      if (OTHERS.includes(to)) standIns.push(ms);
      replies.set(id, ms + (acks[to] ?? Infinity));
    }
    for (const [id, at] of replies) {
      if (at === ms) bench.step({ kind: "reply", id, reply: { status: "stored" } });
    }
    for (const from of heard) bench.asked(from, { method: "gossip.states", states: [] });
    bench.pass(10);
  }
  return { standIns, status: bench.take("respond").find(({ id }) => id === 1)?.reply.status };
}

function calm(): ReplicaHarness {
  const bench = new ReplicaHarness(SELF, CONFIG);
  bench.step({ kind: "start" });
  return bench;
}

/** Returns a node whose peers have left two writes unanswered, although they kept calling it. */
function overloaded(): ReplicaHarness {
  const bench = calm();
  write(bench, 2, { acks: {}, heard: PEERS });
  write(bench, 2, { acks: {}, heard: PEERS });
  return bench;
}

/** Returns a node that still assumes an overload, but has forgotten its peers' delays. */
function cautious(): ReplicaHarness {
  const bench = overloaded();
  bench.pass(15_000);
  return bench;
}

const QUICK_STAND_INS = Object.fromEntries(OTHERS.map((id) => [id, 10]));
const ONE_SLOW: Peers = { acks: { ...QUICK_STAND_INS, [SECOND]: 10 }, heard: PEERS };

Deno.test("hedges: one late answer of each peer is jitter, and no overload", () => {
  const bench = calm();
  write(bench, 2, { acks: {}, heard: PEERS });
  assert.deepEqual(write(bench, 2, { ...ONE_SLOW, heard: [SECOND] }).standIns, [500]);
  assert.equal(bench.replica.stats().counters.hedgesSkipped, 0);
});

Deno.test("hedges: one slow replica always gets a stand-in", () => {
  const bench = calm();
  for (let i = 0; i < 10; i++) assert.deepEqual(write(bench, 2, ONE_SLOW).standIns, [500]);
  assert.equal(bench.replica.stats().counters.hedgesSkipped, 0);
});

Deno.test("hedges: under overload, a write that has W asks no stand-in, and that is counted", () => {
  const bench = cautious();
  const before = bench.replica.stats().counters.hedgesSkipped;
  assert.deepEqual(write(bench, 2, ONE_SLOW), { standIns: [], status: "written" });
  assert.ok(bench.replica.stats().counters.hedgesSkipped > before);
});

Deno.test("hedges: the caution ends a minute after the overload", () => {
  const bench = overloaded();
  bench.pass(60_000);
  assert.deepEqual(write(bench, 2, ONE_SLOW).standIns, [500]);
});

Deno.test("hedges: peers that are not heard from are no overload", () => {
  const bench = calm();
  write(bench, 2, { acks: {}, heard: [] });
  assert.deepEqual(write(bench, 2, ONE_SLOW).standIns, [500]);
});

Deno.test("hedges: a partition in the middle of an overload gets its stand-ins at once", () => {
  const acks = Object.fromEntries(OTHERS.map((id) => [id, 1_200]));
  const outcome = write(overloaded(), 3, { acks, heard: OTHERS });
  assert.deepEqual(outcome, { standIns: [500, 500], status: "written" });
});

Deno.test("hedges: a write that lacks W gets a stand-in for a replica that is heard from", () => {
  assert.deepEqual(write(cautious(), 3, ONE_SLOW), { standIns: [500], status: "written" });
});

Deno.test("hedges: no stand-in is asked that is too slow for the time left", () => {
  const bench = cautious();
  const acks = Object.fromEntries(OTHERS.map((id) => [id, 1_490]));
  write(bench, 3, { acks, heard: OTHERS });
  const late = { acks: { [SECOND]: 1_800, [THIRD]: 1_800 }, heard: PEERS };
  assert.deepEqual(write(bench, 3, late, 1_900), { standIns: [], status: "written" });
});

Deno.test("hedges: under overload, a dead replica's copy goes to a stand-in at the last look", () => {
  const outcome = write(cautious(), 2, { ...ONE_SLOW, heard: [SECOND, ...OTHERS] });
  assert.deepEqual(outcome, { standIns: [1_500], status: "written" });
});
