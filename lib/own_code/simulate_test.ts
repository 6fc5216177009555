import assert from "node:assert/strict";
import { CounterWriter } from "../client/mod.ts";
import { runScenario } from "../simulation/run.ts";
import { formatScenario, parseScenarioText } from "../simulation/scenario/scenario.ts";
import { DRAWABLE_KINDS, drawForSeed } from "./drawn_faults.ts";
import { BROWSER } from "./platform.ts";
import { readSetting } from "./setting.ts";
import { simulate } from "./simulate.ts";
import { runTrial } from "./trial.ts";

const texts = (read) => read.found ? read.siblings.map((each) => each.text()).sort() : [];

async function split(cluster) {
  const [phone, laptop] = ["n1", "n4"].map((id) => cluster.client({ nodes: [id] }));
  cluster.partition(["n1", "n2"], ["n3", "n4", "n5"]);
  await cluster.sleep(20);
  await Promise.all([phone.put("cart", "milk"), laptop.put("cart", "eggs")]);
  const apart = texts(await phone.get("cart"));
  cluster.heal();
  await cluster.settle();
  return [apart, texts(await phone.get("cart", { r: 1 }))];
}

Deno.test("simulate: both sides of a partition write, and a settled cluster has both values", async () => {
  const { ok, value, history, checks } = await simulate({ seed: 7 }, split);
  assert.deepEqual([ok, value], [true, [["milk"], ["eggs", "milk"]]]);
  assert.equal(checks.find(({ name }) => name === "no-lost-write").examined, 2 * 3);
  assert.deepEqual(
    history.map(({ client, kind, node, outcome }) => `${client} ${kind} ${node} ${outcome}`),
    ["0 put n1 ok", "1 put n4 ok", "0 get n1 ok", "0 get n1 ok"],
  );
  assert.ok(history[0].startMs > 20 && history[0].endMs > history[0].startMs);
  // The result must be the same for every seed, wherever the seed places the key's owners.
  for (let seed = 1; seed <= 12; seed++) {
    assert.deepEqual((await simulate({ seed }, split)).value, value);
  }
});

Deno.test("simulate: a seed decides the run, the random numbers and the writers' ids", async () => {
  const program = async (cluster) => {
    const client = cluster.client({ routing: "partition-aware", coordinator: "random" });
    await new CounterWriter(client, "visits").add(1);
    return [cluster.random(), (await client.get("visits")).text()];
  };
  // The three runs are concurrent, which shows that runs share no state.
  const [a, b, c] = await Promise.all([1, 1, 2].map((seed) => simulate({ seed }, program)));
  assert.deepEqual(a, b);
  assert.notEqual(a.traceHash, c.traceHash);
  a.value.forEach((each, i) => assert.notEqual(each, c.value[i]));
});

/** A program that calls the methods of the cluster at random. */
async function anything(cluster) {
  const pick = (items) => items[Math.floor(cluster.random() * items.length)];
  const contexts = { a: [null], b: [null] };
  const keep = (key, { context, error }) => contexts[key].push(context ?? error?.context ?? null);
  const acts = [
    () => cluster.partition([pick(cluster.nodes)]),
    () => cluster.crash(pick(cluster.nodes)),
    () => cluster.restart(pick(cluster.nodes)),
    () => cluster.heal(),
    () => cluster.join().catch(() => {}),
    () => cluster.leave(pick(cluster.nodes)).catch(() => {}),
  ];
  const user = async (client) => {
    for (let i = 0; i < 12; i++) {
      const key = pick(["a", "b"]);
      const options = { context: pick(contexts[key]), ...pick([{}, {}, { timeoutMs: 50 }]) };
      const value = pick(["", "ä\n", Uint8Array.of(255, 0)]);
      const put = () => client.put(key, value, options);
      keep(key, await pick([put, put, () => client.get(key), () => client.delete(key, options)])());
      await cluster.sleep(pick([0, 1, 300]));
      if (cluster.random() < 0.15) await pick(acts)();
    }
  };
  await Promise.all([{}, { routing: "partition-aware" }].map((each) => user(cluster.client(each))));
  if (cluster.random() < 0.5) await cluster.settle();
}

