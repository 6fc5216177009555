/** Tests the exchanges with the user's servers in the report of a failure. */
import "./mod.ts";
import assert from "node:assert/strict";
import http from "node:http";
import net from "node:net";
import {
  CALM,
  errorOf,
  quietly,
  serve,
  SHOP,
  statusOf,
  streaming,
  throws,
} from "../../tests/support/simulated_shop.ts";
import { fuzz } from "../client/simulation.ts";

/** Returns the lines of the report's requests, without their times. */
async function reportOf(run, options = {}) {
  const { message } = await errorOf(fuzz({ ...CALM, ...options }, async (cluster) => {
    assert.fail(await run(cluster) ?? "wrong");
  }));
  return message.split("\n").filter((line) => /^ {2}\d|request.*:$/.test(line))
    .map((line) => line.replace(/^ {2}[\d.]+ \S+: | until [^)]*/g, ""));
}

quietly("report: exchanges and handlers' errors stand among the store's requests", async () => {
  const lines = await reportOf(async (cluster) => {
    const client = cluster.client();
    cluster.process("shop", () =>
      serve(async ({ url }) => {
        await client.put(url.slice(1), "7");
        return url === "/bans" ? throws() : [201, "saved\n\u001b[0m"];
      }));
    await cluster.process("web", () => {}).run(() =>
      statusOf("/orders", { method: "POST", body: "tea" })
    );
    await statusOf("/bans");
  });
  assert.deepEqual(lines, [
    "Its 2 requests to the store, and its 2 requests to your servers:",
    "[web] shop POST /orders tea → 201 saved ·[0m",
    "[shop] n1 put orders = 7 without context → ok",
    "shop GET /bans → 500",
    "[shop] n1 put bans = 7 without context → ok",
    "[shop] error: TypeError: Cannot read properties of undefined (reading 'push')",
  ]);
});

quietly("report: an error that onError answers without logging it is listed, once", async () => {
  for (const onError of [undefined, () => new Response("sorry", { status: 400 })]) {
    const lines = await reportOf(async (cluster) => {
      cluster.process("shop", () => Deno.serve({ port: 3000, onError }, throws));
      await statusOf("/bans");
    });
    assert.match(lines.slice(2).join("|"), /^\[shop\] error: TypeError: [^|]*'push'\)$/);
  }
});

quietly("report: an answer that a crash or a timeout has lost is shown as lost", async () => {
  const lines = await reportOf(async (cluster) => {
    cluster.process("shop", () =>
      serve(async ({ url }) => {
        await cluster.sleep(100);
        if (url === "/paused") cluster.pause("shop");
        return 201;
      }));
    const paused = statusOf("/paused");
    const open = cluster.sleep(150).then(() => statusOf("/open"));
    await cluster.sleep(200);
    cluster.crash("shop");
    assert.deepEqual([await paused, await open], [0, 0]);
  });
  assert.deepEqual(lines.slice(1), [
    "shop GET /paused → 201, which did not reach the caller",
    "your test has caused a pause of process shop",
    "shop GET /open → no answer",
    "your test has caused a crash of process shop",
  ]);
});

quietly("report: an answer that has broken off is marked, and an open one is not", async () => {
  const lineOf = async (end) => (await reportOf(streaming(end)))[1];
  for (const end of [(reply) => reply.destroy(), (_, cluster) => cluster.crash("shop")]) {
    assert.equal(await lineOf(end), "shop GET /export → 200 id, which broke off");
  }
  assert.equal(await lineOf(() => {}), "shop GET /export → 200 id");
  assert.equal(
    await lineOf((reply) => reply.end("\r\n100\r\né")),
    "shop GET /export → 200 id 100 é",
  );
});

quietly("report: an answer that the caller has given up on is marked", async () => {
  const lines = await reportOf(async (cluster) => {
    cluster.process("shop", () => http.createServer((_, reply) => reply.write("id")).listen(3000));
    const response = await fetch(`${SHOP}/export`, { signal: AbortSignal.timeout(50) });
    await response.text();
  });
  assert.equal(lines[1], "shop GET /export → 200 id, which reached the caller only in part");
});

quietly("report: requests are not joined across a change, a crash or other headers", async () => {
  const lines = await reportOf(async (cluster) => {
    cluster.process("shop", () => serve(() => 200));
    for (const method of ["POST", "GET", "POST", "GET"]) await statusOf("/count", { method });
    await cluster.sleep(1);
    cluster.crash("shop");
    await cluster.restart("shop");
    await statusOf("/count");
    await statusOf("/count", { headers: { authorization: "bob" } });
  });
  assert.equal(lines.filter((line) => line.endsWith("/count → 200")).length, 6, lines.join("\n"));
});

quietly("report: an error page and a cut inside a character are shown as text", async () => {
  const bodies = {
    "/page": "<!DOCTYPE html><pre>&quot;a&quot; &lt; &#39;b&#39;</pre>",
    "/a": "é".repeat(2000),
    "/b": `x${"é".repeat(2000)}`,
  };
  const lines = await reportOf(async (cluster) => {
    cluster.process("shop", () => serve(({ url }) => [200, bodies[url]]));
    for (const path in bodies) await statusOf(path);
  });
  assert.equal(lines[1], `shop GET /page → 200 "a" < 'b'`);
  for (const line of lines.slice(2)) assert.match(line, /é…$/);
});

