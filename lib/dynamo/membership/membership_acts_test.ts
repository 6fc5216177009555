/** Tests how a node plans and commits the membership changes that an operator orders. */
import assert from "node:assert/strict";
import { afterLeave, ReplicaHarness } from "../../../tests/core/replica_harness.ts";
import { lineOf } from "../gossip/gossip_core.ts";
import type { MembershipAct } from "../types/membership_plan.ts";
import { Membership } from "./membership.ts";
import { draftOf } from "./membership_plan.ts";

const leave: MembershipAct = { kind: "leave", node: "n5" };

function order(bench: ReplicaHarness, id: number, request: object) {
  bench.step({ kind: "admin", id, request: request as never });
  const reply = bench.take("respond").find((each) => each.id === id)?.reply;
  return reply?.status === "error" ? `${reply.error.code}: ${reply.error.message}` : reply;
}

function plan(bench: ReplicaHarness, id: number): string {
  const reply = order(bench, id, { method: "membership.plan", act: leave });
  assert.ok(typeof reply === "object" && reply.status === "plan", `${reply}`);
  return reply.plan.planId;
}

const commit = (bench: ReplicaHarness, id: number, planId: string) =>
  order(bench, id, { method: "membership.commit", planId });

Deno.test("acts: a plan is committed once, at the node that made it, while nothing else has changed", () => {
  const bench = new ReplicaHarness("n1");
  bench.step({ kind: "start" });
  const [first, second] = [plan(bench, 1), plan(bench, 2)];
  assert.deepEqual([first, second], ["n1-4-1", "n1-4-2"]);
  assert.match(`${commit(bench, 3, "other")}`, /^unknown-plan: n1 has no plan 'other'/);
  assert.equal(commit(bench, 4, first), undefined, "the answer waits for the disk");
  const { id } = bench.take("save").at(-1) ?? { id: 0 };
  bench.step({ kind: "stored", id });
  const committed = bench.take("respond").find((each) => each.id === 4)?.reply;
  assert.equal(committed?.status, "committed");
  const told = bench.take("call").filter(({ request }) => request.method === "membership");
  assert.deepEqual(told.map(({ to }) => to).toSorted(), ["n2", "n3", "n4", "n5"]);
  assert.match(`${commit(bench, 5, first)}`, /^unknown-plan: /);
  assert.match(`${commit(bench, 6, second)}`, /^ring-moved: The membership has changed since/);

  const transfers = order(bench, 7, { method: "membership.transfers" });
  assert.ok(typeof transfers === "object" && transfers.status === "transfers");
  const { members, left, moves, orphanedReplicas } = transfers;
  assert.equal(orphanedReplicas, true, "its disk has not been looked at since");
  assert.deepEqual(members.map(({ memberStatus }) => memberStatus), [
    ...Array(4).fill("member"),
    "leaving",
  ]);
  assert.ok(left > 0 && left === moves.length);
  assert.ok(
    moves.every(({ from, phase, keys }) => from === "n5" && phase === "waiting" && keys === 0),
  );
});

Deno.test("acts: without gossip the membership cannot change", () => {
  const bench = new ReplicaHarness("n1", { gossipIntervalMs: 0 });
  const refused = order(bench, 1, { method: "membership.plan", act: leave });
  assert.equal(refused, "act-refused: Cannot leave while gossip is off: gossipIntervalMs is 0");
});

Deno.test("acts: the first staying member puts right what changes have left that were planned at once", () => {
  for (const [self, expected] of [["n1", true], ["n5", false]] as const) {
    const bench = new ReplicaHarness(self);
    bench.step({ kind: "start" });
    for (const node of ["n2", "n3", "n4"]) {
      const membership = new Membership(bench.replica.initialConfig, self);
      const around = { membership, n: 3, tokensPerNode: 8, quorum: 2, isUp: () => true };
      const others = { isRecovering: () => false, dataIdOf: () => undefined };
      const act = { kind: "leave", node } as const;
      const { change: state } = draftOf(act, "p", { ...around, ...others });
      const request = { method: "membership", state } as const;
      bench.step({ kind: "peer", id: 900, from: "n3", request });
      for (const { id } of bench.take("save")) bench.step({ kind: "stored", id });
      bench.take("respond");
    }
    assert.equal(bench.replica.membership.isSound, false);
    bench.take("call");
    for (let ms = 0; ms < 1_000; ms += 100) {
      bench.pass(100);
      for (const { id } of bench.take("save")) bench.step({ kind: "stored", id });
    }
    assert.equal(bench.replica.membership.isSound, expected, self);
    const told = bench.take("call").filter(({ request }) =>
      request.method === "membership" && request.state.tokens.length > 0
    );
    assert.equal(told.length > 0, expected);
  }
});

Deno.test("acts: a node keeps the last 16 plans", () => {
  const bench = new ReplicaHarness("n1");
  bench.step({ kind: "start" });
  const plans = Array.from({ length: 17 }, (_, i) => plan(bench, i + 1));
  assert.match(`${commit(bench, 101, plans[0] as string)}`, /^unknown-plan: /);
  assert.equal(commit(bench, 102, plans[1] as string), undefined);
});

