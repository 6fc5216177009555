/** Tests moves that have no receiver, and which requests a register writer accepts. */
import assert from "node:assert/strict";
import { confirm, learn, started, tick } from "../../../tests/core/range_harness.ts";
import {
  afterLeave,
  changeBy,
  IDS,
  KEY,
  PUT,
  ReplicaHarness,
} from "../../../tests/core/replica_harness.ts";
import type { PeerReply } from "../types/peer_messages.ts";

/**
 * Settings under which every node owns every range, so a leaving node's ranges have no receiver.
 */
const ALL_OWN = { n: 5, partitions: 40 };
const LEAVING = "n3";

function hearOfLeaving(harness: ReplicaHarness): void {
  learn(harness, afterLeave(harness.replica, harness.replica.self, LEAVING, false).state());
}

const rangesOf = ({ replica: { ring } }: ReplicaHarness) =>
  Array.from({ length: ring.rangeCount }, (_, range) => range);

function assertRefused(reply: PeerReply | undefined, why: RegExp): void {
  assert.ok(reply?.status === "error");
  assert.equal(reply.error.code, "ring-moved");
  assert.match(reply.error.message, why);
}

for (const partitioning of ["equal-partitions", "random-tokens"] as const) {
  Deno.test(`range sender: without a receiver it fences its ranges, then asks their register writers (${partitioning})`, () => {
    const harness = started(LEAVING, { ...ALL_OWN, partitioning, tokensPerNode: 8 });
    const { replica } = harness;
    hearOfLeaving(harness);
    harness.pass(50);
    assert.ok(rangesOf(harness).every((range) => replica.membership.isFenced(range)));
    assert.deepEqual(harness.calls("range.advance"), [], "the fences are not durable yet");
    harness.saved();
    const asked: string[] = [];
    for (let ticks = 0; ticks < 20 && replica.ring.steps.length > 0; ticks++) {
      const calls = harness.calls("range.advance");
      assert.ok(calls.length <= 16, "a bounded number at once");
      for (const { id, to, request: { start, sender, receiver, epoch } } of calls) {
        const { ring } = replica;
        const range = ring.rangeAt(start);
        assert.deepEqual([to, epoch], [ring.primaries(range)[0], 1]);
        assert.notEqual(to, LEAVING, "it need not ask itself");
        assert.deepEqual([sender, receiver], [LEAVING, null]);
        asked.push(start);
        const registers = [ring.registerAfter({ range, sender, receiver })];
        const state = { members: [], tokens: [], registers };
        harness.step({ kind: "reply", id, reply: { status: "membership", state } });
      }
      tick(harness);
    }
    assert.deepEqual(replica.ring.steps, []);
    assert.equal(new Set(asked).size, asked.length, "each range is asked for once");
    assert.ok(rangesOf(harness).every((range) => !replica.ring.primaries(range).includes(LEAVING)));
    assert.equal(replica.membership.hasFences, false);
    assert.equal(replica.stats().conversations, 0);
  });
}

Deno.test("range sender: a fence holds at once, and is durable when the writes under way are done", () => {
  const harness = started(LEAVING, { ...ALL_OWN, partitions: 8 });
  const { membership, ring } = harness.replica;
  const range = ring.rangeOfKey(KEY);
  const { start } = ring.range(range);
  const isSaved = () => membership.document().marks.some((mark) => mark.start === start);
  hearOfLeaving(harness);
  harness.step({ kind: "client", id: 1, request: PUT });
  tick(harness);
  tick(harness);
  assert.deepEqual([membership.isFenced(range), isSaved()], [true, false]);
  const put = { method: "replica.put", key: KEY, siblings: [], purpose: "replicate" } as const;
  const refusal = harness.asked("n1", put);
  assert.equal(refusal?.status === "error" && refusal.error.code, "wrong-owner");
  harness.loaded(null);
  assert.equal(isSaved(), false);
  harness.step({ kind: "stored", id: harness.one("store").id });
  assert.equal(isSaved(), true);
  const isAsked = () =>
    harness.calls("range.advance").some(({ request }) => request.start === start);
  assert.equal(isAsked(), false);
  harness.saved();
  assert.equal(isAsked(), true);
});

