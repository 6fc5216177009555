// Tests Deno KV and Deno's other services in a simulated run.
import { probe } from "./probe.mjs";
import assert from "node:assert/strict";
import { test } from "node:test";
import { fuzz, simulate } from "dynamo-simulator/simulation";

const ONE = { nodes: 1 };

async function withKv(use) {
  const kv = await Deno.openKv(":memory:");
  try {
    return await use(kv);
  } finally {
    kv.close();
  }
}

const warningsOf = (run) =>
  withKv(async (kv) => (await simulate(ONE, (cluster) => run(kv, cluster))).warnings.join());

probe("the calls of Deno KV", () =>
  withKv(async (kv) => {
    const value = { count: 1 };
    const sets = ["a", "b", "c"].map((key) => kv.set(["tea", key], value));
    value.count = 2;
    const [{ ok }] = await Promise.all(sets);
    await kv.delete(["tea", "b"]);
    const entry = await kv.get(["tea", "a"]);
    const commit = () => kv.atomic().check(entry).set(entry.key, 5).sum(["sum"], 2n).commit();
    const list = kv.list({ prefix: ["tea"] }, { batchSize: 1 });
    return [
      ok,
      [(await commit()).ok, (await commit()).ok],
      await Array.fromAsync(list, ({ value }) => value),
      list.cursor,
      (await kv.getMany([["sum"], ["none"]])).map(({ value }) => `${value}`),
      await kv.set([], 1).catch(({ message }) => message),
      await kv.set(["a"], () => {}).catch(({ name }) => name),
    ];
  }));

test("calls of Deno KV take effect in their order", () =>
  simulate(ONE, () =>
    withKv(async (kv) => {
      for (let i = 0; i < 200; i++) {
        const [, { value }] = await Promise.all([
          kv.set(["k"], i),
          kv.get(["k"]),
          kv.delete(["k"]),
        ]);
        assert.equal(value, i);
      }
    })));

probe("a call of Deno KV does not see a later change of its key", () =>
  withKv(async (kv) => {
    const key = ["k"];
    const each = (call) => Promise.all([0, 1, 2].map((i) => (key[1] = i, call(i))));
    await each((i) => kv.set(key, i));
    const values = (await each(() => kv.get(key))).map(({ value }) => value);
    return [
      values,
      await each(() => kv.delete(key)),
      await Array.fromAsync(kv.list({ prefix: [] })),
    ];
  }));

probe("a mock of atomic leaves the other calls alone", () =>
  withKv(async (kv) => {
    kv.atomic = assert.fail;
    return (await kv.set(["k"], 1)).ok;
  }));

test("another request can come between two calls of Deno KV", async () => {
  const sale = fuzz({ ...ONE, seeds: 5, kinds: [] }, () =>
    withKv(async (kv) => {
      await using server = Deno.serve({ port: 0 }, async () => {
        const { value: isSold } = await kv.get(["seat"]);
        await kv.set(["seat"], true);
        return Response.json(!isSold);
      });
      const buy = async () => (await fetch(`http://localhost:${server.addr.port}`)).json();
      assert.notDeepEqual(await Promise.all([buy(), buy()]), [true, true], "sold twice");
    }));
  await assert.rejects(sale, /sold twice/);
});

probe(
  "a call of Deno KV does not see a later change of the bytes in its key",
  () =>
    withKv(async (kv) => {
      const bytes = new Uint8Array(1);
      await Promise.all([0, 1, 2].map((i) => kv.set([bytes.fill(i)], i)));
      return await Array.fromAsync(kv.list({ prefix: [] }), ({ value }) => value);
    }),
);

