import assert from "node:assert/strict";
import { Run } from "../simulation/run.ts";
import { parseScenarioText } from "../simulation/scenario/scenario.ts";
import { ValueNames } from "../simulation/time_machine/value_names.ts";
import { fuzz, fuzzOn } from "./fuzz.ts";
import { BROWSER } from "./platform.ts";
import { simulate } from "./simulate.ts";
import { faultSentence } from "../simulation/time_machine/fault_sentence.ts";

/** A program that wrongly assumes that keys never have siblings. It fails only under a fault. */
async function trusting(cluster) {
  for (const [id, item] of [["n1", "milk"], ["n4", "crème"]]) {
    await cluster.client({ nodes: [id] }).update("cart", () => item);
  }
  await cluster.settle();
  assert.notEqual((await cluster.client().get("cart")).found, "siblings", "two carts");
}

const failureOf = (options, run) => fuzz(options, run).then(assert.fail, (error) => error);

Deno.test("fuzz: the user's error has the seed, the needed faults in words, and the run", async () => {
  const error = await failureOf({ seeds: 200 }, trusting);
  const { name, message, stack, seed, faults, scenario } = error;
  assert.equal(name, "AssertionError");
  assert.match(
    message,
    new RegExp(`^two carts\n\nSeed ${seed} fails with \\d drawn faults?:\n  .*n\\d`),
  );
  assert.ok(stack.includes(message) && !message.includes("did not repeat"));

  await assert.rejects(simulate({ seed, faults }, trusting), { message: "two carts" });
  for (const i of faults.keys()) await simulate({ seed, faults: faults.toSpliced(i, 1) }, trusting);
  assert.equal((await failureOf({ from: seed, seeds: 1 }, trusting)).scenario, scenario);

  const run = Run.start(parseScenarioText(scenario));
  for (const fault of run.scenario.faults) assert.ok(message.includes(faultSentence(fault)));
  assert.match(run.scenario.name, /two carts/);
  run.advance(Infinity);
  const { history } = run.driver;
  const shown = history.operations.at(-1).returned.map((put) =>
    new ValueNames(history).writtenBy(put)
  );
  assert.deepEqual(shown.sort(), ["crème", "milk"]);
});

Deno.test("fuzz: shrinking keeps to the error that was found", async () => {
  const error = await failureOf({ kinds: ["crash"] }, async (cluster) => {
    const client = cluster.client({ nodes: ["n1"] });
    const { outcome } = await client.put("k", "v");
    if (outcome !== "ok") throw new Error("with faults");
  });
  assert.match(error.message, /^with faults.*1 drawn fault:\n.*n\d crashes/s);

  let runs = 0;
  const other = await failureOf({ from: error.seed, kinds: ["crash"] }, async (cluster) => {
    runs++;
    if ((await cluster.client({ nodes: ["n1"] }).put("k", "v")).outcome === "ok") {
      throw new Error("another");
    }
    throw new Error("the first");
  });
  assert.ok(runs > 2 && other.message.startsWith("the first") && other.faults.length === 1);
});

Deno.test("fuzz: after settle() no fault is left or comes; before any request it ends none", async () => {
  const { seeds, faults, unproven, operations } = await fuzz({ seeds: 40 }, async (cluster) => {
    await cluster.settle();
    const client = cluster.client();
    for (let i = 0; i < 4; i++) await client.update("k", () => `${i}`, { resolve: () => "" });
    await cluster.settle();
    const options = { r: 3, pr: 3, w: 3, pw: 3, sloppy: false, resolve: () => "" };
    for (const id of cluster.nodes) {
      const update = await cluster.client({ nodes: [id] }).update("k", () => id, options);
      assert.equal(update.outcome, "ok", update.error?.message);
    }
  });
  assert.deepEqual([seeds, unproven], [40, 0]);
  assert.ok(faults > 100 && operations.failed > 0 && operations.indeterminate > 0);
});

Deno.test("fuzz: simulate repeats a run with the faults of its error, also those that ended early", async () => {
  for (let from = 1; from <= 8; from++) {
    let calls = 0;
    const busy = async (cluster) => {
      const writes = async (id) => {
        for (let i = 0; i < 6; i++) {
          await cluster.client({ nodes: [id] }).put("k", id, { timeoutMs: 50 });
        }
      };
      await Promise.all(["n1", "n4"].map(writes));
      // This fails only in the first run. `fuzz` does not shrink a failure that does not repeat.
      assert.ok(calls++ > 0);
    };
    const { seed, faults, history } = await failureOf({ from, kinds: ["partition"] }, busy);
    assert.deepEqual((await simulate({ seed, faults }, busy)).history, history, `${seed}`);
  }
});

