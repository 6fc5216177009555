import assert from "node:assert/strict";
import { Run } from "../simulation/run.ts";
import { parseScenarioText } from "../simulation/scenario/scenario.ts";
import { Things } from "../simulation/timeline/things.ts";
import { fuzz } from "./fuzz.ts";
import { simulate } from "./simulate.ts";
import { faultSentence } from "../simulation/timeline/fault_sentence.ts";

/** Takes the store for one that never has siblings. Only a fault shows that. */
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
  const shown = history.operations.at(-1).returned.map((put) => new Things(history).writtenBy(put));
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

Deno.test("fuzz: seeds without an acknowledged write are counted", async () => {
  const { unproven } = await fuzz({ seeds: 3 }, (cluster) => cluster.client().get("k"));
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
  // No time to converge.
  const options = {
    kinds: [],
    convergeWithinMs: 1,
    config: { antiEntropyIntervalMs: 600_000, sloppy: false },
  };
  assert.match((await failureOf(options, hidesLoss)).message, /^The store violates no-lost-write/);
});

Deno.test("fuzz: bad options are refused with their cause", async () => {
  const cases = [[{ seeds: 0 }, /seeds must/], [{ seed: 1 }, /`from`/], [
    { kinds: ["x"] },
    /crash/,
  ]];
  for (const [options, cause] of cases) await assert.rejects(fuzz(options, () => {}), cause);
});