Deno.test("range sender: no register writer is asked before the disk has taken the fence, however long that lasts", () => {
  const harness = started(LEAVING, { ...ALL_OWN, partitions: 8 });
  hearOfLeaving(harness);
  for (let ticks = 0; ticks < 5; ticks++) {
    harness.pass(50);
    assert.deepEqual(harness.calls("range.advance"), []);
    if (ticks === 2) {
      harness.step({ kind: "storage-failed", id: harness.one("save").id, reason: "full" });
    }
  }
  harness.saved();
  assert.ok(harness.calls("range.advance").length > 0);
});

Deno.test("range sender: under a later epoch it makes another fence durable before it asks again", () => {
  const harness = started(LEAVING, { ...ALL_OWN, partitions: 8 });
  hearOfLeaving(harness);
  tick(harness);
  const [call] = harness.calls("range.advance");
  assert.ok(call !== undefined);
  const { ring } = harness.replica;
  const register = ring.register(ring.rangeAt(call.request.start));
  learn(harness, { registers: [{ ...register, epoch: 2 }] });
  const saved: unknown[] = [];
  for (let ticks = 0; ticks < 5; ticks++) {
    harness.pass(50);
    // The node's first call is still unanswered, and fails in the second tick.
    if (ticks === 1) {
      harness.step({ kind: "call-failed", id: call.id, undelivered: true, reason: "" });
    }
    for (const { id, document } of harness.take("save")) {
      saved.push(...document.marks);
      harness.step({ kind: "stored", id });
    }
  }
  const { start, end } = register;
  const again = harness.calls("range.advance").filter(({ request }) => request.start === start);
  assert.deepEqual(again.map(({ request }) => request.epoch), [2]);
  const fence = { start, end, epoch: 2, mark: "fenced" };
  assert.ok(saved.some((mark) => JSON.stringify(mark) === JSON.stringify(fence)));
});

Deno.test("range sender: the register writer advances a range as its own plan says, and tells the owners", () => {
  const harness = started("n1", ALL_OWN);
  hearOfLeaving(harness);
  harness.calls("membership");
  const { ring } = harness.replica;
  const stepFor = (isOwn: boolean) => {
    const range = rangesOf(harness).find((each) => (ring.primaries(each)[0] === "n1") === isOwn);
    const { start, end } = ring.range(range as number);
    return {
      method: "range.advance",
      start,
      end,
      epoch: 1,
      sender: LEAVING,
      receiver: null,
    } as const;
  };
  const step = stepFor(true);
  assertRefused(harness.asked(LEAVING, { ...step, epoch: 2 }), /its register has moved on/);
  assertRefused(harness.asked(LEAVING, stepFor(false)), /its register has moved on/);
  assertRefused(harness.asked(LEAVING, { ...step, sender: "n2" }), /has not heard of that plan/);
  assertRefused(harness.asked(LEAVING, { ...step, receiver: "n2" }), /has not heard of that plan/);
  assert.equal(harness.asked(LEAVING, step), undefined, "the register is not durable yet");
  assert.deepEqual(harness.calls("membership"), []);
  harness.saved();
  const { start: _, ...place } = step;
  const registers = [ring.registerAfter({ range: ring.rangeAt(step.start), ...place })];
  const members = [harness.replica.membership.entry(LEAVING)];
  const state = { members, tokens: [], registers };
  assert.deepEqual(harness.answerTo(), { status: "membership", state });
  assert.equal(registers[0]?.epoch, 2);
  assert.equal(registers[0]?.owners.includes(LEAVING), false);
  assert.deepEqual(
    harness.calls("membership").map(({ to, request }) => [to, request.state]).toSorted(),
    ["n2", "n3", "n4", "n5"].map((id) => [id, state]),
  );
  assertRefused(harness.asked(LEAVING, step), /its register has moved on/);
  const moved = harness.take("emit").map(({ observation }) => observation)
    .filter(({ type }) => type === "range-moved");
  const range = ring.rangeAt(step.start);
  assert.deepEqual(moved, [{ type: "range-moved", range, from: LEAVING, to: null }]);
  assert.equal(harness.replica.stats().counters.rangesAdvanced, 1);
});

Deno.test("range sender: where there are fewer owners than N, another one is added", () => {
  const harness = started("n1", { n: 6, partitions: 12 });
  const { ring, membership } = harness.replica;
  const member = { id: "n6", url: "http://n6", weight: 1 };
  learn(harness, changeBy({ kind: "join", member }, membership));
  const range = rangesOf(harness).find((each) => ring.primaries(each)[0] === "n1") as number;
  const { start, end } = ring.range(range);
  const step = { start, end, epoch: 1, sender: null, receiver: "n6" };
  harness.asked("n6", { method: "range.advance", ...step });
  assert.deepEqual(harness.replica.ring.primaries(range).toSorted(), [...IDS, "n6"]);
});