test("a run repeats although it begins by emptying a KV that all runs share", () =>
  withKv(async (kv) => {
    const empty = async () => {
      for await (const { key } of kv.list({ prefix: [] })) await kv.delete(key);
    };
    const work = async (cluster) => {
      await cluster.client().put("k", "v");
      await kv.set(["k"], 1);
      await cluster.client().put("k", "w");
    };
    const options = { ...ONE, seeds: 2, kinds: [], strict: true };
    await fuzz(options, (cluster) => empty().then(() => work(cluster)));
    await empty();
    const setup = async (cluster) => {
      await cluster.client().put("fixture", "v").then(empty);
      for (let i = 0; i < 400; i++) await kv.set([i], i);
    };
    await fuzz({ ...options, setup }, work);
  }));

test("processes race for Deno KV although no request has been made", async () => {
  const race = fuzz({ ...ONE, seeds: 20, kinds: [] }, (cluster) =>
    withKv(async (kv) => {
      const lock = async (reads) => {
        for (let i = 0; i < reads; i++) await kv.get(["config"]);
        return !(await kv.get(["lock"])).value && (await kv.set(["lock"], true)).ok;
      };
      const locks = [0, 2].map((reads) =>
        cluster.process(`job${reads}`, () => {}).run(() => lock(reads))
      );
      assert.notDeepEqual(await Promise.all(locks), [true, true], "locked twice");
    }));
  await assert.rejects(race, /locked twice/);
});

test("a call always fails if its KV is closed in the same turn", () =>
  simulate(ONE, async () => {
    for (let i = 0; i < 40; i++) {
      let unawaited;
      await withKv((kv) => void (unawaited = kv.set(["k"], 1)));
      await assert.rejects(unawaited, { name: "BadResource" });
    }
  }));

test("a long list is neither slow nor taken for polling", () =>
  withKv(async (kv) => {
    for (let part = 0; part < 12; part++) {
      const operation = kv.atomic();
      for (let i = 0; i < 1_000; i++) operation.set([part, i], i);
      await operation.commit();
    }
    await simulate({ ...ONE, strict: true }, async (cluster) => {
      await cluster.client().get("k");
      assert.equal((await Array.fromAsync(kv.list({ prefix: [] }))).length, 12_000);
      assert.ok(cluster.nowMs < 200, `${cluster.nowMs} ms`);
    });
  }));

test("a result of Deno KV does not wake a crashed process", async () => {
  let isWoken = false;
  await warningsOf(async (kv, cluster) => {
    const shop = cluster.process("shop", () => {});
    await shop.run(() => void kv.get(["k"]).then(() => isWoken = true));
    cluster.crash("shop");
    await cluster.sleep(10);
  });
  assert.equal(isWoken, false);
});

test("a clean-up function can empty Deno KV", () =>
  withKv(async (kv) => {
    await simulate({ ...ONE, strict: true }, async (cluster) => {
      for (const key of ["a", "b"]) await kv.set([key], 1);
      cluster.onEnd(async () => {
        for await (const { key } of kv.list({ prefix: [] })) await kv.delete(key);
      });
    });
    assert.deepEqual(await Array.fromAsync(kv.list({ prefix: [] })), []);
  }));

test("an expiry is warned of only if Deno KV is used after it", async () => {
  const sets = [
    (kv, options) => kv.set(["k"], 1, options),
    (kv, options) => kv.atomic().set(["k"], 1, options).commit(),
    (kv, options) => kv.atomic().mutate({ type: "set", key: ["k"], value: 1, ...options }).commit(),
  ];
  for (const set of sets) {
    const readAfter = (ms) => async (kv, cluster) => {
      await set(kv, { expireIn: 5_000 });
      await cluster.sleep(ms);
      await kv.get(["k"]);
    };
    assert.equal(await warningsOf(readAfter(4_000)), "");
    assert.match(await warningsOf(readAfter(6_000)), /expireIn/);
  }
});

