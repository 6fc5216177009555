/** Tests when a node gossips and with whom, over many rounds. */
import assert from "node:assert/strict";
import { afterLeave, IDS, ReplicaHarness } from "../../../tests/core/replica_harness.ts";
import { decodeNumbers, encodeNumbers } from "../util/vlq.ts";
import { countsOf, textOf } from "./counts.ts";
import { lineOf, type StateLine } from "./gossip_core.ts";

const ROUNDS = 400;
const LIFE = { dataId: "d1", incarnation: 4, bootNumber: 0, writes: 0 };

/** Answers a gossip round as a peer with another fingerprint, which sends the states `newer`. */
function answer(bench: ReplicaHarness, { id, to }: { id: number; to: string }, newer: StateLine[]) {
  bench.step({ kind: "reply", id, reply: { status: "counts", ahead: null } });
  const digest = bench.calls("gossip").find((call) => call.to === to);
  assert.ok(digest !== undefined);
  const reply = { status: "gossip", newer, wanted: [] } as const;
  bench.step({ kind: "reply", id: digest.id, reply });
}

interface Round {
  readonly atMs: number;
  readonly to: readonly string[];
}

/** Runs gossip in which only the peers in `alive` answer. Returns each tick's time and peers. */
function roundsOf(self: string, alive: readonly string[]): Round[] {
  const bench = new ReplicaHarness(self, { antiEntropyIntervalMs: 0, reapIntervalMs: 0 });
  bench.step({ kind: "start" });
  const rounds: Round[] = [];
  for (let step = 0; rounds.length < ROUNDS; step++) {
    const calls = bench.take("call").filter(({ request }) => request.method === "gossip.counts");
    if (calls.length > 0) rounds.push({ atMs: bench.now / 1_000, to: calls.map(({ to }) => to) });
    const newer = alive.filter((id) => id !== self).map((id) =>
      lineOf(
        {
          id,
          dataId: "d1",
          incarnation: 4,
          bootNumber: 0,
          writes: 0,
          heartbeat: step,
          intervalMs: 1,
        },
      )
    );
    for (const call of calls) if (alive.includes(call.to)) answer(bench, call, newer);
    bench.pass(10);
  }
  const exchanges = rounds.reduce((sum, { to }) => sum + to.length, 0);
  assert.equal(bench.replica.stats().counters.gossipRounds, exchanges);
  return rounds.slice(20);
}

Deno.test("gossiping: one round an interval, not in step with others", () => {
  const rounds = roundsOf("n5", IDS);
  const gaps = rounds.slice(1).map(({ atMs }, i) => atMs - (rounds[i] as Round).atMs);
  const [shortest, longest] = [Math.min(...gaps), Math.max(...gaps)];
  assert.ok(shortest >= 900 && shortest < 920, `${shortest} ms`);
  assert.ok(longest > 980 && longest <= 1_010, `${longest} ms`);
});

Deno.test("gossiping: with one live peer, now and then with a seed, and with one that is down", () => {
  const calm = roundsOf("n5", IDS);
  const told = (rounds: readonly Round[], id: string) =>
    rounds.filter(({ to }) => to.includes(id)).length / rounds.length;
  for (const id of ["n1", "n2", "n3", "n4"]) {
    assert.ok(told(calm, id) > 0.15 && told(calm, id) < 0.4, `${id}: ${told(calm, id)}`);
  }
  const extra = calm.filter(({ to }) => to.length === 2);
  assert.ok(extra.length > 0.04 * calm.length && extra.length < 0.12 * calm.length);
  assert.ok(extra.every(({ to }) => /n[123]/.test(to[1] ?? "")), "the first three are the seeds");

  const damaged = roundsOf("n5", ["n1", "n2", "n3"]);
  assert.equal(told(damaged, "n4"), 1, "it may be back");
});

Deno.test("gossiping: when all others seem to be down, a seed is asked in every round", () => {
  for (const { to } of roundsOf("n5", [])) assert.ok(to.some((id) => /n[123]/.test(id)), `${to}`);
});

Deno.test("gossiping: a life is remembered once its node is sure of its disk", () => {
  const bench = new ReplicaHarness("n1");
  const life = { dataId: "d1", incarnation: 4, bootNumber: 9, writes: 3 };
  const tell = (heartbeat: number, status?: "unconfirmed") => {
    const state = { id: "n2", ...life, heartbeat, intervalMs: 1_000 };
    const line = lineOf(status === undefined ? state : { ...state, status });
    const request = { method: "gossip.states", states: [line] } as const;
    bench.step({ kind: "peer", id: heartbeat, from: "n2", request });
    return bench.replica.remembers("n2");
  };
  assert.equal(tell(1, "unconfirmed"), null);
  assert.deepEqual(tell(2), life);
});

