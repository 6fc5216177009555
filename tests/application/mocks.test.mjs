import "dynamo-simulator/globals";
import assert from "node:assert/strict";
import { test } from "node:test";
import axios from "axios";
import { fuzz, simulate } from "dynamo-simulator/simulation";
import express from "express";
import supertest from "supertest";

const PAYMENTS = "https://payments.invalid";

async function passesWithMock() {
  const options = { seeds: 15, nodes: 1, realSockets: "fail" };
  const { warnings } = await fuzz(options, async (cluster) => {
    cluster.process("shop", () =>
      express().post("/", async (_, response) => {
        const texts = [(await axios(PAYMENTS)).data, await (await fetch(PAYMENTS)).text()];
        const put = axios.put(`${cluster.urls[0]}/kv/order`, "7", { timeout: 500 });
        response.send(await put.then(() => `${texts}`, () => "failed"));
      }).listen(3000));
    const order = () => supertest("http://localhost:3000").post("/");
    for (let i = 0; i < 3; i++) await order().catch(() => {});
    await cluster.settle();
    await order().expect(200, "paid,paid");
  });
  assert.deepEqual(warnings, []);
  await assert.rejects(
    simulate({ nodes: 1 }, () => fetch("https://other.invalid")),
    /cannot reach/,
  );
}

test("msw mocks a service, and lets the rest through to the run", async () => {
  const [{ http }, { setupServer }] = [await import("msw"), await import("msw/node")];
  const server = setupServer(http.get(PAYMENTS, () => new Response("paid")));
  server.listen({ onUnhandledRequest: "bypass" });
  await passesWithMock().finally(() => server.close());
});

test("so does nock", async () => {
  const { default: nock } = await import("nock");
  nock(PAYMENTS).persist().get("/").reply(200, "paid");
  await passesWithMock().finally(() => nock.restore());
});