test("an expiry is not warned of if its key was deleted or replaced in time", async () => {
  const warningsAfter = (change) =>
    warningsOf(async (kv, cluster) => {
      await kv.set(["k"], 1, { expireIn: 5_000 });
      await change(kv);
      await cluster.sleep(6_000);
      await kv.get(["k"]);
    });
  assert.equal(await warningsAfter((kv) => kv.delete(["k"])), "");
  assert.equal(await warningsAfter((kv) => kv.set(["k"], 2)), "");
  assert.equal(await warningsAfter((kv) => kv.set(["k"], 2, { expireIn: 9_000 })), "");
  assert.match(await warningsAfter((kv) => kv.delete(["other"])), /expireIn/);
  const refused = (kv) =>
    kv.atomic().check({ key: ["k"], versionstamp: null }).delete(["k"]).commit();
  assert.match(await warningsAfter(refused), /expireIn/);
});

test("a queue and a cron job are warned of", async () => {
  assert.match(await warningsOf((kv) => kv.enqueue(1)), /queue of Deno KV/);
  assert.match(await warningsOf((kv) => kv.atomic().enqueue(1).commit()), /queue of Deno KV/);
  const cron = () => {
    const ending = new AbortController();
    Deno.cron("job", "0 0 1 1 *", { signal: ending.signal }, () => {}).catch(() => {});
    ending.abort();
  };
  assert.match(await warningsOf(cron), /Deno\.cron/);
});

test("a remote Deno KV and Deno's other clients count as real sockets", async () => {
  let requests = 0;
  await using server = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, () => {
    requests++;
    // Deno asks for this description of the database when it opens a remote KV.
    return Response.json({
      version: 2,
      databaseId: crypto.randomUUID(),
      endpoints: [{ url: `http://${host}`, consistency: "strong" }],
      token: "test",
      expiresAt: "2100-01-01T00:00:00Z",
    });
  });
  const { hostname, port } = server.addr;
  const host = `${hostname}:${port}`;
  const udp = Deno.listenDatagram({ hostname, port: 0, transport: "udp" });
  const message = /A real socket to 127\.0\.0\.1:\d+ is forbidden/;
  const refuses = (use) =>
    assert.rejects(simulate({ ...ONE, realSockets: "fail" }, use), { message }, `${use}`);
  Deno.env.set("DENO_KV_ACCESS_TOKEN", "test");
  await refuses(() => Deno.openKv(`http://${host}`));
  await refuses(() => new EventSource(`http://${host}`).close());
  await refuses(() => new WebSocketStream(`ws://${host}`));
  await refuses(() => new WebTransport(`https://${hostname}:${udp.addr.port}`));
  await refuses(() => Deno.connectQuic({ hostname, port: udp.addr.port }));
  udp.close();
  assert.equal(requests, 0);
  const remote = await Deno.openKv(`http://${host}`);
  await refuses(() => remote.get(["k"]));
  await refuses(() => remote.atomic().delete(["k"]).commit());
  remote.close();
});

probe("a watch reports its keys at once, and then after each change of theirs", async () => {
  const kv = await Deno.openKv(":memory:");
  const reader = kv.watch([["a"], ["b"]]).getReader();
  const next = async () => (await reader.read()).value?.map(({ value }) => value) ?? "ended";
  const seen = [await next()];
  await kv.set(["other"], 0);
  for (const change of [() => kv.set(["a"], 1), () => kv.atomic().set(["b"], 2).commit()]) {
    const reading = next();
    await change();
    seen.push(await reading);
  }
  await kv.delete(["a"]);
  seen.push(await next());
  await kv.watch([["a"]]).cancel();
  const last = next();
  kv.close();
  return [...seen, await last];
});

probe("a watch checks and copies its keys, and ends when its KV is disposed of", async () => {
  const kv = await Deno.openKv(":memory:");
  const keys = [["a"]];
  const reader = kv.watch(keys).getReader();
  keys[0] = ["b"];
  await reader.read();
  await kv.set(["a"], 1);
  const { value: [{ value }] } = await reader.read();
  assert.throws(() => kv.watch(Array(11).fill(["a"])));
  const last = reader.read();
  await new Promise((wake) => setTimeout(wake, 10));
  kv[Symbol.dispose]();
  assert.throws(() => kv.watch(keys), { name: "BadResource" });
  return [value, (await last).done];
});