quietly("report: a cut is marked, and does not make different requests one", async () => {
  const lines = await reportOf(async (cluster) => {
    cluster.process(
      "shop",
      () => serve(({ url }) => [200, url === "/list" ? "a".repeat(3000) + "z" : ""]),
    );
    for (const id of [1, 2]) {
      await statusOf("/pay", { method: "POST", body: "a".repeat(80) + id + "z".repeat(80) });
    }
    await statusOf("/list");
    await statusOf("/pay", { method: "POST", body: "5", headers: { cookie: "x".repeat(2500) } });
  });
  assert.equal(lines[1], lines[2]);
  assert.match(lines[3], /→ 200 a+…a+…$/);
  assert.equal(lines[4], "shop POST /pay … → 200");
});

quietly("report: a read stands after the change before it, and a named path is kept", async () => {
  const lines = await reportOf(async (cluster) => {
    cluster.process("shop", () => serve(() => 200));
    await statusOf("/balance/user:ann/?all");
    for (const value of "abcdefghijkl") {
      await statusOf(`/flag/${value}`, { method: "PUT" });
      await statusOf("/flag");
    }
    for (const page of "abcdefghijkl") await statusOf(`/balance?${page}`);
    for (const value of ["on", "off"]) {
      await statusOf(`/flag/${value}`, { method: "PUT" });
      await statusOf("/flag");
    }
    return "wrong at /balance/user:ann/";
  });
  assert.equal(lines[1], "shop GET /balance/user:ann/?all → 200");
  assert.deepEqual(lines.slice(-2), ["shop PUT /flag/off → 200", "shop GET /flag → 200"]);
});

quietly("report: an answer whose beginning has arrived is not shown as lost", async () => {
  const lines = await reportOf(async (cluster) => {
    cluster.process("shop", () =>
      http.createServer((_, reply) => {
        reply.flushHeaders();
        cluster.pause("shop");
        reply.end();
      }).listen(3000));
    assert.equal(await statusOf("/half"), 200);
  });
  assert.ok(
    lines.includes("shop GET /half → 200, which reached the caller only in part"),
    `${lines}`,
  );
});

quietly(
  "report: a late repeat stands in its place, and a refused connection is listed",
  async () => {
    const lines = await reportOf(async (cluster) => {
      cluster.process("shop", () => serve(() => [200, "10"]));
      for (const _ of [1, 2]) await statusOf("/price");
      await cluster.client().put("price", "20");
      await statusOf("/price");
      cluster.crash("shop");
      await statusOf("/price");
    });
    assert.deepEqual(lines.slice(1), [
      "shop GET /price → 200 10 (2 times)",
      "n1 put price = 20 without context → ok",
      "shop GET /price → 200 10",
      "your test has caused a crash of process shop",
      "error: the connection to localhost:3000 was refused",
    ]);
  },
);

quietly("report: of many exchanges, it keeps the named, the failed and the latest", async () => {
  const lines = await reportOf(async (cluster) => {
    cluster.process("shop", () => serve(({ url }) => url === "/o5" ? 502 : 200));
    for (let i = 0; i < 40; i++) await statusOf(`/o${i}`);
    for (let i = 0; i < 5; i++) await statusOf("/health");
    return "o2 is lost";
  });
  assert.match(lines[0], /and 14 of its 45 requests to your servers:$/);
  assert.deepEqual(lines.slice(1, 3), ["shop GET /o2 → 200", "shop GET /o5 → 502"]);
  assert.equal(lines.at(-1), "shop GET /health → 200 (5 times)");
});

quietly(
  "report: interim answers and reused connections keep requests and answers paired",
  async () => {
    const lines = await reportOf(async (cluster) => {
      cluster.process("shop", () => serve(({ url }) => [Number(url.slice(1)), new Uint8Array(3)]));
      const socket = net.connect(3000).resume();
      socket.write(
        "PUT /201 HTTP/1.1\r\nhost: a\r\nexpect: 100-continue\r\ncontent-length: 2\r\n\r\n",
      );
      await cluster.sleep(50);
      socket.write("hi");
      await cluster.sleep(50);
      socket.write("GET /404 HTTP/1.1\r\nhost: a\r\n\r\n");
      await cluster.sleep(50);
    });
    assert.deepEqual(lines.slice(1), ["shop PUT /201 hi → 201", "shop GET /404 → 404"]);
  },
);

quietly(
  "report: a named path is found although it is encoded, and similar ones are not",
  async () => {
    const lines = await reportOf(async (cluster) => {
      cluster.process("shop", () => serve(() => 200));
      await statusOf("/api/files/zoë.pdf");
      for (const path of ["/api/files/zoë", "/files/zoë.pdf", "/api", "/%", "/", "/api/files/zo"]) {
        for (const page of "abcdefghijkl") await statusOf(`${path}?${page}`);
      }
      return "wrong at [http://shop/api/files/zoë.pdf]";
    });
    assert.equal(lines[1], "shop GET /api/files/zo%C3%AB.pdf → 200");
  },
);
