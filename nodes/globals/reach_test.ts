/** Tests what `fuzz` says that a test has reached: routes, conditions, and the report's exchanges. */
import "./mod.ts";
import assert from "node:assert/strict";
import fs from "node:fs";
import http from "node:http";
import net from "node:net";
import { fuzz, simulate } from "../client/simulation.ts";

const CALM = { seeds: 4, nodes: 1, kinds: [] };
const SHOP = "http://localhost:3000";
const errorOf = (call) => call.then(() => assert.fail("passed"), (error) => error);
const statusOf = (path, init) => fetch(SHOP + path, init).then(({ status }) => status, () => 0);

/** Serves the handler's status and body. It logs an error and answers 500, as frameworks do. */
const serve = (handler) =>
  http.createServer(async (request, response) => {
    try {
      const [status, body] = [await handler(request)].flat();
      response.writeHead(status).end(body);
    } catch (error) {
      console.error(error);
      response.writeHead(500).end();
    }
  }).listen(3000);

function quietly(name, test) {
  Deno.test(name, async () => {
    const { error, warn } = console;
    const stub = () => {};
    Object.assign(console, { error: stub, warn: stub });
    try {
      await test();
      assert.equal(console.error, stub, "console.error is watched only during a run");
    } finally {
      Object.assign(console, { error, warn });
    }
  });
}

async function warningsOf(handler, ask, { isInProcess = true, ...options } = {}) {
  const { warnings } = await fuzz({ ...CALM, ...options }, async (cluster) => {
    const start = () => serve((request) => request.url === "/" ? 200 : handler(request, cluster));
    if (isInProcess) cluster.process("shop", start);
    else start();
    await statusOf("/");
    await ask(cluster);
  });
  return warnings.join("|");
}

const throws = () => ({}).baned.push("ann");

quietly("routes: one that always fails is warned of, with its error", async () => {
  const ask = (cluster) => statusOf(`/bans/u${cluster.random()}/notes?at=x`, { method: "POST" });
  assert.match(
    await warningsOf(throws, ask),
    /^The route POST \/bans\/:id\/notes of process shop was asked in 4 of 4 seeds[^|]*TypeError[^|]*$/,
  );
  assert.match(await warningsOf(() => [503, "no quorum"], ask), /failed with: no quorum$/);
  const hangs = () => statusOf("/bans", { signal: AbortSignal.timeout(50) });
  assert.match(
    await warningsOf(() => new Promise(() => {}), hangs),
    /GET \/bans .* has run. It never answered at all$/,
  );
  const byMethod = ({ method }) => method === "GET" ? 200 : 500;
  const both = async () => [await statusOf("/a"), await statusOf("/a", { method: "PUT" })];
  assert.match(await warningsOf(byMethod, both), /^The route PUT \/a [^|]*$/);
});

quietly(
  "routes: a refusal of bad input does not hide a mistake in the path of success",
  async () => {
    const ask = async () => [await statusOf("/bans?bad"), await statusOf("/bans")];
    const failingWith = (fail) => ({ url }) => url.endsWith("bad") ? 400 : fail();
    assert.match(await warningsOf(failingWith(throws), ask), /GET \/bans .* below 400.*'push'/);
    const unreachable = () => Promise.reject(new TypeError("fetch failed"));
    assert.equal(await warningsOf(failingWith(unreachable), ask), "");
  },
);

quietly("a failure, and a condition that is never true, name the warnings so far", async () => {
  const unreached = await errorOf(fuzz(CALM, async (cluster) => {
    cluster.process("shop", () => serve(throws));
    cluster.sometimes("banned", await statusOf("/bans") === 201);
  }));
  assert.match(unreached.message, /- banned\n[^]*failed every request.*'push'/);
  const failed = await errorOf(fuzz(CALM, (cluster) => {
    cluster.process("shop", () => {}, { restrat: true });
    assert.fail("down");
  }));
  assert.match(failed.message, /may explain it:\n- process ignores the option 'restrat'/);
});

quietly("routes: no warning if one seed works, if few ask, or for a mock or a replay", async () => {
  const ask = () => statusOf("/bans");
  const rarely = (_, { random }) => random() < 0.3 ? 404 : 500;
  assert.equal(await warningsOf(rarely, ask, { seeds: 12 }), "");
  assert.equal(
    await warningsOf(() => 503, ({ random }) => random() < 0.3 && ask(), { seeds: 12 }),
    "",
  );
  assert.equal(await warningsOf(throws, ask, { from: 3, seeds: 1 }), "");
  assert.equal(await warningsOf(throws, ask, { strict: { allow: ["failing-route"] } }), "");
  assert.equal(await warningsOf(() => 503, ask, { isInProcess: false }), "");
  const asFastify = () => [500, '{"message":"ban is not a function"}'];
  assert.match(await warningsOf(asFastify, ask, { isInProcess: false }), /^The route GET/);
  assert.match(await warningsOf(throws, ask, { isInProcess: false }), /^The route GET \/bans was/);
});

quietly("routes: a mistake is warned of even if few seeds get as far as its route", async () => {
  const ask = ({ random }) => random() < 0.3 && statusOf("/bans");
  assert.match(await warningsOf(throws, ask, { seeds: 12 }), /GET \/bans .* in [2-5] of 12 seeds/);
  const asFastify = () => [500, "Cannot destructure property 'name' of 'user' as it is undefined"];
  assert.match(await warningsOf(asFastify, ask, { seeds: 12 }), /GET \/bans /);
  for (const text of ["TypeError [ERR_X]: a", "RangeError: a", '{"code":"ERR_INVALID_URL"}']) {
    assert.match(await warningsOf(() => [500, text], ask, { seeds: 12 }), /GET \/bans /, text);
  }
});