Deno.test("fuzz: the error shows the requests that matter, with their values", async () => {
  const { message, history } = await failureOf({ kinds: [] }, async (cluster) => {
    const client = cluster.client({ nodes: ["n1"] });
    for (const value of ["a\nb", Uint8Array.of(255)]) await client.put("cart", value, { w: 3 });
    for (let i = 0; i < 20; i++) await client.get(`other ${i}`);
    assert.fail(`${(await client.get("cart")).found}`);
  });
  const lines = message.split("\n").filter((line) => line.includes("→"));
  assert.match(message, /\n12 of its 23 requests:\n.*n1 put cart = a·b without context → ok\n/);
  assert.match(lines.at(-1), /n1 get cart → (a·b and 1 B|1 B and a·b)$/);
  assert.deepEqual([lines.length, history.length], [12, 23]);
});

Deno.test("fuzz: polls are folded, and heartbeats leave room for another key's write", async () => {
  const lines = async (busy) => {
    const { message } = await failureOf({ nodes: 3, kinds: [] }, async (cluster) => {
      const client = cluster.client();
      await client.put("order", "7");
      for (let i = 0; i < 20; i++) await busy(client, i);
      assert.fail("the outbox is wrong");
    });
    return message.match(/(put|get) .*/g).map((line) => line.replace(/ until .*/, ""));
  };
  const polls = (client, i) => i === 15 ? client.put("outbox", "7") : client.get("outbox");
  assert.deepEqual(await lines(polls), [
    "put order = 7 without context → ok",
    "get outbox → absent (15 times",
    "put outbox = 7 without context → ok",
    "get outbox → 7 (4 times",
  ]);
  const [first] = await lines((client, i) => client.update("outbox", () => `${i}`));
  assert.equal(first, "put order = 7 without context → ok");
});

Deno.test("fuzz: the run that the error tells of is the last one", async () => {
  const ends = [];
  const { history } = await failureOf(
    { seeds: 200 },
    (cluster) => trusting(cluster).finally(() => ends.push(cluster.nowMs)),
  );
  assert.equal(ends.at(-1), history.at(-1).endMs);
});

Deno.test("fuzz: no seed begins after the time limit, and a failure is not shrunk then", async () => {
  let ms = 0;
  const limited = (options, run) =>
    fuzzOn({ ...BROWSER, nowMs: () => ms }, { nodes: 1, kinds: [], ...options }, run);
  const open = await limited({ timeLimitMs: 120 }, () => ms++);
  assert.deepEqual([open.seeds, open.warnings], [120, []]);
  const { seeds, warnings } = await limited({ timeLimitMs: 3, seeds: 9 }, () => ms++);
  assert.deepEqual([seeds, warnings], [3, ["Only 3 of 9 seeds ran within timeLimitMs"]]);
  await assert.rejects(
    limited({ timeLimitMs: 1, kinds: ["crash"] }, async (cluster) => {
      for (const key of "abc") await cluster.client().put(key, `${ms++}`);
      assert.fail("always");
    }),
    /fails with \d drawn[^]*not all of them may be needed/,
  );
});

Deno.test("fuzz: a signal ends it within a seed, but a failure that was found is told", async () => {
  let [stop, turns] = [new AbortController(), 0];
  const endless = async (cluster) => {
    for (;; await cluster.sleep(1)) if (++turns === 5) stop.abort("enough");
  };
  for (const _ of ["running", "aborted already"]) {
    assert.deepEqual([await failureOf({ signal: stop.signal }, endless), turns], ["enough", 5]);
  }
  stop = new AbortController();
  const found = await failureOf(
    { signal: stop.signal },
    () => (stop.abort(), assert.fail("found")),
  );
  assert.match(found.message, /^found\n\nSeed 1 /);
});

Deno.test("fuzz: a request that succeeded after its caller had aborted it says so", async () => {
  const { message } = await failureOf({ kinds: [] }, async (cluster) => {
    const [client, caller] = [cluster.client({ nodes: ["n1"] }), new AbortController()];
    await client.put("early", "paid", { signal: caller.signal });
    const late = client.put("late", "paid", { signal: caller.signal });
    await cluster.sleep(0.05);
    caller.abort();
    assert.fail((await late).outcome);
  });
  assert.match(
    message,
    /^indeterminate\n[^]* early .* → ok\n.* late .* → ok, but the caller had aborted\n/,
  );
});

