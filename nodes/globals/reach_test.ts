/** Tests what `fuzz` says that a test has reached: routes and conditions. */
import "./mod.ts";
import assert from "node:assert/strict";
import fs from "node:fs";
import http from "node:http";
import {
  CALM,
  errorOf,
  quietly,
  serve,
  statusOf,
  streaming,
  throws,
} from "../../tests/support/simulated_shop.ts";
import { fuzz, simulate } from "../client/simulation.ts";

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

quietly("routes: a stream that a crash, a shutdown or its caller ends is no failure", async () => {
  const shutDown = ({ socket: { server } }) => [server.closeAllConnections(), server.close()];
  for (const end of [shutDown, (_, cluster) => cluster.crash("shop")]) {
    assert.deepEqual((await fuzz(CALM, streaming(end))).warnings, []);
  }
});

quietly("routes: an answer that its caller gives up on is no success", async () => {
  const warned = async (isBroken) => {
    const { warnings } = await fuzz(CALM, async (cluster) => {
      cluster.process("shop", () =>
        http.createServer(async ({ url }, reply) => {
          reply.write("id");
          await cluster.sleep(url.endsWith("slow") || !isBroken ? 1_000 : 1);
          console.error(new TypeError("no rows"));
          reply.destroy();
        }).listen(3000));
      for (const path of ["/export?slow", "/export"]) {
        await statusOf(path, { signal: AbortSignal.timeout(50) });
        await cluster.sleep(100);
      }
    });
    return warnings.join();
  };
  assert.match(await warned(true), /GET \/export .*no rows$/);
  assert.equal(await warned(false), "");
});

quietly(
  "routes: crashes and seeds without an answer do not hide an answer that breaks off",
  async () => {
    let runs = 0;
    const end = (reply, cluster) => runs === 1 ? cluster.crash("shop") : reply.destroy();
    const unanswered = async (cluster) => {
      cluster.process(
        "shop",
        () => http.createServer(({ socket }) => socket.destroy()).listen(3000),
      );
      await statusOf("/export");
    };
    const run = (cluster) => ++runs === 2 ? unanswered(cluster) : streaming(end)(cluster);
    const strict = { allow: ["not-repeatable"] };
    await assert.rejects(fuzz({ ...CALM, strict }, run), /GET \/export .*broke the answer off/);
  },
);

quietly(
  "routes: a refusal that is mostly whole is no failure, although some break off",
  async () => {
    const { warnings } = await fuzz({ ...CALM, seeds: 12 }, async (cluster) => {
      cluster.process("shop", () =>
        http.createServer(async (_, reply) => {
          reply.writeHead(404).write("no");
          await cluster.sleep(1);
          if (cluster.random() < 0.3) reply.destroy();
          else reply.end();
        }).listen(3000));
      await statusOf("/page");
      await cluster.sleep(5);
    });
    assert.deepEqual(warnings, []);
  },
);

quietly("routes: refusals do not hide that each success breaks off", async () => {
  const broken = streaming((reply) => reply.destroy());
  const { warnings } = await fuzz({ ...CALM, seeds: 12 }, (cluster) => {
    if (cluster.random() < 0.3) return broken(cluster);
    cluster.process("shop", () => serve(() => 404));
    return statusOf("/export");
  });
  assert.match(warnings.join(), /broke the answer off/);
});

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
