import "dynamo-simulator/globals";
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import dgram from "node:dgram";
import { once } from "node:events";
import http from "node:http";
import http2 from "node:http2";
import net from "node:net";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import zlib from "node:zlib";
import axios from "axios";
import { fuzz, simulate } from "dynamo-simulator/simulation";
import express from "express";
import fastify from "fastify";
import got from "got";
import nodeFetch from "node-fetch";
import supertest from "supertest";
import undici from "undici";

const ONE = { nodes: 1, realSockets: "fail" };
const APP = "http://localhost:3000";

const fetched = (fetch) => async (url, ms, method, body) =>
  (await fetch(url, { method, body, signal: AbortSignal.timeout(ms) })).text();

/**
 * HTTP client libraries. Each function returns the response's text, and sets a timeout in its
 * library's own way.
 */
const CLIENTS = {
  axios: async (url, timeout, method, data) => (await axios({ url, timeout, method, data })).data,
  got: (url, socket, method = "GET", body) =>
    got(url, { method, body, timeout: { socket }, retry: { limit: 0 } }).text(),
  undici: async (url, headersTimeout, method, body) =>
    (await undici.request(url, { method, body, headersTimeout })).body.text(),
  "node-fetch": fetched(nodeFetch),
  fetch: fetched(fetch),
};

// The errors of Deno's `fetch` have no code, only words.
const hasCode = (pattern) => (error) =>
  pattern.test(error.cause?.code ?? error.code ?? error.cause?.message);

for (const [name, ask] of Object.entries(CLIENTS)) {
  test(`${name}: it reaches a node, is refused, and times out, in every run alike`, async () => {
    const run = async (cluster) => {
      const url = `${cluster.urls[0]}/kv/k`;
      await ask(url, 3_000, "PUT", "crème");
      assert.equal(await ask(`${url}?raw`, 3_000), "crème");
      await cluster.kill("n1");
      for (const _ of ["kept", "new"]) {
        await assert.rejects(ask(url, 3_000), hasCode(/ECONNREFUSED|Connection refused/));
      }
      await cluster.restart("n1");
      cluster.pause("n1");
      const startMs = cluster.nowMs;
      await assert.rejects(ask(url, 3_000));
      return cluster.nowMs - startMs;
    };
    const [first, second] = [await simulate(ONE, run), await simulate(ONE, run)];
    assert.ok(first.value >= 2_990 && first.value < 4_000, `${first.value}`);
    assert.deepEqual(second, first);
  });

  test(`${name}: a crash silences its caller, breaks its server, and spares other processes`, async () => {
    const seen = [];
    await simulate(ONE, async (cluster) => {
      cluster.process("server", () =>
        http.createServer(async ({ url }, response) => {
          if (url === "/broken") response.on("close", () => seen.push("server"));
          response.end(await sleep(100, "hello"));
        }).on("close", () => seen.push("closed")).listen(3000));
      const [a, b] = ["a", "b"].map((name) => cluster.process(name, () => {}));
      await a.run(() => ask(APP, 3_000));
      await sleep(5);
      const other = b.run(() => ask(APP, 3_000));
      await a.run(() => void ask(APP, 3_000).finally(() => seen.push("client")));
      await sleep(50);
      cluster.crash("a");
      assert.equal(await other, "hello");
      const broken = ask(`${APP}/broken`, 3_000);
      await sleep(50);
      cluster.crash("server");
      await assert.rejects(broken, hasCode(/ECONNRESET|UND_ERR_SOCKET|connection closed/));
      await sleep(5);
      await assert.rejects(ask(APP, 3_000), hasCode(/ECONNREFUSED|Connection refused/));
      await cluster.restart("server");
      cluster.pause("server", 10_000);
      await assert.rejects(b.run(() => ask(APP, 3_000)));
      assert.equal(await ask(APP, 30_000), "hello");
    });
    await sleep(1);
    assert.deepEqual(seen, []);
  });

  test(`${name}: under drawn faults, each seed repeats`, async () => {
    const runs = [];
    const run = async (cluster) => {
      const steps = [];
      runs.push(steps);
      await Promise.all(["a", "b"].map(async (name) => {
        const process = cluster.process(name, () => {});
        for (const key of "xyz") {
          const put = process.run(() => ask(`${cluster.urls[0]}/kv/${key}`, 2_000, "PUT", name));
          steps.push(await put.then(() => "ok", ({ code }) => code), cluster.nowMs);
        }
      }));
    };
    const seeds = Number(globalThis.process.env.SEEDS ?? 15);
    assert.deepEqual((await fuzz({ ...ONE, seeds }, run)).warnings, []);
    const first = runs.splice(0);
    await fuzz({ ...ONE, seeds }, run);
    assert.deepEqual(runs, first);
    assert.ok(runs.flat().includes("crashed"));
  });
}

