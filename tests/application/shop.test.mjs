import "dynamo-simulator/globals";
import assert from "node:assert/strict";
import process from "node:process";
import { test } from "node:test";
import { fuzz } from "dynamo-simulator/simulation";
import { startCluster } from "dynamo-simulator/testing";
import { createShop } from "./shop.mjs";

const ordersWith = (bug) => async (cluster) => {
  const shop = createShop(cluster.urls, bug);
  const list = async () => {
    const answer = await shop.request("/ann/orders");
    return answer.ok ? await answer.json() : null;
  };
  await shop.request("/ann/orders/bread", { method: "POST" });
  const placed = [];
  for (const item of ["milk", "eggs", "tea", "jam"]) {
    if ((await shop.request(`/ann/orders/${item}`, { method: "POST" })).ok) placed.push(item);
  }
  await cluster.settle?.();
  const items = await list();
  for (const item of placed) assert.ok(items.includes(item), `${item} is lost`);
  assert.equal(new Set(items).size, items.length, "an order is doubled");
};

/**
 * Fuzzes the shop's listing of orders. Strict quorums overlap, so every successful listing must
 * include the order that `setup` placed.
 */
const listsWith = (bug) =>
  fuzz({
    seeds: 100,
    config: { sloppy: false },
    async setup(cluster) {
      const shop = createShop(cluster.urls, bug);
      assert.ok((await shop.request("/ann/orders/bread", { method: "POST" })).ok);
      return shop;
    },
  }, async (_cluster, shop) => {
    for (let i = 0; i < 4; i++) {
      const answer = await shop.request("/ann/orders");
      if (answer.ok) assert.deepEqual(await answer.json(), ["bread"], "the list is wrong");
    }
  });

test("each planted bug is found, and repeats", async () => {
  for (
    const [found, message] of [
      [() => fuzz({}, ordersWith("the first sibling wins")), /^\w+ is lost\n/],
      [() => fuzz({}, ordersWith("each try has a new id")), /^an order is doubled\n/],
      [() => listsWith("an error is an empty list"), /^the list is wrong\n/],
    ]
  ) {
    const error = await found().then(assert.fail, (error) => error);
    assert.match(error.message, message);
    assert.doesNotMatch(error.message, /did not repeat/);
  }
});

test("the right service passes, without a warning", async () => {
  const seeds = Number(process.env.SEEDS ?? 60);
  for (const { warnings, operations } of [await fuzz({ seeds }, ordersWith()), await listsWith()]) {
    assert.deepEqual(warnings, []);
    assert.ok(operations.failed > 0);
  }
});

test("the same test passes on processes", async () => {
  const cluster = await startCluster({ nodes: 3 });
  await ordersWith()(cluster).finally(() => cluster.stop());
});