Deno.test("range sender: where a removed owner has no successor, the register writer goes on alone", () => {
  const { ring, membership } = new ReplicaHarness("n1", ALL_OWN).replica;
  const removal = changeBy({ kind: "remove", node: LEAVING }, membership);
  const epochs = new Set<number>();
  for (const self of ["n1", "n2", "n4", "n5"]) {
    const harness = started(self, ALL_OWN);
    learn(harness, removal);
    harness.calls("membership");
    tick(harness);
    for (const range of rangesOf(harness)) {
      const owners = ring.primaries(range);
      const writer = owners.find((id) => id !== LEAVING);
      // The successor of a removed register writer skips to epoch 101, so that it wins over any
      // register of the removed writer that it has not heard of.
      const epoch = writer !== self ? 1 : owners[0] === LEAVING ? 101 : 2;
      assert.equal(harness.replica.ring.epochOf(range), epoch, `range ${range} at ${self}`);
      assert.equal(harness.replica.ring.primaries(range).includes(LEAVING), epoch === 1);
      epochs.add(epoch);
    }
    const told = harness.calls("membership").map(({ to }) => to).toSorted();
    assert.deepEqual(told, IDS.filter((id) => id !== self && id !== LEAVING));
  }
  assert.deepEqual([...epochs].toSorted((a, b) => a - b), [1, 2, 101]);
});

Deno.test("range sender: on a replaced disk a register writer advances no range before it has copied it", () => {
  const harness = started("n1", ALL_OWN, { dataId: "d2" });
  const [check] = harness.calls("boot.check");
  const life = { dataId: "d1", incarnation: 1, bootNumber: 1, writes: 0 };
  const reply = { status: "boot", remembered: null, life, lifeStatus: "settled" } as const;
  harness.step({ kind: "reply", id: check?.id ?? 0, reply });
  learn(harness, changeBy({ kind: "remove", node: LEAVING }, harness.replica.membership));
  for (let ticks = 0; ticks < 5; ticks++) tick(harness);
  const { ring } = harness.replica;
  // The node advances no register, because others may have advanced them while it was away.
  assert.ok(ring.steps.some(({ range }) => ring.primaries(range)[0] === "n1"));
  assert.deepEqual(rangesOf(harness).filter((range) => ring.epochOf(range) > 1), []);
});

Deno.test("range sender: a register with one owner twice, as no correct node sends it, stops no node", () => {
  const harness = started("n1", ALL_OWN);
  const registers = rangesOf(harness).map((range) => ({
    ...harness.replica.ring.register(range),
    owners: [...IDS, "n1"],
    epoch: 2,
  }));
  learn(harness, changeBy({ kind: "remove", node: LEAVING }, harness.replica.membership));
  learn(harness, { registers });
  for (let ticks = 0; ticks < 5; ticks++) tick(harness);
  assert.ok(harness.replica.ring.epochOf(0) > 2);
});

/** Sets up a range with two owners, and a plan in which another node replaces the second owner. */
function handedOver() {
  const config = { n: 2, r: 1, w: 1, partitions: 16 };
  const { ring } = new ReplicaHarness("n1", config).replica;
  const range = 0;
  const [writer = "", sender = ""] = ring.primaries(range);
  const receiver = IDS.find((id) => ![writer, sender].includes(id)) as string;
  const { position = "" } = ring.state.tokens[range + 1] ?? {};
  const { start, end } = ring.range(range);
  const given = { tokens: [{ position, owner: receiver, epoch: 2 }] };
  const back = { tokens: [{ position, owner: sender, epoch: 3 }] };
  return { config, range, writer, sender, receiver, place: { start, end, epoch: 1 }, given, back };
}

