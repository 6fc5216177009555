import assert from "node:assert/strict";
import * as fc from "fast-check";
import { SeededRandom } from "../../random/seeded.ts";
import { fairShares, joinRing, makeInitialRing } from "./initial_ring.ts";
import { boundaryOf, positionOf, shareBetween } from "./position.ts";
import { Ring } from "./ring.ts";
import {
  type Partitioning,
  PARTITIONINGS,
  type RingMember,
  type RingState,
  type Segment,
  type Token,
} from "./ring_state.ts";

const plans = fc.record({
  partitioning: fc.constantFrom(...PARTITIONINGS),
  partitions: fc.integer({ min: 8, max: 64 }),
  tokensPerNode: fc.integer({ min: 1, max: 8 }),
  n: fc.integer({ min: 1, max: 4 }),
});
const clusters = fc.record({
  plan: plans,
  nodes: fc.integer({ min: 1, max: 8 }),
  zones: fc.integer({ min: 1, max: 3 }),
  seed: fc.nat(1_000_000),
});

function membersOf(nodes: number, zones = 1): RingMember[] {
  return Array.from({ length: nodes }, (_, i) => ({
    id: `n${i + 1}`,
    weight: 1,
    ...(zones > 1 ? { zone: `z${i % zones}` } : {}),
  }));
}

function found(nodes: number, partitioning: Partitioning, partitions: number, n = 3, zones = 1) {
  const plan = { partitioning, partitions, tokensPerNode: 16, n };
  return new Ring(makeInitialRing(membersOf(nodes, zones), plan, SeededRandom.from(1)), n);
}

Deno.test("ring: positions are the MD5 of the key", () => {
  assert.equal(positionOf("greeting"), "699e0311097c48b46019dcfc07c772a1");
  assert.equal(positionOf("grüße"), "fee40dc24d0ad6a90c608052aa4e9e66");
});

Deno.test("ring: a preference list has every node once, and its first N are the primaries", async () => {
  await fc.assert(fc.property(clusters, fc.string(), ({ plan, nodes, zones, seed }, key) => {
    const state = makeInitialRing(membersOf(nodes, zones), plan, SeededRandom.from(seed));
    const ring = new Ring(state, plan.n);
    const range = ring.rangeOfKey(key);
    const list = ring.preferenceList(range);
    assert.deepEqual(list.toSorted(), state.members.map((member) => member.id));
    assert.deepEqual(list.slice(0, plan.n), ring.primaries(range));
  }));
});

Deno.test("ring: replicas are in as many zones as possible, up to N", async () => {
  await fc.assert(fc.property(clusters, fc.string(), ({ plan, nodes, zones, seed }, key) => {
    const state = makeInitialRing(membersOf(nodes, zones), plan, SeededRandom.from(seed));
    const ring = new Ring(state, plan.n);
    const zoneOf = new Map(state.members.map((member) => [member.id, member.zone]));
    const spanned = new Set(ring.primariesOfKey(key).map((id) => zoneOf.get(id)));
    const there = new Set(zoneOf.values());
    assert.equal(spanned.size, Math.min(plan.n, there.size));
  }));
});

Deno.test("ring: ranges cover the circle without overlap, and each key is in its range", () => {
  for (const partitioning of PARTITIONINGS) {
    const ring = found(5, partitioning, 16);
    const shares = Array.from({ length: ring.rangeCount }, (_, i) => ring.shareOf(i));
    assert.ok(Math.abs(shares.reduce((sum, share) => sum + share) - 1) < 1e-9);
    for (let i = 0; i < 500; i++) {
      const position = positionOf(`key-${i}`);
      const { start, end } = ring.range(ring.rangeAt(position));
      const whole = shareBetween(start, end);
      assert.ok(
        shareBetween(start, position) < whole || position === start,
        `${partitioning} ${i}`,
      );
    }
  }
});

Deno.test("ring: with random tokens, the first tokens clockwise of a key own it", () => {
  const ring = found(4, "random-tokens", 0, 2);
  const { tokens } = ring.state;
  for (let i = 0; i < 200; i++) {
    const position = positionOf(`key-${i}`);
    const next = tokens.find((token) => token.position > position) ?? tokens[0];
    assert.equal(ring.primariesOfKey(`key-${i}`)[0], next?.owner);
  }
});

Deno.test("ring: with strategy 2, the first tokens at or after the end of a partition own it", () => {
  const ring = found(4, "random-tokens-equal-partitions", 16, 2);
  for (let range = 0; range < 16; range++) {
    const { end } = ring.range(range);
    const { tokens } = ring.state;
    const next = range === 15 ? tokens[0] : tokens.find((t) => t.position >= end) ?? tokens[0];
    assert.equal(ring.primaries(range)[0], next?.owner);
  }
});

