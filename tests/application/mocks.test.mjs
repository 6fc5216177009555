import "dynamo-simulator/globals";
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { once } from "node:events";
import http from "node:http";
import https from "node:https";
import net from "node:net";
import { test } from "node:test";
import { promisify } from "node:util";
import axios from "axios";
import { fuzz, simulate } from "dynamo-simulator/simulation";
import express from "express";
import supertest from "supertest";
import undici from "undici";

const PAYMENTS = "https://payments.invalid";
const ONE = { nodes: 1, realSockets: "fail" };

/** Each function mocks a URL with the text that `answer` gives, and returns how to stop that. */
const MOCKS = {
  async msw(url, answer) {
    const [{ http }, { setupServer }] = [await import("msw"), await import("msw/node")];
    const server = setupServer(http.get(url, async () => new Response(await answer())));
    server.listen({ onUnhandledFrame: "bypass" });
    return { [Symbol.dispose]: () => server.close() };
  },
  async nock(url, answer) {
    const { default: nock } = await import("nock");
    if (!nock.isActive()) nock.activate();
    nock(url).persist().get("/").reply(200, async () => await answer());
    return { [Symbol.dispose]: () => (nock.cleanAll(), nock.restore()) };
  },
};

const sleep = (ms) => new Promise((wake) => setTimeout(wake, ms));

async function takesOrders(cluster) {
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
}

/** Gives a request up when its socket is idle. Returns the times of its last events. */
async function timesOfIdle(client, url) {
  const start = Date.now();
  const request = client.get(url, { timeout: 500 });
  const timeOf = (event) =>
    new Promise((done) => request.on(event, () => done(Date.now() - start)));
  request.on("timeout", () => request.destroy());
  return await Promise.all(["timeout", "error", "close"].map(timeOf));
}

for (const [name, mock] of Object.entries(MOCKS)) {
  test(`${name} mocks a service, and lets the rest through to the run`, async () => {
    using _mock = await mock(PAYMENTS, () => "paid");
    const { warnings } = await fuzz({ ...ONE, seeds: 15 }, takesOrders);
    assert.deepEqual(warnings, []);
    await assert.rejects(simulate(ONE, () => fetch("https://other.invalid")), /cannot reach/);
  });

  test(`${name}'s pooled sockets do not outlast a run`, async () => {
    using _mock = await mock(PAYMENTS, () => "paid");
    const { warnings } = await fuzz({ ...ONE, seeds: 3, kinds: [] }, async (cluster) => {
      await axios(PAYMENTS);
      const { body } = await undici.request(`${cluster.urls[0]}/kv/k`, {
        method: "PUT",
        body: "v",
      });
      await body.text();
    });
    assert.deepEqual(warnings, []);
    assert.deepEqual(https.globalAgent.freeSockets, { __proto__: null });
  });

  test(`${name}'s sockets time out and close in virtual time`, async () => {
    for (const [client, url] of [[https, PAYMENTS], [http, "http://payments.invalid"]]) {
      using _mock = await mock(url, async () => await sleep(10_000) ?? "late");
      const { value, warnings } = await simulate(ONE, () => timesOfIdle(client, url));
      assert.deepEqual({ value, warnings }, { value: [500, 500, 500], warnings: [] }, url);
    }
  });

  test(`${name} opens no real connection`, async () => {
    let connections = 0;
    await using server = net.createServer((socket) => (connections++, socket.destroy()));
    await once(server.listen(0, "127.0.0.1"), "listening");
    const url = `http://127.0.0.1:${server.address().port}`;
    using _mock = await mock(url, () => "paid");
    const { value } = await simulate(ONE, async () => (await axios(url)).data);
    assert.deepEqual({ value, connections }, { value: "paid", connections: 0 });
  });

  test(`real work in an answer of ${name} is still a race`, async () => {
    let release;
    const child = new Promise((resolve) => release = resolve).then(() =>
      promisify(execFile)("true")
    );
    using _mock = await mock(PAYMENTS, async () => await child && `paid at ${Date.now()}`);
    const pay = () => Promise.all([axios(PAYMENTS), sleep(1_000).then(release)]);
    const { warnings } = await simulate(ONE, pay);
    assert.match(warnings.join(), /has raced with real work: .*mocks.test.mjs/);
  });
}