Deno.test("gossiping: where the interval adapts, it is long in calm and short after a member's change", () => {
  const tuned = { adaptiveGossip: true, antiEntropyIntervalMs: 0, reapIntervalMs: 0 };
  const bench = new ReplicaHarness("n1", tuned);
  bench.step({ kind: "start" });
  const roundsMs: number[] = [];
  let { incarnation } = LIFE;
  const passTo = (endMs: number) => {
    for (; bench.now < endMs * 1_000; bench.pass(20)) {
      const calls = bench.take("call").filter(({ request }) => request.method === "gossip.counts");
      if (calls.length > 0) roundsMs.push(bench.now / 1_000);
      const newer = IDS.slice(1).map((id) =>
        lineOf({ id, ...LIFE, incarnation, heartbeat: roundsMs.length, intervalMs: 4_000 })
      );
      for (const call of calls) answer(bench, call, newer);
      for (const { id } of bench.take("save")) bench.step({ kind: "stored", id });
    }
  };
  const lastGap = () => (roundsMs.at(-1) ?? 0) - (roundsMs.at(-2) ?? 0);
  passTo(60_000);
  assert.ok(lastGap() >= 3_600, `${lastGap()} ms`);
  const state = afterLeave(bench.replica, "n1", "n5", false).state();
  bench.step({ kind: "peer", id: 1, from: "n2", request: { method: "membership", state } });
  const passRounds = (count: number) => {
    const before = roundsMs.length;
    while (roundsMs.length < before + count) passTo(bench.now / 1_000 + 20);
  };
  passRounds(2);
  assert.ok(lastGap() <= 400, `${lastGap()} ms`);
  passRounds(20);
  assert.ok(lastGap() >= 3_600, `${lastGap()} ms`);
  incarnation++;
  passRounds(3);
  assert.ok(lastGap() <= 500, `${lastGap()} ms after peers have started again`);
});

Deno.test("gossiping: after a change in a long interval, peers are not suspected before it ends", () => {
  const tuned = { adaptiveGossip: true, antiEntropyIntervalMs: 0, reapIntervalMs: 0 };
  const bench = new ReplicaHarness("n1", tuned);
  bench.step({ kind: "start" });
  const statesOf = (incarnation: number, heartbeat: number, intervalMs: number) =>
    IDS.slice(1).map((id) => lineOf({ id, ...LIFE, incarnation, heartbeat, intervalMs }));
  for (let round = 1; round <= 20; round++) {
    let calls = bench.calls("gossip.counts");
    for (; calls.length === 0; calls = bench.calls("gossip.counts")) bench.pass(20);
    for (const call of calls) answer(bench, call, statesOf(4, round, 4_000));
  }
  for (const heartbeat of [1, 2]) {
    bench.asked("n2", { method: "gossip.states", states: statesOf(5, heartbeat, 250) });
  }
  bench.pass(3_000);
  assert.ok(Object.values(bench.replica.stats().peers).every(({ up }) => up));
});

Deno.test("gossiping: where both know the same by now, a round ends without an exchange", () => {
  const bench = new ReplicaHarness("n1", { antiEntropyIntervalMs: 0, reapIntervalMs: 0 });
  bench.step({ kind: "start" });
  bench.pass(1_000);
  const [call] = bench.calls("gossip.counts");
  // The peer had another version of the membership when it answered, but no part differs.
  const reply = { status: "counts", ahead: "AA", membership: "" } as const;
  bench.step({ kind: "reply", id: call?.id ?? 0, reply });
  assert.deepEqual(bench.calls("membership"), []);
  assert.deepEqual(bench.calls("gossip"), [], "nor does it need a digest");
  assert.equal(bench.replica.stats().conversations, 0);
});

Deno.test("gossiping: a peer that leaves rounds unanswered is suspected before its heartbeats are missed", () => {
  const tuned = { antiEntropyIntervalMs: 0, reapIntervalMs: 0, patienceMs: 50, phiThreshold: 16 };
  const bench = new ReplicaHarness("n1", tuned);
  bench.step({ kind: "start" });
  const causes = new Set<string>();
  for (let ms = 0; ms < 8_000; ms += 50) {
    bench.pass(50);
    for (const { observation } of bench.take("emit")) {
      if (observation.type === "node-down") causes.add(observation.cause);
    }
  }
  assert.deepEqual([...causes], ["unanswered"]);
});

Deno.test("gossiping: a node that did not run for a minute does not suspect the others for it", () => {
  const bench = new ReplicaHarness("n1", { antiEntropyIntervalMs: 0, reapIntervalMs: 0 });
  bench.step({ kind: "start" });
  bench.pass(1_000);
  bench.pass(60_000);
  assert.ok(Object.values(bench.replica.stats().peers).every(({ up }) => up));
});