Deno.test("ring: equal partitions are distributed fairly, and neighbours have different owners", () => {
  for (const nodes of [4, 5, 7, 8]) {
    const ring = found(nodes, "equal-partitions", 128);
    const held = new Map<string, number>();
    for (const token of ring.state.tokens) held.set(token.owner, (held.get(token.owner) ?? 0) + 1);
    const counts = [...held.values()];
    assert.ok(Math.max(...counts) - Math.min(...counts) <= 1, `${nodes} nodes hold ${counts}`);
    // The last partitions are not checked, because two neighbours there may have the same owner.
    for (let range = 0; range < 128 - 2 * ring.n; range++) {
      const owners = [0, 1, 2].map((step) => ring.state.tokens[(range + step) % 128]?.owner);
      assert.deepEqual(owners, ring.primaries(range), `partition ${range} of ${nodes} nodes`);
    }
  }
});

Deno.test("ring: shares follow weights", () => {
  const members = [{ id: "a", weight: 1 }, { id: "b", weight: 2 }, { id: "c", weight: 0.5 }];
  assert.deepEqual([...fairShares(members, 70)], [["a", 20], ["b", 40], ["c", 10]]);
  assert.equal([...fairShares(members, 64).values()].reduce((a, b) => a + b), 64);
});

Deno.test("ring: a join changes preference lists only by adding the node, and no other token moves", async () => {
  await fc.assert(
    fc.property(clusters, ({ plan, nodes, seed }) => {
      const before = makeInitialRing(membersOf(nodes), plan, SeededRandom.from(seed));
      const receiver = { id: "new", weight: 1 };
      const after = joinRing(
        before,
        receiver,
        plan.tokensPerNode,
        SeededRandom.from(seed + 1),
        plan.n,
      );
      const [old, grown] = [new Ring(before, plan.n), new Ring(after, plan.n)];
      for (let i = 0; i < 100; i++) {
        const was = old.primariesOfKey(`key-${i}`);
        const is = grown.primariesOfKey(`key-${i}`);
        if (!is.includes("new")) assert.deepEqual(is, was);
        if (plan.partitioning === "equal-partitions") continue;
        // Other nodes keep their tokens, so the remaining owners are a prefix of the old owners.
        const others = is.filter((id) => id !== "new");
        assert.deepEqual(others, was.slice(0, others.length));
      }
      const moved = after.tokens.filter((token) => {
        const had = before.tokens.find((other) => other.position === token.position);
        return had !== undefined && had.owner !== token.owner;
      });
      assert.ok(moved.every((token) => token.owner === "new" && token.epoch === 2));
      if (plan.partitioning !== "equal-partitions") return;
      const holders = new Set(after.tokens.map(({ owner }) => owner));
      assert.equal(holders.size, Math.min(nodes + 1, plan.partitions));
    }),
  );
});

Deno.test("ring: a member cannot join twice, and a ring needs members", () => {
  const { state } = found(3, "equal-partitions", 8);
  assert.throws(() => joinRing(state, { id: "n1", weight: 1 }, 8, SeededRandom.from(1)), /'n1'/);
  assert.throws(() => found(0, "equal-partitions", 8), /without members/);
});

Deno.test("ring: different rings have different versions", () => {
  assert.equal(found(3, "equal-partitions", 8).version, found(3, "equal-partitions", 8).version);
  assert.notEqual(found(3, "equal-partitions", 8).version, found(4, "equal-partitions", 8).version);
});

/** Returns the ring's state with explicit segments, as after the first membership change. */
function withOwners(ring: Ring): RingState & { readonly segments: readonly Segment[] } {
  const segments = Array.from({ length: ring.rangeCount }, (_, range) => ({
    start: ring.range(range).start,
    owners: ring.primaries(range),
    epoch: 1,
  }));
  return { ...ring.state, segments };
}