test("Express and Fastify serve supertest, and an idle timer lets no time run away", async () => {
  const stacks = [
    (handler) => express().get("/", async (_, response) => response.send(await handler())),
    (handler) => fastify().get("/", handler).listen({ port: 0 }),
  ];
  for (const stack of stacks) {
    const { value } = await simulate(ONE, async (cluster) => {
      setInterval(() => {}, 60_000).unref();
      const app = await stack(() => sleep(700, `${new Date().getUTCFullYear()}`));
      await supertest(app).get("/").expect(200, "2025");
      return cluster.nowMs;
    });
    assert.ok(value > 700 && value < 710, `${value}`);
  }
});

test("a connection is kept alive until it has been idle for too long", async () => {
  for (const ask of [CLIENTS.axios, CLIENTS.undici]) {
    await simulate(ONE, async () => {
      let connections = 0;
      const server = http.createServer((_, response) => response.end()).listen(3000);
      server.on("connection", () => connections++);
      const after = (ms) => sleep(ms).then(() => ask(APP, 3_000)).then(() => connections);
      assert.deepEqual([await after(1), await after(1_000), await after(200_000)], [1, 1, 2]);
      await once(server.close(), "close");
    });
  }
});

test("fetch follows a server's redirect, and zlib takes no time", async () => {
  const text = "crème ".repeat(100_000);
  await simulate(ONE, async (cluster) => {
    express()
      .post("/", (_, response) => response.redirect(303, "/packed"))
      .get(
        "/packed",
        async (_, response) =>
          response.set("content-encoding", "gzip").send(await promisify(zlib.gzip)(text)),
      )
      .listen(3000);
    for (const ask of [CLIENTS.fetch, CLIENTS.axios]) {
      assert.ok(await ask(APP, 50, "POST", "x") === text);
    }
    assert.equal((await fetch(APP, { method: "POST", redirect: "manual" })).status, 303);
    await assert.rejects(promisify(zlib.gunzip)("not packed"), { code: "Z_DATA_ERROR" });
    assert.ok(cluster.nowMs < 20);
  });
});

test("a writer waits for a slow reader, and half a connection can stay open", async () => {
  await simulate(ONE, async (cluster) => {
    const server = net.createServer({ allowHalfOpen: true }, async (socket) => {
      let bytes = 0;
      await sleep(1_000);
      socket.on("data", ({ length }) => bytes += length).on("end", () => socket.end(`${bytes}`));
    }).listen();
    const socket = net.connect(server.address().port);
    for (let i = 0; i < 50; i++) {
      await new Promise((done) => socket.write(Buffer.alloc(100_000), done));
    }
    assert.ok(cluster.nowMs > 1_000);
    assert.equal(`${await socket.end().toArray()}`, "5000000");
    const second = net.createServer().listen(server.address().port);
    await assert.rejects(once(second, "listening"), { code: "EADDRINUSE" });
  });
});

test("a server that the function starts once serves all seeds", async () => {
  let server;
  await fuzz({ ...ONE, seeds: 3, kinds: [] }, async () => {
    server ??= http.createServer((_, response) => response.end("mock")).listen(0);
    const url = `http://127.0.0.1:${server.address().port}`;
    const app = express().get("/", async (_, response) => response.send((await axios(url)).data));
    await supertest(app).get("/").expect(200, "mock");
  });
  await promisify(server.close).call(server);
});

test("a real socket gives one warning, or fails and sends nothing, also if it is open already", async () => {
  let calls = 0;
  const server = http.createServer((_, response) => response.end(`call ${++calls}`));
  await once(server.listen(0, "127.0.0.1"), "listening");
  const address = `127.0.0.1:${server.address().port}`;
  const calm = { nodes: 1, seeds: 2, kinds: [] };
  try {
    for (const ask of [CLIENTS.axios, CLIENTS.undici]) {
      const call = () => ask(`http://${address}`, 0);
      const { warnings } = await fuzz(calm, async () => assert.match(await call(), /^call/));
      assert.deepEqual(warnings.map((text) => text.includes(address)), [true]);
      await call();
      await sleep(1);
      const before = calls;
      await assert.rejects(
        fuzz({ ...calm, ...ONE }, () => call().catch(() => {})),
        new RegExp(address),
      );
      assert.equal(await call(), `call ${before + 1}`);
    }
  } finally {
    server.close().closeAllConnections();
  }
  const udp = dgram.createSocket("udp4");
  await once(udp.bind(0, "127.0.0.1"), "listening");
  const { port } = udp.address();
  await assert.rejects(
    simulate(ONE, () => udp.send("x", port, "127.0.0.1")),
    new RegExp(`:${port} .UDP`),
  )
    .finally(() => udp.close());
});