Deno.test("gossiping: how many changes the peers' disks have taken is saved once a minute, if it is news", () => {
  const savesAfter = (ms: number, writes: number) => {
    const bench = new ReplicaHarness("n1", { antiEntropyIntervalMs: 0, reapIntervalMs: 0 });
    bench.step({ kind: "start" });
    const hear = (heartbeat: number, writes: number) => {
      const state = { id: "n2", ...LIFE, writes, heartbeat, intervalMs: 1_000 };
      bench.asked("n2", { method: "gossip.states", states: [lineOf(state)] });
    };
    hear(1, 1);
    bench.saved();
    hear(2, 2);
    bench.pass(60_000);
    bench.saved();
    hear(3, writes);
    bench.pass(ms);
    return bench.take("save").length;
  };
  assert.deepEqual(
    [savesAfter(59_999, 3), savesAfter(60_000, 3), savesAfter(60_000, 2)],
    [0, 1, 0],
  );
});

Deno.test("gossiping: a node whose number an earlier start had too is told of that start", () => {
  const bench = new ReplicaHarness("n1", { antiEntropyIntervalMs: 0, reapIntervalMs: 0 });
  const hear = (bootNumber: number) => {
    const state = { id: "n2", ...LIFE, bootNumber, heartbeat: bootNumber, intervalMs: 500 };
    bench.asked("n2", { method: "gossip.states", states: [lineOf(state)] });
    return bench.calls("gossip.states").map(({ to, request }) => [to, request.states]);
  };
  assert.deepEqual(hear(7), []);
  assert.deepEqual(hear(8), [["n2", [["n2", "d1", 4, 7, 0, 0, 500]]]]);
});

Deno.test("gossiping: nodes that know the same lives tell each other only by how much they are ahead", () => {
  const bench = new ReplicaHarness("n1", { antiEntropyIntervalMs: 0, reapIntervalMs: 0 });
  bench.step({ kind: "start" });
  const states = [lineOf({ id: "n3", ...LIFE, heartbeat: 20, intervalMs: 1_000 })];
  bench.asked("n3", { method: "gossip.states", states });
  bench.pass(1_000);
  const [call] = bench.calls("gossip.counts");
  assert.ok(call !== undefined);
  const { request } = call;
  const [ownHeartbeat = 0, ownWrites = 0, heartbeatOfN3] = countsOf(request.counts, 2) ?? [];
  assert.equal(heartbeatOfN3, 20);
  /** Returns how far n1's counts are ahead of a peer that knows the given heartbeat of n3. */
  const aheadOf = (heartbeat: number, changed: Partial<typeof request> = {}) => {
    const counts = textOf([ownHeartbeat, ownWrites, heartbeat, 0]);
    const reply = bench.asked("n2", { ...request, counts, ...changed });
    assert.ok(reply?.status === "counts");
    return reply.ahead === null ? null : decodeNumbers(reply.ahead);
  };
  assert.deepEqual(aheadOf(18), [0, 0, 2, 0]);
  assert.equal(aheadOf(30, { fingerprint: "0123456789abcdef" }), null);
  assert.equal(aheadOf(30, { counts: "AA" }), null, "these are not the counts of two nodes");
  assert.deepEqual(aheadOf(25), [0, 0, -5, 0]);
  assert.deepEqual(aheadOf(25), [0, 0, 0, 0], "it has taken what was newer");
  const ahead = encodeNumbers([0, 0, 8, 1]);
  bench.step({ kind: "reply", id: call.id, reply: { status: "counts", ahead } });
  assert.deepEqual(aheadOf(25), [0, 0, 3, 1], "an answer counts from what was told");
  assert.deepEqual(bench.calls("gossip"), []);
});

Deno.test("gossiping: a peer that knows other lives is sent a digest", () => {
  for (const ahead of [null, "", "AAAA"]) {
    const bench = new ReplicaHarness("n1", { antiEntropyIntervalMs: 0, reapIntervalMs: 0 });
    bench.step({ kind: "start" });
    bench.pass(1_000);
    const [call] = bench.calls("gossip.counts");
    bench.step({ kind: "reply", id: call?.id ?? 0, reply: { status: "counts", ahead } });
    const digests = bench.calls("gossip").map(({ to, request }) => [to, request.digest.length]);
    assert.deepEqual(digests, [[call?.to, 1]]);
  }
});

Deno.test("with gossip off, no peer is reported down, even after the ring has changed", () => {
  const bench = new ReplicaHarness("n1", { gossipIntervalMs: 0 });
  bench.step({ kind: "start" });
  const state = afterLeave(bench.replica, "n1", "n5", false).state();
  bench.asked("n2", { method: "membership", state });
  bench.saved();
  const calls = bench.take("call");
  assert.ok(calls.length > 0);
  for (const { id } of calls) {
    bench.step({ kind: "call-failed", id, undelivered: true, reason: "refused" });
  }
  assert.deepEqual(bench.take("emit").filter((each) => each.observation.type === "node-down"), []);
});
