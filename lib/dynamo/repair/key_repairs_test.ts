/** Tests which records a periodic exchange leaves to a refill, and that none waits for ever. */
import assert from "node:assert/strict";
import type { NodeContext } from "../node_context.ts";
import { type DifferingKey, Exchange } from "./exchange.ts";
import { KeyRepairs } from "./key_repairs.ts";

const TIMEOUT_US = 2_000_000;

/** Returns a node that copies its only range from n2, and an exchange that compares that range. */
function refilling() {
  const up = new Set(["n2"]);
  const orders = new Set<number>();
  const node = {
    config: { timeoutMs: TIMEOUT_US / 1_000 },
    counters: { keysTaken: 0 },
    liveness: { isUp: (id: string) => up.has(id) },
    out: { now: 0 },
    recovery: { holdings: { copies: new Map([[0, { sources: ["n2"] }]]) } },
    ring: { range: () => ({ start: 0 }) },
  };
  const repairs = new KeyRepairs(node as unknown as NodeContext, { orders, onRepairOver() {} });
  const exchange = new Exchange(1, "n3", "grid", 0, 1);
  exchange.onRoots([0]);
  exchange.next(1);
  const skips = (behind: DifferingKey["behind"]) =>
    repairs.isLeftToOthers(exchange, { key: "k", atPeer: behind !== "theirs", bytes: 0, behind });
  return { node, up, orders, exchange, skips };
}

Deno.test("key repairs: only what a copying node lacks is left to its copy", () => {
  const { node, exchange, skips } = refilling();
  assert.deepEqual([skips("own"), skips("theirs"), skips(null)], [true, false, false]);
  node.recovery.holdings.copies.clear();
  exchange.isPeerCopying = true;
  assert.deepEqual([skips("own"), skips("theirs"), skips(null)], [false, true, false]);
});

Deno.test("key repairs: an operator's exchange leaves nothing to a copy", () => {
  const { orders, exchange, skips } = refilling();
  exchange.isPeerCopying = true;
  orders.add(exchange.id);
  assert.deepEqual([skips("own"), skips("theirs")], [false, false]);
});

Deno.test("key repairs: nothing is left to a copy that is stalled, or has no source up", () => {
  const { node, up, skips } = refilling();
  assert.equal(skips("own"), true);
  node.out.now += 9 * TIMEOUT_US;
  assert.equal(skips("own"), true);
  node.out.now += TIMEOUT_US;
  assert.equal(skips("own"), false);
  node.counters.keysTaken++;
  assert.equal(skips("own"), true);
  up.clear();
  assert.equal(skips("own"), false);
});