test("requests that wait in the pool of a process die with it", async () => {
  const pools = [
    (httpAgent = new http.Agent({ maxSockets: 1 })) => (path) => axios(APP + path, { httpAgent }),
    (pool = new undici.Pool(APP, { connections: 1 })) => (path) =>
      pool.request({ path, method: "GET" }),
  ];
  for (const start of pools) {
    await simulate(ONE, async (cluster) => {
      const seen = [];
      http.createServer(({ url }, response) => {
        seen.push(url);
        setTimeout(() => response.end(), 100);
      }).listen(3000);
      await cluster.process("shop", start).run((get) => {
        for (const path of ["/x", "/y", "/z"]) get(path).finally(() => seen.push("dead code"));
      });
      await sleep(50);
      cluster.crash("shop");
      await sleep(1_000);
      assert.deepEqual(seen, ["/x"]);
    });
  }
});

test("a request waits for a process that is starting, and finds it after a restart or a pause", async () => {
  for (const ask of Object.values(CLIENTS)) {
    await simulate(ONE, async (cluster) => {
      cluster.process(
        "shop",
        () => sleep(300).then(() => fastify().get("/", () => "up").listen({ port: 3000 })),
      );
      assert.equal(await ask(APP, 3_000), "up");
      cluster.process(
        "quick",
        () => http.createServer((_, response) => response.end("up")).listen(3001),
      );
      const paused = () => (cluster.pause("quick"), sleep(9_000).then(cluster.settle));
      for (const act of [() => {}, () => cluster.restart("quick"), paused]) {
        await act();
        assert.equal(await ask("http://localhost:3001", 3_000), "up");
      }
      cluster.process("stuck", () => new Promise(() => {}));
      await assert.rejects(
        ask("http://localhost:3002", 30_000),
        hasCode(/ECONNREFUSED|Connection refused/),
      );
    });
  }
});

test("an HTTP/2 session that is open already does not leave a run in silence", async () => {
  const server = http2.createServer((_, response) => response.end());
  await once(server.listen(0, "127.0.0.1"), "listening");
  const address = `127.0.0.1:${server.address().port}`;
  const session = http2.connect(`http://${address}`);
  const call = () => session.request().toArray();
  await call();
  await assert.rejects(simulate(ONE, call), new RegExp(address))
    .finally(() => (session.destroy(), server.close()));
});

test("a body that breaks off is a TypeError for fetch", async () => {
  await simulate(ONE, async (cluster) => {
    cluster.process(
      "shop",
      () => http.createServer((_, response) => response.write("half")).listen(3000),
    );
    const response = await fetch(APP);
    cluster.crash("shop");
    await assert.rejects(response.text(), {
      name: "TypeError",
      message: /^terminated$|^error reading a body/,
    });
  });
});

test("a wait for a start obeys timeouts and crashes, and also a process that is declared later is found", async () => {
  const pool = new undici.Pool(APP, { connections: 1 });
  await simulate(ONE, async (cluster) => {
    const early = cluster.process("early", () => CLIENTS.fetch(APP, 9_000));
    cluster.process(
      "late",
      () =>
        sleep(3_000).then(() =>
          http.createServer((_, response) => response.end("up")).listen(3000)
        ),
    );
    cluster.process("dies", () => void pool.request({ path: "/", method: "GET" }));
    await assert.rejects(CLIENTS.fetch(APP, 200), { name: "TimeoutError" });
    await once(net.connect({ port: 3000, timeout: 200 }), "timeout");
    assert.equal(cluster.nowMs, 400);
    cluster.crash("dies");
    assert.equal(await early.run((text) => text), "up");
    assert.equal((await pool.request({ path: "/", method: "GET" })).statusCode, 200);
  });
});

test("a start that never returns hides no server of the test, and a real server ends with its process", async () => {
  const mock = http.createServer((_, response) => response.end("mock"));
  await once(mock.listen(0, "127.0.0.1"), "listening");
  const { value: server } = await simulate({ nodes: 1 }, async (cluster) => {
    cluster.process("worker", () => new Promise(() => {}));
    assert.equal(await CLIENTS.axios(`http://127.0.0.1:${mock.address().port}`, 0), "mock");
    return cluster.process("shop", () => http2.createServer().listen(0, "127.0.0.1").unref())
      .run((server) => once(server, "listening").then(() => server));
  }).finally(() => mock.close().closeAllConnections());
  assert.equal(server.listening, false);
});
