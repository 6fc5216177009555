// Tests `orders.mjs` through supertest, while the service and its store both fail.
// Run `npm install express axios supertest`, and then `node --test orders.test.mjs`.
// To see it fail, swap the two puts of the service.
import "dynamo-simulator/globals";
import assert from "node:assert/strict";
import { test } from "node:test";
import { fuzz } from "dynamo-simulator/simulation";
import request from "supertest";
import { createApp } from "./orders.mjs";

test("a confirmed order is stored, and every order has its outbox entry", async () => {
  await fuzz({ seeds: 100, nodes: 3, strict: true, realSockets: "fail" }, async (cluster) => {
    cluster.process("orders", () => createApp(cluster.urls).listen(3000));

    const statuses = [];
    for (const id of [0, 1, 2]) {
      const placing = request("http://localhost:3000").put(`/orders/${id}`).send({ item: "tea" });
      statuses.push(await placing.then(({ status }) => status, () => "no answer"));
    }

    await cluster.settle();
    const isStored = async (key) => (await cluster.client().get(key)).found;
    for (const [id, status] of statuses.entries()) {
      const hasOrder = await isStored(`order:${id}`);
      cluster.sometimes("an order is confirmed", status === 201);
      if (status === 201) assert.ok(hasOrder, `order:${id} is lost`);
      cluster.sometimes("an unconfirmed order is stored", hasOrder && status !== 201);
      if (hasOrder) assert.ok(await isStored(`outbox:${id}`), `order:${id} has no outbox entry`);
    }
    await request("http://localhost:3000").put("/orders/last").send({ item: "jam" }).expect(201);
  });
});