quietly("routes: each is warned of with its own error", async () => {
  const { warnings } = await fuzz({ ...CALM, seeds: 8 }, async (cluster) => {
    cluster.process("shop", () => {
      serve(({ url }) =>
        url === "/" ? 200 : url === "/a" ? Promise.reject(new Error("no list")) : throws()
      );
    });
    await Promise.all(["/", "/a", "/b"].map((path) => statusOf(path)));
  });
  assert.match(
    warnings.toSorted().join("|"),
    /^[^|]*GET \/a [^|]*no list\|[^|]*GET \/b [^|]*'push'\)$/,
  );
});

/** Serves an answer that begins at once, and that `end` ends a millisecond later. */
const streaming = (end, type = "text/csv") => async (cluster) => {
  cluster.process("shop", () =>
    http.createServer(async (_, reply) => {
      reply.writeHead(200, { "content-type": type }).write("id");
      await cluster.sleep(1);
      end(reply, cluster);
    }).listen(3000));
  await statusOf("/export");
  await cluster.sleep(5);
};

quietly(
  "routes: an answer that breaks off is no success, unless it is an event stream",
  async () => {
    const warned = async (...args) => (await fuzz(CALM, streaming(...args))).warnings.join();
    const breaks = (reply) => [console.error(new TypeError("no rows")), reply.destroy()];
    assert.match(await warned(breaks), /GET \/export .*no rows$/);
    assert.match(await warned((reply) => reply.destroy()), /GET \/export .*whole answer/);
    assert.match(await warned(breaks, "text/event-stream"), /no rows$/);
    assert.equal(await warned((reply) => reply.destroy(), "text/event-stream"), "");
    assert.equal(
      await warned((reply) => [console.error(new TypeError("logged")), reply.end()]),
      "",
    );
  },
);

quietly("sometimes: the result counts seeds, and not their repeats or calls", async () => {
  const lows = new Set();
  let runs = 0;
  const { sometimes } = await fuzz({ ...CALM, seeds: 10 }, async (cluster) => {
    runs++;
    const drawn = cluster.random();
    if (drawn < 0.5) lows.add(drawn);
    for (const isLow of [false, drawn < 0.5, drawn < 0.5, false]) cluster.sometimes("low", isLow);
    await cluster.process("job", () => {}).run(() => cluster.sometimes("__proto__", "yes"));
    assert.deepEqual([1, 0].map((each) => cluster.sometimes("__proto__", each)), [true, false]);
  });
  assert.ok(runs > 10 && lows.size > 0 && lows.size < 10);
  assert.deepEqual(Object.entries(sometimes), [["low", lows.size], ["__proto__", 10]]);
});

quietly("sometimes: a condition that is never true fails fuzz, but not a replay", async () => {
  const run = (cluster) => {
    cluster.sometimes("paid", true);
    cluster.sometimes("refunded", false);
  };
  const error = await errorOf(fuzz(CALM, run));
  assert.match(error.message, /^In 4 seeds, cluster.sometimes was never true for:\n- refunded\nSo/);
  assert.deepEqual(error.sometimes, { paid: 4, refunded: 0 });
  const replay = await fuzz({ ...CALM, from: 3, seeds: 1, strict: true }, run);
  assert.deepEqual(replay.sometimes, { paid: 1, refunded: 0 });
  assert.ok((await simulate({ nodes: 1, strict: true }, run)).ok);
  // The second run of the first seed does not count.
  let runs = 0;
  await assert.rejects(fuzz(CALM, (cluster) => cluster.sometimes("again", ++runs === 2)), /again/);
});

quietly("sometimes: a condition that would always count as true is refused", async () => {
  for (
    const args of [["a", () => false], ["a", Promise.resolve(false)], ["a", []], ["a"], [true, "a"]]
  ) {
    const swallows = (cluster) => Promise.try(() => cluster.sometimes(...args)).catch(() => {});
    await assert.rejects(fuzz(CALM, swallows), /sometimes needs a label and a value/);
  }
});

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
    await statusOf("/export", { signal: AbortSignal.timeout(50) });
    await cluster.sleep(100);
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
    await statusOf("/balance/ann?all");
    for (const value of [..."abcdefghijkl", "on", "off"]) {
      await statusOf(`/flag/${value}`, { method: "PUT" });
      await statusOf("/flag");
    }
    return "wrong at /balance/ann";
  });
  assert.equal(lines[1], "shop GET /balance/ann?all → 200");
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

quietly("the guide's mock of rename finds a crash between two file calls", async () => {
  const guide = await Deno.readTextFile(new URL("../../docs/testing.md", import.meta.url));
  const mockOf = new Function("cluster", "fs", `return ${/```javascript\n([^`]*)/.exec(guide)[1]}`);
  const root = await Deno.makeTempDir();
  const replacing = (removesFirst) => async (cluster) => {
    const [file, draft] = [`${root}/file`, `${root}/draft`];
    fs.writeFileSync(file, "old");
    await cluster.process("job", () => {}).run(async () => {
      await fs.promises.writeFile(draft, "new");
      if (removesFirst) await fs.promises.rm(file);
      await mockOf(cluster, fs)(draft, file);
    }).catch(() => cluster.restart("job"));
    assert.ok(fs.existsSync(file), "the file is gone");
  };
  try {
    await assert.rejects(fuzz({ ...CALM, seeds: 30 }, replacing(true)), /the file is gone/);
    await fuzz({ ...CALM, seeds: 30 }, replacing(false));
  } finally {
    await Deno.remove(root, { recursive: true });
  }
});