Deno.test("simulate: the saved scenario repeats the run without the program", async () => {
  const seen = new Set();
  const [from, seeds] = (Deno.env.get("SEEDS") ?? "1,25").split(",").map(Number);
  for (let seed = from; seed < from + seeds; seed++) {
    const setting = readSetting(
      { seed, config: { siblingsMax: 3, partitions: 16 } },
      anything,
      BROWSER,
    );
    const trial = await runTrial(setting, anything, drawForSeed(seed, DRAWABLE_KINDS));
    assert.deepEqual(
      [trial.ending, trial.result.violations],
      [{ value: undefined }, []],
      `${seed}`,
    );
    const replay = runScenario(parseScenarioText(formatScenario(trial.scenario)));
    for (const field of ["traceHash", "operations", "violations", "virtualMs"]) {
      assert.deepEqual(replay[field], trial.result[field], `${field} of seed ${seed}`);
    }
    for (const { reason } of trial.operations) seen.add(reason);
  }
  for (const reason of ["gave up", "refused", "too-many-siblings"]) {
    assert.ok(seen.has(reason), reason);
  }
});

Deno.test("simulate: the client gets what real nodes answer", async () => {
  await simulate({}, async (cluster) => {
    const client = cluster.client();
    const codeOf = async (call) => `${(await call).error?.status} ${(await call).error?.code}`;
    assert.equal((await client.get("k")).context, null);
    const full = new Uint8Array(1_048_576).fill(200);
    const { context } = await client.put("k/ü ?", full, { contentType: "image/png" });
    const { value, contentType } = await client.get("k/ü ?");
    assert.deepEqual([value, contentType], [full, "image/png"]);
    assert.equal(await codeOf(client.put("k", new Uint8Array(1_048_577))), "413 too-large");
    assert.equal(await codeOf(client.put("k", "", { context })), "400 invalid");
    assert.equal(await codeOf(client.get("k", { r: 4 })), "400 invalid");
    assert.equal(await codeOf(client.get("ü".repeat(513))), "400 invalid");
    assert.equal(await codeOf(client.put("k", "", { contentType: "" })), "400 invalid");
    await client.delete("k/ü ?");
    const deleted = await client.get("k/ü ?");
    assert.deepEqual([deleted.found, typeof deleted.context], [false, "string"]);
    assert.equal((await client.get("k/ü ?")).context, deleted.context);
    cluster.owners("k").slice(1).forEach(cluster.crash);
    assert.equal(await codeOf(client.get("k", { sloppy: false })), "503 quorum-not-met");
    const stop = new AbortController();
    const aborted = cluster.client({ nodes: cluster.owners("k") }).put("k", "", stop);
    await cluster.sleep(0.1);
    stop.abort();
    assert.equal(await codeOf(aborted), "null aborted");
  });
});

Deno.test("simulate: the cluster grows and shrinks, and its nodes can be looked at", async () => {
  const { ok } = await simulate({ nodes: 3 }, async (cluster) => {
    const client = cluster.client({ nodes: ["n2"] });
    for (let i = 0; i < 40; i++) await client.put(`k${i}`, `${i}`);
    assert.equal(cluster.status("n2").counters.requestsServed, 40);
    assert.equal(await cluster.join(), "n4");
    await cluster.leave("n1");
    cluster.crash("n3");
    cluster.heal();
    assert.equal(cluster.status("n3").up, false);
    await cluster.settle();
    assert.deepEqual(cluster.nodes, ["n2", "n3", "n4"]);
    assert.deepEqual(cluster.nodes.map((id) => cluster.status(id).keys), [40, 40, 40]);
    assert.equal(cluster.status("n1").up, false);
  });
  assert.ok(ok);
});

Deno.test("simulate: a change may wait outside, and one that never returns meets its limit", async () => {
  const { value } = await simulate({ nodes: 1 }, async (cluster) => {
    const digest = () => crypto.subtle.digest("SHA-256", new Uint8Array(1));
    const hashed = await cluster.client().update("k", digest);
    const stuck = await cluster.client().update("k", () => new Promise(() => {}));
    return [hashed.outcome, stuck.error.code, Math.floor(cluster.nowMs / 1_000)];
  });
  assert.deepEqual(value, ["ok", "timed-out", 5]);
});

