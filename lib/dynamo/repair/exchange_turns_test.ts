/** Tests the order of peers for exchanges: all take turns, but a peer that is back goes first. */
import assert from "node:assert/strict";
import { SeededRandom } from "../../random/seeded.ts";
import { NodeContext } from "../node_context.ts";
import { makeInitialRing } from "../ring/initial_ring.ts";
import { clusterConfig } from "../types/config.ts";
import { ExchangeTurns } from "./exchange_turns.ts";

const PEERS = ["n2", "n3", "n4", "n5"];

function nodeOf(n = 3, partitions = 128): NodeContext {
  const config = clusterConfig({ n, r: 1, w: 1, partitions });
  const members = ["n1", ...PEERS].map((id) => ({
    id,
    url: `http://${id}`,
    weight: 1,
    dataId: "d1",
  }));
  const ring = makeInitialRing(members, config, SeededRandom.from(7));
  const boot = { self: "n1", dataId: "d1", incarnation: 1, bootNumber: 0, writes: 0 };
  const node = new NodeContext({ config, members, ring }, SeededRandom.from(7), boot, undefined);
  for (const peer of PEERS) node.detector.watch(peer, 1_000_000, 0);
  node.out.open(0, []);
  return node;
}

function take(turns: ExchangeTurns, count: number): string[] {
  return Array.from({ length: count }, () => {
    const peer = turns.next() ?? "none";
    turns.onBegun(peer);
    return peer;
  });
}

Deno.test("exchanges: each round has every co-owner once", () => {
  const order = take(new ExchangeTurns(nodeOf()), 2 * PEERS.length);
  assert.deepEqual(order.slice(0, PEERS.length).toSorted(), PEERS);
  assert.deepEqual(order.slice(PEERS.length), order.slice(0, PEERS.length));
});

Deno.test("exchanges: peers that were believed down and are back come first, once", () => {
  const node = nodeOf();
  const turns = new ExchangeTurns(node);
  const [next = ""] = take(new ExchangeTurns(nodeOf()), 1);
  const [one = "", other = ""] = PEERS.filter((peer) => peer !== next);
  for (const peer of [other, one]) node.liveness.onFailure(peer, true);
  assert.equal(turns.returned(), undefined, "they are still down");
  for (const peer of [other, one]) node.liveness.onContact(peer);
  assert.deepEqual(take(turns, 3), [one, other, next]);
  assert.equal(turns.returned(), undefined);
});

Deno.test("exchanges: only nodes that own ranges together are compared", () => {
  assert.equal(new ExchangeTurns(nodeOf(1)).next(), undefined);
  const node = nodeOf(2, 5);
  const turns = new ExchangeTurns(node);
  const coOwners = PEERS.filter((peer) => turns.shared(peer).length > 0);
  assert.equal(coOwners.length, 2, "the neighbours on the ring");
  for (const peer of PEERS) node.liveness.returned.add(peer);
  assert.deepEqual(take(turns, 4).toSorted(), [...coOwners, ...coOwners].toSorted());
});
