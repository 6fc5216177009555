import assert from "node:assert/strict";
import type { Life } from "../types/life.ts";
import { GossipCore, lineOf, type NodeState, stateOf as stateIn } from "./gossip_core.ts";

const LIFE: Life = { dataId: "d1", incarnation: 1, bootNumber: 0, writes: 0 };

function gossipOf(id: string, life = LIFE): GossipCore {
  return new GossipCore(id, life, 1_000, false);
}

function stateOf(id: string, heartbeat: number): NodeState {
  return { id, ...LIFE, heartbeat, intervalMs: 1_000 };
}

Deno.test("gossip: after one exchange both sides have the newer state of every node", () => {
  const [a, b] = [gossipOf("a"), gossipOf("b")];
  a.absorb([stateOf("c", 5), stateOf("d", 2)]);
  b.absorb([stateOf("c", 3), stateOf("d", 7)]);
  const { newer, wanted } = b.compare(a.digest());
  assert.deepEqual(wanted, ["a", "c"]);
  assert.deepEqual(a.absorb(newer).map((news) => news.state.id).toSorted(), ["b", "d"]);
  b.absorb(a.statesOf(wanted));
  assert.deepEqual(a.digest(), b.digest());
});

Deno.test("gossip: a restarted node learns of its earlier life, and is accepted with a higher incarnation", () => {
  for (const heartbeat of [1, 900]) {
    const later = gossipOf("a", { ...LIFE, bootNumber: 7 });
    later.beat();
    const peer = gossipOf("b");
    peer.absorb([stateOf("a", heartbeat)]);
    const { newer } = peer.compare(later.digest());
    assert.ok(newer.some((state) => state.id === "a" && state.bootNumber === 0));
    assert.deepEqual(
      later.absorb(newer.filter(({ id }) => id === "a")),
      [],
      "only this node reports it",
    );
    later.describe({ ...LIFE, bootNumber: 7, incarnation: 2 }, "unconfirmed");
    assert.equal(later.own().status, "unconfirmed");
    assert.equal(peer.absorb([later.own()])[0]?.restarted, true);
  }
});

Deno.test("gossip: the adaptive interval shrinks with changes and grows without, within its bounds", () => {
  const gossip = new GossipCore("a", LIFE, 1_000, true);
  gossip.onChange();
  gossip.adapt();
  assert.equal(gossip.intervalMs, 250);
  for (let i = 0; i < 50; i++) gossip.adapt();
  assert.equal(gossip.intervalMs, 4_000);
});

Deno.test("gossip: an interval that has begun stays as peers were told", () => {
  const gossip = new GossipCore("a", LIFE, 1_000, true);
  gossip.onChange();
  gossip.describe(LIFE, "recovering");
  assert.deepEqual([gossip.intervalMs, gossip.own().intervalMs], [1_000, 1_000]);
});

Deno.test("gossip: former members are neither remembered nor mentioned", () => {
  const gossip = gossipOf("a");
  gossip.absorb([stateOf("b", 5), stateOf("c", 2)]);
  gossip.keepOnly(new Set(["c"]));
  assert.deepEqual(gossip.digest().map(([id]) => id), ["a", "c"]);
});

Deno.test("gossip: what a node tells of itself, newer with each heartbeat", () => {
  const gossip = gossipOf("a");
  assert.deepEqual(gossip.own(), stateOf("a", 1));
  gossip.beat(7);
  assert.deepEqual(gossip.own(), { ...stateOf("a", 2), writes: 7 });
  gossip.beat();
  assert.deepEqual(gossip.own(), { ...stateOf("a", 3), writes: 7 });
  gossip.onChange();
  gossip.adapt();
  assert.equal(gossip.intervalMs, 1_000, "it is fixed");
});