Deno.test("simulate: settle() ends a listed fault that begins while it waits", async () => {
  const faults = [{ kind: "crash", node: "n3", atMs: 100, downMs: 3_600_000 }];
  const { value } = await simulate({ nodes: 3, faults }, async (cluster) => {
    cluster.crash("n3");
    await cluster.client().put("k", "v");
    await cluster.settle();
    return cluster.status("n3").keys;
  });
  assert.equal(value, 1);
});

Deno.test("simulate: code that waits for ever is told so", async () => {
  const never = () => new Promise(() => {});
  await assert.rejects(simulate({}, never), /waits for ever: at 0.* no request.*real timer$/);
  await assert.rejects(simulate({}, ({ sleep }) => sleep(1e12)), /wait for ever.*virtual time/);
  const spins = async ({ sleep }) => {
    for (;;) await sleep(0);
  };
  await assert.rejects(simulate({}, spins), /wait for ever.*100,000 requests and timers/);
  const insists = async (cluster) => {
    const client = cluster.client();
    while ((await client.put("", "v")).outcome !== "ok");
  };
  await assert.rejects(simulate({}, insists), /100,000 requests and timers/);
  const wiped = { nodes: 2, config: { n: 1 }, convergeWithinMs: 5_000 };
  const faults = [{ kind: "wipe", node: "n1", atMs: 3_000, downMs: 1 }];
  const late = (cluster) => cluster.sleep(4_000).then(cluster.settle);
  await assert.rejects(simulate({ ...wiped, faults }, late), /ranges of n1 are lost/);
  const polls = async (cluster) => {
    while (!(await cluster.client().get("k")).found);
  };
  await assert.rejects(simulate({ durationMs: 100 }, polls), /within 100 ms of virtual time/);
  const config = { antiEntropyIntervalMs: 0, sloppy: false };
  const stale = async (cluster) => {
    cluster.crash(cluster.owners("k")[2]);
    await cluster.client().put("k", "v");
    await cluster.settle();
  };
  await assert.rejects(
    simulate({ config, convergeWithinMs: 5_000 }, stale),
    /'k' differ.*IntervalMs is 0/,
  );
});

Deno.test("simulate: settle() ends a doubt that no disk can end", async () => {
  const faults = ["n1", "n2"].map((node) => ({ kind: "wipe", node, atMs: 3_000, downMs: 1 }));
  await simulate({ nodes: 3, faults }, async (cluster) => {
    await cluster.client().put("k", "v", { w: 3 });
    cluster.crash("n3");
    await cluster.sleep(4_000);
    await cluster.settle();
    assert.equal((await cluster.client().get("k")).found, true);
  });
});

Deno.test("simulate: it rejects with the very error, which says if the seed did not repeat", async () => {
  const error = new Error("mine");
  await assert.rejects(simulate({}, () => Promise.reject(error)), (thrown) => thrown === error);
  assert.equal(error.message, "mine");
  let runs = 0;
  const once = () => assert.notEqual(++runs, 1);
  await assert.rejects(simulate({}, once), { name: "AssertionError", message: /did not repeat/ });
});