Deno.test("acts: what has become impossible since the plan was made is refused", () => {
  const bench = new ReplicaHarness("n1");
  bench.step({ kind: "start" });
  const [call] = bench.calls("boot.check");
  assert.equal(call, undefined);
  bench.step({ kind: "client", id: 50, request: { method: "get", key: "greeting" } });
  const calls = bench.take("call").filter(({ to }) => to !== "n1");
  const [{ id, to } = { id: 0, to: "" }] = calls;
  bench.step({ kind: "call-failed", id, undelivered: true, reason: "refused" });
  const act = { kind: "remove", node: to };
  const planned = order(bench, 1, { method: "membership.plan", act });
  assert.ok(typeof planned === "object" && planned.status === "plan");
  bench.asked(to, { method: "gossip.states", states: [] });
  assert.match(
    `${commit(bench, 2, planned.plan.planId)}`,
    new RegExp(`^act-refused: Cannot remove '${to}' as it is alive`),
  );
  assert.equal(bench.replica.membership.memberStatus(to), "member");

  bench.step({ kind: "client", id: 51, request: { method: "get", key: "greeting" } });
  const again = bench.take("call").findLast((call) => call.to === to);
  bench.step({ kind: "call-failed", id: again!.id, undelivered: true, reason: "refused" });
  assert.equal(commit(bench, 3, planned.plan.planId), undefined, "the plan has stayed");
  assert.match(`${commit(bench, 4, planned.plan.planId)}`, /^unknown-plan: /);
});

Deno.test("acts: only members plan changes", () => {
  const bench = new ReplicaHarness("n9");
  const refused = order(bench, 1, { method: "membership.plan", act: leave });
  assert.equal(refused, "act-refused: Cannot leave through 'n9', which is not a member itself");
});

Deno.test("acts: an owner with a replaced disk needs the others, which cannot be removed then", () => {
  const bench = new ReplicaHarness("n1", { n: 2, r: 1, w: 1 }, { dataId: "new" });
  bench.step({ kind: "start" });
  const act = { kind: "remove", node: "n2" };
  for (const { id, to } of bench.calls("boot.check")) {
    if (to === "n2") bench.step({ kind: "call-failed", id, undelivered: true, reason: "refused" });
  }
  const refused = order(bench, 1, { method: "membership.plan", act });
  assert.match(`${refused}`, /^act-refused: .* last owner of the data in \d+ ranges/);
});

Deno.test("acts: nor can the only owner with complete data, while another one says that it recovers", () => {
  for (const status of [undefined, "recovering"] as const) {
    const bench = new ReplicaHarness("n1", { n: 2, r: 1, w: 1 });
    bench.step({ kind: "start" });
    const life = { dataId: "d1", incarnation: 5, bootNumber: 1, writes: 0 };
    for (const id of ["n3", "n4", "n5"]) {
      const state = { id, ...life, heartbeat: 9, intervalMs: 1_000 };
      const states = [lineOf(status === undefined ? state : { ...state, status })];
      bench.asked(id, { method: "gossip.states", states });
    }
    bench.step({ kind: "client", id: 1, request: { method: "get", key: "k" } });
    for (let ms = 0; ms < 30_000; ms += 500) {
      for (const { id, to } of bench.take("call")) {
        if (to === "n2") bench.step({ kind: "call-failed", id, undelivered: true, reason: "" });
      }
      bench.pass(500);
    }
    const refused = order(bench, 2, {
      method: "membership.plan",
      act: { kind: "remove", node: "n2" },
    });
    const isRefused = typeof refused === "string" && /last owner of the data/.test(refused);
    assert.equal(isRefused, status === "recovering", JSON.stringify(refused).slice(0, 200));
  }
});

Deno.test("acts: while ranges move the node looks at them a few times a second, and not afterwards", () => {
  const quiet = { antiEntropyIntervalMs: 0, reapIntervalMs: 0, hintedHandoff: false };
  const bench = new ReplicaHarness("n1", { ...quiet, gossipIntervalMs: 600_000 });
  bench.step({ kind: "start" });
  /** Counts how often the node wakes up in one second, with an empty disk. */
  const wakes = () => {
    let count = 0;
    for (const end = bench.now + 1_000_000; count < 1_000; count++) {
      bench.saved();
      for (const { id } of bench.take("save-disk-state")) bench.step({ kind: "stored", id });
      for (const { id } of bench.take("scan")) {
        bench.step({ kind: "scanned", id, records: [], next: null });
      }
      const [timer] = bench.effects.filter((effect) => effect.kind === "timer").slice(-1);
      if (timer === undefined || timer.at > end) break;
      bench.take("timer");
      bench.now = timer.at;
      bench.step({ kind: "timer", id: timer.id });
    }
    return count;
  };
  wakes();
  const { replica } = bench;
  const moving = afterLeave(replica, "n1", "n5", false);
  bench.asked("n2", { method: "membership", state: moving.state() });
  const many = wakes();
  assert.ok(many >= 5 && many <= 100, `${many}`);
  for (const { range } of replica.ring.steps.filter(({ receiver }) => receiver === "n1")) {
    const { start, end, epoch } = replica.ring.register(range);
    replica.membership.mark({ start, end, epoch, mark: "filled" });
  }
  bench.asked("n2", { method: "membership", state: afterLeave(replica, "n1", "n5", true).state() });
  wakes();
  const few = wakes();
  assert.ok(few < many / 2, `${few} after ${many}`);
});