Deno.test("gossip: of two states the higher incarnation is newer, then the higher heartbeat", () => {
  const gossip = gossipOf("self");
  const known = { ...stateOf("a", 5), incarnation: 3 };
  gossip.absorb([known]);
  const compared = (incarnation: number, heartbeat: number, bootNumber = 0) => {
    const { newer, wanted } = gossip.compare([["a", incarnation, heartbeat, bootNumber]]);
    const absorbed = gossipOf("self");
    absorbed.absorb([known]);
    const news = absorbed.absorb([{ ...known, incarnation, heartbeat }]);
    return [newer.some(({ id }) => id === "a"), wanted, news.map(({ restarted }) => restarted)];
  };
  assert.deepEqual(compared(3, 5), [false, [], []]);
  assert.deepEqual(compared(3, 4), [true, [], []]);
  assert.deepEqual(compared(3, 6), [false, ["a"], [false]]);
  assert.deepEqual(compared(4, 1), [false, ["a"], [true]]);
  assert.deepEqual(compared(2, 9), [true, [], []]);
  assert.deepEqual(compared(3, 5, 1), [true, [], []], "another boot is always told");
  assert.deepEqual(gossip.compare([]).newer.map(({ id }) => id), ["self", "a"]);
  assert.deepEqual(gossip.compare([["b", 1, 1, 0]]).wanted, ["b"]);
  assert.deepEqual(gossip.absorb([stateOf("b", 1)]).map(({ restarted }) => restarted), [false]);
});

Deno.test("gossip: the fingerprint is of all that is known but the counts", () => {
  const fingerprintAfter = (...states: NodeState[]) => {
    const gossip = gossipOf("a");
    for (const state of states) {
      gossip.absorb([state]);
      gossip.known();
    }
    return gossip.known().fingerprint;
  };
  const [b, c] = [stateOf("b", 1), stateOf("c", 1)];
  const known = fingerprintAfter(b, c);
  assert.equal(fingerprintAfter(c, { ...b, heartbeat: 9, writes: 7 }), known);
  const others: Partial<NodeState>[] = [
    { incarnation: 2 },
    { dataId: "d2" },
    { bootNumber: 8 },
    { intervalMs: 250 },
    { status: "recovering" },
  ];
  for (const other of others) {
    assert.notEqual(fingerprintAfter(b, c, { ...b, heartbeat: 2, ...other }), known);
  }
  assert.notEqual(fingerprintAfter(b), known);
  const gossip = gossipOf("a");
  gossip.absorb([c, b]);
  assert.deepEqual(gossip.known().states.map(({ id }) => id), ["a", "b", "c"]);
  gossip.keepOnly(new Set(["b"]));
  assert.equal(gossip.known().fingerprint, fingerprintAfter(b));
});

Deno.test("gossip: the interval of others is theirs, or one's own before they are heard of", () => {
  const gossip = new GossipCore("a", LIFE, 1, true);
  gossip.absorb([{ ...stateOf("b", 1), intervalMs: 250 }]);
  assert.deepEqual([gossip.intervalUsOf("b"), gossip.intervalUsOf("c")], [250_000, 1_000]);
  gossip.onChange();
  gossip.adapt();
  assert.equal(gossip.intervalMs, 1);
  const slow = new GossipCore("a", LIFE, 1_000, true);
  slow.adapt();
  assert.equal(slow.intervalMs, 1_250);
});

Deno.test("gossip: a state is the same after its journey as a line", () => {
  const settled = stateOf("a", 3);
  for (const state of [settled, { ...settled, status: "unconfirmed" as const }]) {
    assert.deepEqual(stateIn(JSON.parse(JSON.stringify(lineOf(state)))), state);
  }
});

Deno.test("gossip: counts raise the lives that were told, and never a later one", () => {
  const gossip = gossipOf("a");
  const given = [stateOf("b", 5), stateOf("c", 5), stateOf("d", 5)];
  gossip.absorb(given);
  const told = gossip.known();
  const risen = (counts: number[]) =>
    gossip.advance(told, counts, (id) => id !== "d").map(({ state }) => state.id);
  assert.deepEqual(risen([9, 9, 7, 3, 5, 1, 9, 9]), ["b"]);
  assert.deepEqual(risen([1, 0, 6, 2, 5, 0, 5, 0]), [], "a late answer lowers nothing");
  assert.deepEqual(given[0], stateOf("b", 5));
  gossip.absorb([{ ...stateOf("c", 1), incarnation: 2 }]);
  assert.deepEqual(risen([1, 0, 8, 4, 900, 0, 5, 0]), ["b"]);
  assert.deepEqual(gossip.known().counts, [1, 0, 8, 4, 1, 0, 5, 0]);
});