Deno.test("simulate: bad input is refused with its cause", async () => {
  const cases = [
    [{ workload: {} }, () => {}, /workload must be left out/],
    [{ node: 3 }, () => {}, /node/],
    [{ setUp() {} }, () => {}, /setUp must be left out.* setup, .*a function$/],
    [{ config: { r: 9 } }, () => {}, /config\.r/],
    [() => {}, undefined, /options and then a function/],
    [{}, (c) => c.client({ node: ["n1"] }), /nodes, routing.*a field 'node'/],
    [{}, (c) => c.client(["n1"]), /takes an object/],
    [{}, (c) => c.owners(5), /must be a string/],
    [{}, (c) => c.client().put(5, ""), /must be a string/],
    [{}, (c) => c.client().get("k", { signal: new AbortController() }), /must be an AbortSignal/],
    [{}, (c) => c.client().put("k", { json: [NaN] }), /Cannot store NaN/],
    [{}, (c) => c.crash("n6"), /no node "n6": the nodes are n1, n2, n3, n4, n5$/],
    [{}, (c) => c.client({ nodes: ["http://localhost:7001"] }), /no node "http/],
    [{}, (c) => c.partition("n1", "n2"), /needs lists of ids/],
    [{}, (c) => c.partition(["n1"], ["n1", "n2"]), /no node in two/],
    [{}, (c) => c.partition(), /split the nodes/],
    [{}, (c) => c.sleep(NaN), /it got NaN/],
    [{ nodes: 1 }, (c) => c.leave("n1"), /No other member has let n1 leave/],
    [{ spares: [] }, (c) => c.join(), /list more in `spares`/],
  ];
  for (const [scenario, run, cause] of cases) await assert.rejects(simulate(scenario, run), cause);
  await assert.rejects(simulate({ setup: 1 }, () => {}), /setup must be a function/);
});

Deno.test("simulate: a call after the end warns with its seed, and never settles", async () => {
  const { value: [cluster, client], warnings } = await simulate(
    { seed: 9 },
    (cluster) => [cluster, cluster.client()],
  );
  const calls = [client.put("k", "v"), cluster.sleep(0), cluster.settle(), cluster.join()];
  cluster.crash("n1");
  assert.equal(await Promise.race([...calls, BROWSER.nextTurn().then(() => "open")]), "open");
  assert.match(warnings.join("|"), /^Seed 9 has used its cluster after [^|]*$/);
});

Deno.test("simulate: what the function leaves open runs on, but not for ever", async () => {
  let [reads, ticks] = [0, 0];
  const { ok } = await simulate({ nodes: 1 }, (cluster) => {
    cluster.sleep(50_000).then(() => cluster.client().get("k")).then(() => reads++);
    cluster.sleep(70_000).then(() => reads++);
  });
  const { warnings } = await simulate({ nodes: 1 }, (cluster) => {
    (async () => {
      for (;; ticks++) await cluster.sleep(0);
    })();
  });
  assert.deepEqual([ok, reads, ticks > 10_000], [true, 1, true]);
  assert.match(warnings.join(), /amid work/);
});

Deno.test("simulate: settle() ends beside a heartbeat that is in step with its looks", async () => {
  await simulate({ nodes: 3, convergeWithinMs: 20_000 }, async (cluster) => {
    const client = cluster.client({ nodes: ["n1"], rememberContexts: 1 });
    let isOver = false;
    cluster.crash("n3");
    await client.put("k", "v");
    const settled = cluster.settle().finally(() => isOver = true);
    // The puts are timed so that regular polls by `settle` would always find one in flight.
    for (let atMs = cluster.nowMs + 274.5; !isOver; atMs += 1_000) {
      await cluster.sleep(atMs - cluster.nowMs);
      client.put("k", "beat");
    }
    await settled;
  });
});

Deno.test("simulate: a request that was aborted does not prolong the run", async () => {
  const faults = [{ kind: "pause", node: "n1", atMs: 0, forMs: 50_000 }];
  const { virtualMs } = await simulate({ nodes: 1, faults }, async (cluster) => {
    const stop = new AbortController();
    await Promise.all([
      cluster.client({ timeoutMs: 40_000 }).get("k", stop),
      cluster.sleep(1).then(() => stop.abort()),
    ]);
  });
  assert.ok(virtualMs < 40_000, `${virtualMs}`);
});

Deno.test("a cluster's getters can be replaced, as by a spy, and need no `this`", async () => {
  await simulate({ nodes: 3 }, (cluster) => {
    assert.deepEqual(Object.create(cluster).nodes, ["n1", "n2", "n3"]);
    assert.equal(Object.getOwnPropertyDescriptor(cluster, "nowMs").get.call(null), cluster.nowMs);
    for (const name of ["nodes", "urls", "nowMs"]) {
      Object.defineProperty(cluster, name, { get: () => "spied" });
      assert.equal(cluster[name], "spied");
    }
  });
});

Deno.test("simulate: every kind of fault that a user may ask for is drawn", () => {
  const members = () => ["n1", "n2", "n3"];
  const isDrawn = (kind) => {
    const draw = drawForSeed(1, [kind]);
    return Array.from({ length: 30 }, (_, index) => ({ index, isWrite: true, members }))
      .flatMap((anchor) => draw({ ...anchor, asked: ["n1", "n2"], owners: members() }))
      .some(({ fault }) => fault.kind === kind);
  };
  assert.deepEqual(DRAWABLE_KINDS.filter((kind) => !isDrawn(kind)), []);
});