Deno.test("fuzz: setup meets no fault, and its settle() spares the function none", async () => {
  const puts = async (client, count) => {
    for (let i = 0; i < count; i++) {
      await client.put(`k${i}`, "v", { w: 3, sloppy: false, timeoutMs: 100 });
    }
  };
  const setup = async (cluster) => {
    const client = cluster.client();
    assert.equal((await client.put("fixture", "v", { w: 3, sloppy: false })).outcome, "ok");
    await puts(client, 5);
    await cluster.settle();
    return client;
  };
  const unfaulted = async (options, run) => {
    const { unfaulted, warnings } = await fuzz({ seeds: 6, nodes: 3, ...options }, run);
    return [unfaulted === 6, /unfaulted/.test(warnings.join())];
  };
  const tested = (cluster, client) => puts(client, 4).then(cluster.settle);
  assert.deepEqual(await unfaulted({ setup }, tested), [false, false]);
  assert.deepEqual(await unfaulted({ setup, kinds: [] }, tested), [true, false]);
  assert.deepEqual(await unfaulted({ setup }, (cluster) => cluster.sleep(1_000)), [true, true]);
  const goesOn = (cluster, client) => tested(cluster, client).then(() => puts(client, 9));
  assert.deepEqual(await unfaulted({ setup }, goesOn), [false, false]);
  const between = async (cluster, client) => {
    await puts(client, 1);
    cluster.crash("n3");
    await cluster.settle();
    await puts(client, 1);
  };
  assert.deepEqual(await unfaulted({ setup, kinds: [] }, between), [true, false]);
  const ownFault = (cluster, client) => (cluster.crash("n3"), tested(cluster, client));
  assert.deepEqual(await unfaulted({ setup, kinds: [] }, ownFault), [false, false]);
});

Deno.test("fuzz: it warns once of a function that returns false, and runs each seed once", async () => {
  let runs = 0;
  const { warnings } = await fuzz({ seeds: 3, nodes: 1, kinds: [] }, () => ++runs === 1);
  assert.match(warnings.join("|"), /^Your function returned false for seed 2[^|]*$/);
  assert.equal(runs, 3);
});

Deno.test("fuzz: seeds without an acknowledged write are counted", async () => {
  const { unproven, warnings } = await fuzz({ seeds: 3 }, (cluster) => cluster.client().get("k"));
  assert.match(warnings.join(), /unproven/);
  assert.equal(unproven, 3);
});

Deno.test("fuzz: it says if a failure did not repeat, and takes whatever is thrown", async () => {
  let runs = 0;
  assert.match((await failureOf({}, () => assert.ok(runs++ > 0))).message, /did not repeat/);
  for (const thrown of ["text", undefined, 1n, Object.freeze(new Error("frozen"))]) {
    const { cause, seed, faults } = await failureOf({ from: 5 }, () => Promise.reject(thrown));
    assert.deepEqual([cause, seed, faults], [thrown, 5, []]);
  }
});

Deno.test("fuzz: a violation of the store fails it, though the function passes", async () => {
  const hidesLoss = async (cluster) => {
    cluster.partition(["n1"]);
    await cluster.client().put("k", "v");
  };
  // These options leave the cluster no time to converge.
  const options = {
    kinds: [],
    convergeWithinMs: 1,
    config: { antiEntropyIntervalMs: 600_000, sloppy: false },
  };
  assert.match((await failureOf(options, hidesLoss)).message, /^The store violates no-lost-write/);
});

Deno.test("fuzz: bad options are refused with their cause", async () => {
  const cases = [
    [{ seeds: 0 }, /seeds must/],
    [{ seed: 1 }, /`from`/],
    [{ kinds: ["x"] }, /crash/],
    [{ timeLimitMs: "1s" }, /timeLimitMs must be a number/],
    [{ signal: new AbortController() }, /signal must be an AbortSignal/],
  ];
  for (const [options, cause] of cases) await assert.rejects(fuzz(options, () => {}), cause);
});

Deno.test("fuzz: a failure repeats although a split and another fault hang on one request", async () => {
  for (let from = 60; from < 70; from++) {
    const { message } = await failureOf({ from, timeLimitMs: 0 }, async (cluster) => {
      for (let i = 0; i < 12; i++) await cluster.client().put(`k${i}`, "v", { timeoutMs: 50 });
      assert.fail("always");
    });
    assert.doesNotMatch(message, /did not repeat/);
  }
});