Deno.test("ring: one that follows another is like one made anew, and takes over what has not changed", () => {
  const held = withOwners(found(6, "equal-partitions", 16, 3, 2));
  const { segments } = held;
  const [first, ...others] = segments as [Segment, ...Segment[]];
  const cut = { ...first, start: first.start.replace(/.$/, "1") };
  const joined = joinRing(held, { id: "new", weight: 1, zone: "z1" }, 8, SeededRandom.from(2));
  const states: RingState[] = [
    held,
    { ...held, segments: [{ ...first, owners: ["n6", "n5", "n4"], epoch: 2 }, ...others] },
    { ...held, segments: [first, cut, ...others] },
    { ...held, segments: [cut, ...others] },
    { ...held, members: held.members.map((member) => ({ ...member, zone: "z" })) },
    joined,
  ];
  const keys = Array.from({ length: 20 }, (_, i) => `key-${i}`);
  const view = (ring: Ring) => ({
    ranges: Array.from({ length: ring.rangeCount }, (_, i) => [ring.range(i), ring.planned(i)]),
    registers: Array.from({ length: ring.rangeCount }, (_, i) => ring.register(i)),
    keys: keys.map((key) => ring.rangeOfKey(key)),
    steps: ring.steps,
    grid: ring.grid,
    version: ring.version,
  });
  for (const before of states) {
    const former = new Ring(before, 3);
    view(former);
    for (const after of states) {
      assert.deepEqual(view(new Ring(after, 3, former)), view(new Ring(after, 3)));
    }
    const next = new Ring({ ...before, segments }, 3, former);
    if (before.segments?.length !== 16 || before.segments[0]?.start !== first.start) continue;
    assert.equal(next.planned(3), former.planned(3), "it is not worked out again");
  }
  const [a, b] = [new Ring(joined, 3), new Ring(joined, 3)];
  const moved = { ...joined, segments: [{ ...first, epoch: 2 }, ...others] };
  assert.notEqual(a.steps.length, 0);
  assert.equal(new Ring(moved, 3, a).steps.at(-1), a.steps.at(-1), "nor is a step");
  assert.notEqual(b.steps.at(-1), a.steps.at(-1));
});

Deno.test("ring: an interval is cut where ranges start", () => {
  const ring = found(4, "equal-partitions", 8);
  const at = (eighths: number) => boundaryOf(2 * eighths, 16);
  const parts = (from: number, to: number) =>
    ring.partsOf({ start: at(from), end: at(to) }).map(({ start, end }) => [start, end]);
  const between = (...cuts: number[]) =>
    cuts.slice(1).map((cut, i) => [at(cuts[i] as number), at(cut)]);
  assert.deepEqual(parts(1, 4), between(1, 2, 3, 4));
  assert.deepEqual(parts(1.5, 2), between(1.5, 2));
  assert.deepEqual(parts(1.5, 2.5), between(1.5, 2, 2.5));
  assert.deepEqual(parts(6, 1), between(6, 7, 0, 1));
  assert.deepEqual(parts(2, 2), between(2, 3, 4, 5, 6, 7, 0, 1, 2));
  assert.equal(parts(2.5, 2.5).length, 9);
});

Deno.test("ring: a receiver takes the sender's slot, or the first that is free", () => {
  const base = withOwners(found(5, "equal-partitions", 8));
  const planned = new Ring(base, 3).planned(0);
  const [p0 = "", p1 = "", p2 = ""] = planned;
  const [x = "", y = ""] = base.members.map(({ id }) => id).filter((id) => !planned.includes(id));
  const next = (owners: readonly string[], slots?: readonly number[]) => {
    const held = { ...base.segments[0] as Segment, owners, epoch: 3 };
    const segment = slots === undefined ? held : { ...held, slots };
    const ring = new Ring({ ...base, segments: [segment, ...base.segments.slice(1)] }, 3);
    const [step, ...others] = ring.steps;
    assert.ok(step !== undefined && others.length === 0);
    const { owners: after, slots: taken, epoch } = ring.registerAfter(step);
    assert.deepEqual([step.range, epoch], [0, 4]);
    return { from: step.sender, to: step.receiver, after, taken };
  };
  assert.deepEqual(next([p0, x, p2]), { from: x, to: p1, after: planned, taken: undefined });
  assert.deepEqual(next([p0, x, p2], [2, 0, 1]).taken, [2, 0, 1]);
  assert.deepEqual(next([x, p2, y]), { from: x, to: p0, after: [p0, p2, y], taken: undefined });
  assert.deepEqual(next([p0, p2], [0, 2]), {
    from: null,
    to: p1,
    after: planned,
    taken: undefined,
  });
  assert.deepEqual(next([p0, p2], [1_024, 1_025]).taken, [1_024, 1_026, 1_025]);
  assert.deepEqual(next([p0, p1, x, p2]), { from: x, to: null, after: planned, taken: [0, 1, 3] });
  assert.deepEqual(next([p1, p0, p2]).after, planned, "only the order changes");
});