Deno.test("range sender: a fence is promised to the planned receiver only, from complete data", () => {
  const { config, sender, receiver, writer, place, given } = handedOver();
  const fence = { method: "range.fence", ...place } as const;
  const harness = started(sender, config);
  learn(harness, given);
  assertRefused(harness.asked(writer, fence), /has not heard that '.*' takes over/);
  assertRefused(harness.asked(receiver, { ...fence, epoch: 2 }), /has not heard/);
  assert.equal(harness.asked(receiver, fence), undefined, "the fence is not durable yet");
  const fenced = harness.lastRequest;
  harness.asked(receiver, { method: "replica.get", key: KEY, purpose: "repair" });
  harness.loaded(null);
  harness.step({ kind: "stored", id: harness.one("save").id });
  assert.deepEqual(harness.take("save"), [], "it is saved once");
  assert.deepEqual(harness.answerTo(fenced), { status: "stored" });

  const restarted = started(sender, config, { previous: { incarnation: 3, bootNumber: 1 } });
  learn(restarted, given);
  assertRefused(restarted.asked(receiver, fence), /may lack something/);
});

Deno.test("range sender: a fence that was promised stays on the disk when it is asked for again", () => {
  const { config, sender, receiver, place, given } = handedOver();
  const fence = { method: "range.fence", ...place } as const;
  const harness = started(sender, { ...config, sloppy: true });
  learn(harness, given);
  harness.asked(receiver, fence);
  harness.saved();
  assert.deepEqual(harness.answerTo(), { status: "stored" });
  // As a stand-in the node still takes records of the range.
  const keys = Array.from({ length: 1_000 }, (_, i) => `k${i}`);
  const key = keys.find((each) => harness.replica.ring.rangeOfKey(each) === 0) as string;
  const put = { method: "replica.put", key, siblings: [], purpose: "replicate" } as const;
  harness.asked(receiver, { ...put, hintFor: receiver });
  const hint = harness.lastRequest;
  assert.equal(harness.asked(receiver, fence), undefined, "a record of the range is being changed");
  harness.asked(receiver, {
    method: "membership",
    state: { members: [], tokens: [], registers: [], era: 1 },
  });
  const marks = harness.one("save").document.marks.map(({ start, mark }) => [start, mark]);
  assert.deepEqual(marks, [[place.start, "fenced"]]);
  harness.step({ kind: "loaded", id: harness.one("load").id, record: null });
  harness.step({ kind: "stored", id: harness.one("store").id });
  assert.deepEqual(harness.answerTo(hint), { status: "stored" });
});

Deno.test("range sender: a fence that is not needed any more is lifted by the register writer", () => {
  const { config, range, writer, sender, receiver, place, given, back } = handedOver();
  const harness = started(sender, config);
  learn(harness, given);
  harness.asked(receiver, { method: "range.fence", ...place });
  harness.saved();
  tick(harness);
  assert.deepEqual(harness.calls("range.advance"), [], "the receiver goes on");
  harness.pass(50);
  assert.deepEqual(harness.take("save"), [], "nothing is new");
  learn(harness, back);
  tick(harness);
  const [call, ...more] = harness.calls("range.advance");
  const lift = { method: "range.advance", ...place, sender: null, receiver: null } as const;
  assert.deepEqual([call?.to, call?.request, more], [writer, lift, []]);
  tick(harness);
  assert.deepEqual(harness.calls("range.advance"), [], "it is being asked");
  for (let waited = 0; waited < 3_000; waited += 100) harness.pass(100);
  const [again] = harness.calls("range.advance");
  assert.deepEqual(again?.request, lift);

  const atWriter = started(writer, config);
  learn(atWriter, given);
  assertRefused(atWriter.asked(sender, lift), /has not heard of that plan/);
  learn(atWriter, back);
  atWriter.asked(sender, lift);
  atWriter.saved();
  const lifted = atWriter.answerTo() as PeerReply & { readonly status: "membership" };
  const { start, end } = place;
  assert.deepEqual(lifted.state.registers, [{ start, end, owners: [writer, sender], epoch: 2 }]);

  harness.step({ kind: "reply", id: again?.id ?? 0, reply: lifted });
  assert.equal(harness.replica.membership.isFenced(range), false);
});