Deno.test("ring: primaries are one node of each zone, then the nearest others", () => {
  const primaries = (owners: string, n: number) => {
    const tokens = owners.split(" ").map((owner, i, { length }) => (
      { position: boundaryOf(i, length), owner, epoch: 1 }
    ));
    const members = ["a", "b", "c", "d"].map((id) => (
      { id, weight: 1, zone: id === "c" ? "z2" : "z1" }
    ));
    const state = { partitioning: "equal-partitions", partitions: 4, tokens, members } as const;
    return new Ring(state, n).primaries(0).join(" ");
  };
  assert.equal(primaries("a b c d", 2), "a c");
  assert.equal(primaries("a b d c", 3), "a b c");
  assert.equal(primaries("c a b d", 3), "c a b");
  assert.equal(primaries("a b c d", 4), "a b c d");
  assert.equal(primaries("a b c d", 1), "a");
});

Deno.test("ring: ranges start at partitions or tokens, and where owners differ", () => {
  const partitions = found(4, "equal-partitions", 8);
  assert.equal(partitions.isBoundary(boundaryOf(1, 3)), true);
  const tokens = found(4, "random-tokens", 0);
  const { position } = tokens.state.tokens[5] as Token;
  assert.equal(tokens.isBoundary(position), true);
  assert.equal(
    tokens.isBoundary(position.replace(/.$/, (digit) => digit === "0" ? "1" : "0")),
    false,
  );
  assert.equal(partitions.isMoving(0), false);
  const { segments, ...rest } = withOwners(partitions);
  const [first, ...others] = segments as [Segment, ...Segment[]];
  const moving = { ...first, owners: first.owners.toReversed() };
  const ring = new Ring({ ...rest, segments: [moving, ...others] }, 3);
  assert.deepEqual([0, 1].map((range) => ring.isMoving(range)), [true, false]);
});

Deno.test("ring: one without tokens belongs to nobody, and is refused", () => {
  const state = { partitioning: "random-tokens", partitions: 0, tokens: [], members: [] } as const;
  assert.throws(() => new Ring(state, 3), /Cannot index a ring without tokens/);
});

Deno.test("ring: with random tokens and equal partitions, a token where a partition ends comes next", () => {
  const owners = ["a", "b", "c", "d"];
  const tokens = owners.map((owner, i) => ({ position: boundaryOf(i, 4), owner, epoch: 1 }));
  const members = owners.map((id) => ({ id, weight: 1 }));
  const partitioning = "random-tokens-equal-partitions";
  const ring = new Ring({ partitioning, partitions: 4, tokens, members }, 2);
  const planned = Array.from(ring.ranges, (range) => ring.planned(range).join(""));
  assert.deepEqual(planned, ["bc", "cd", "da", "ab"]);
});

Deno.test("ring: the index over a state is made once for each N, and its version is a short digest", () => {
  const { state } = found(5, "equal-partitions", 8);
  assert.deepEqual([2, 3].map((n) => Ring.over(state, n).n), [2, 3]);
  assert.match(Ring.over(state, 3).version, /^[0-9a-f]{12}$/);
});

Deno.test("ring: the ranges of a node are those that it owns", () => {
  const ring = found(5, "equal-partitions", 16);
  for (const range of ring.ranges) {
    const owners = ring.state.members.map(({ id }) => id)
      .filter((id) => ring.rangesOf(id).includes(range));
    assert.deepEqual(owners, ring.primaries(range).toSorted());
  }
});

Deno.test("ring: shares of the circle, however small, and over its top", () => {
  const at = (digits: string) => digits.padEnd(32, "0");
  const shares = [["4", "c"], ["c", "4"], ["f", "08"], ["5", "5"], ["5", `5${"0".repeat(11)}1`]]
    .map(([start = "", end = ""]) => shareBetween(at(start), at(end)));
  assert.deepEqual(shares, [0.5, 0.5, 0.09375, 1, 2 ** -52]);
  const [low, high] = [`5${"0".repeat(30)}1`, `5${"0".repeat(30)}2`];
  assert.deepEqual([shareBetween(low, high), shareBetween(high, low)], [0, 1]);
});

Deno.test("ring: a preference list has every member, also while a leaving node holds tokens", () => {
  const plan = {
    partitioning: "equal-partitions",
    partitions: 16,
    tokensPerNode: 1,
    n: 2,
  } as const;
  const state = makeInitialRing(membersOf(5), plan, SeededRandom.from(1));
  const members = state.members.slice(1);
  const ring = new Ring({ ...state, members }, 2);
  for (const range of ring.ranges) {
    const listed = ring.preferenceList(range);
    assert.deepEqual(members.filter(({ id }) => !listed.includes(id)), []);
  }
});