Deno.test("range sender: the register writer joins the parts of a range that only the past separates", () => {
  const config = { partitioning: "random-tokens", n: 2, r: 1, w: 1, tokensPerNode: 4 } as const;
  const { ring } = new ReplicaHarness("n1", config).replica;
  const { start, end } = ring.range(3);
  const owners = ring.primaries(3);
  const middle = start.slice(0, 16) + "f".repeat(16);
  assert.ok(start < middle && middle < end);
  const cut = { registers: [{ start, end: middle, owners, epoch: 4 }] };
  for (const self of owners) {
    const harness = started(self, config);
    learn(harness, cut);
    assert.equal(harness.replica.ring.rangeCount, ring.rangeCount + 1);
    tick(harness);
    confirm(harness);
    const isWriter = self === owners[0];
    assert.equal(harness.replica.ring.rangeCount, ring.rangeCount + (isWriter ? 0 : 1));
    if (!isWriter) continue;
    assert.deepEqual(harness.replica.ring.register(3), { start, end, owners, epoch: 5 });
    const lift = { method: "range.advance", epoch: 5, sender: null, receiver: null } as const;
    for (const place of [{ start, end: middle }, { start: middle, end }]) {
      const reply = harness.asked(owners[1] as string, { ...lift, ...place });
      assertRefused(reply, /has moved on/);
    }
  }
});

Deno.test("range sender: when ranges join while it goes through them, the others keep their places", () => {
  const config = { ...ALL_OWN, partitioning: "random-tokens", tokensPerNode: 8 } as const;
  const before = new ReplicaHarness(LEAVING, config).replica;
  const membership = afterLeave(before, LEAVING, LEAVING, false);
  const { ring } = membership;
  const ranges = Array.from({ length: ring.rangeCount }, (_, range) => ring.range(range));
  // The second half of the first range whose register this node writes has moved already.
  const first = ranges.findIndex((_, range) => ring.primaries(range)[0] === LEAVING);
  const { start, end } = ranges[first] as typeof ranges[0];
  const middle = start.slice(0, 16) + "f".repeat(16);
  const owners = ring.primaries(first).filter((id) => id !== LEAVING);
  const slots = owners.map((_, i) => i + 1);
  const half = { start: middle, end, owners, slots, epoch: 2 };
  membership.merge({ members: [], tokens: [], registers: [half] });
  assert.equal(membership.ring.rangeCount, ring.rangeCount + 1);
  for (const place of ranges) {
    const to = place.start === start ? middle : place.end;
    membership.mark({ start: place.start, end: to, epoch: 1, mark: "fenced" });
  }
  const harness = started(LEAVING, config, { membership: membership.document() });
  for (let ticks = 0; ticks < 3; ticks++) harness.pass(50);
  const after = harness.replica.ring;
  assert.equal(after.rangeCount, ring.rangeCount);
  const others = ranges.filter((_, range) => ring.primaries(range)[0] !== LEAVING);
  const asked = harness.calls("range.advance").map(({ request }) => request.start);
  assert.deepEqual(asked, others.slice(0, 16).map((place) => place.start));
});

Deno.test("range sender: a register writer that has just started joins ranges once its data counts", () => {
  const config = { partitioning: "random-tokens", n: 2, r: 1, w: 1, tokensPerNode: 4 } as const;
  const { ring } = new ReplicaHarness("n1", config).replica;
  const { start } = ring.range(0);
  const owners = ring.primaries(0);
  const middle = start.slice(0, 16) + "f".repeat(16);
  const previous = { incarnation: 3, bootNumber: 1 };
  const harness = started(owners[0] as string, config, { previous });
  learn(harness, { registers: [{ start, end: middle, owners, epoch: 4 }] });
  for (let ticks = 0; ticks < 20; ticks++) confirm(harness);
  assert.equal(harness.replica.ring.rangeCount, ring.rangeCount + 1);
  const life = { dataId: "d1", incarnation: 1, bootNumber: 1, writes: 0 };
  const reply = { status: "boot", remembered: null, life, lifeStatus: "settled" } as const;
  for (const { id } of harness.calls("boot.check")) harness.step({ kind: "reply", id, reply });
  for (let ticks = 0; ticks < 20; ticks++) confirm(harness);
  assert.equal(harness.replica.ring.rangeCount, ring.rangeCount);
});

Deno.test("range sender: a successor leaves its gap once, and stays below where the next one begins", () => {
  const { ring } = new ReplicaHarness("n1").replica;
  const { start, end, owners: [first = "", second = "", third = ""] } = ring.register(0);
  const harness = started(second, {});
  learn(harness, changeBy({ kind: "remove", node: first }, harness.replica.membership));
  for (const epoch of [1, 101]) {
    harness.asked(third, {
      method: "range.advance",
      start,
      end,
      epoch,
      sender: null,
      receiver: null,
    });
    harness.saved();
  }
  const expected = { start, end, epoch: 102, owners: [second, third, first], slots: [1, 2, 0] };
  assert.deepEqual(harness.replica.ring.register(0), expected);
});
