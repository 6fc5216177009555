/** Tests the puts that replace, by `?replace`, in a batch and by the client, on simulated nodes. */
import "../globals/mod.ts";
import assert from "node:assert/strict";
import { SetWriter } from "./mod.ts";
import { fuzz, simulate } from "./simulation.ts";

const [from, seeds] = (Deno.env.get("SEEDS") ?? "1,30").split(",").map(Number);
const COPIES = { ok: [1], failed: [0], indeterminate: [0, 1] };

const valuesOf = async (cluster, key) =>
  (await cluster.client().get(key, { r: 3 })).siblings?.map((each) => each.text()).sort() ?? [];

/** Converts the JSON answer of a node, or the lack of one, to the outcome and fields of a client. */
async function resultOf(sent) {
  let answer;
  try {
    answer = await (await sent).json();
  } catch {
    return { outcome: "indeterminate" };
  }
  if ("context" in answer) return { outcome: "ok", ...answer };
  return {
    outcome: answer.definite ? "failed" : "indeterminate",
    error: { message: answer.detail },
  };
}

const WAYS = {
  "?replace": (_cluster, node, key, value, options = {}) => {
    const url = `http://${node}.invalid/kv/${key}?replace&${new URLSearchParams(options)}`;
    return resultOf(fetch(url, { method: "PUT", body: value }));
  },
  "a line": (_cluster, node, key, value, options = {}) => {
    const body = JSON.stringify({ id: 1, method: "put", key, value, replace: true, ...options });
    const headers = { "content-type": "application/x-ndjson" };
    return resultOf(fetch(`http://${node}.invalid/kv`, { method: "POST", body, headers }));
  },
  "the client": (cluster, node, key, value, options = {}) =>
    cluster.client({ nodes: [node] }).put(key, value, { ...options, replace: true }),
};

for (const [way, replace] of Object.entries(WAYS)) {
  Deno.test(`replace by ${way}: one value is left of none, one, several or a deleted one`, async () => {
    await simulate({ nodes: 5 }, async (cluster) => {
      const client = cluster.client();
      const steps = [
        () => {},
        () => {},
        () => Promise.all([client.put("k", "a"), client.put("k", "b")]),
        () => client.delete("k"),
        () => cluster.crash(cluster.owners("k").find((id) => id !== "n5")),
      ];
      for (const [i, step] of steps.entries()) {
        await step();
        const put = await replace(cluster, cluster.nodes[i], "k", `${i}`);
        assert.deepEqual([put.outcome, put.siblings], ["ok", undefined], `step ${i}`);
        await cluster.settle();
        assert.deepEqual(await valuesOf(cluster, "k"), [`${i}`]);
      }
    });
  });

  Deno.test(`replace by ${way}: if the get fails, nothing is written, definitely`, async () => {
    await simulate({ nodes: 3 }, async (cluster) => {
      await cluster.client().put("k", "old", { w: 3 });
      cluster.pause("n3");
      const put = await replace(cluster, "n1", "k", "new", { r: 3, w: 1 });
      assert.equal(put.outcome, "failed");
      assert.match(put.error.message, /2 of the 3 replies/);
      await cluster.settle();
      assert.deepEqual(await valuesOf(cluster, "k"), ["old"]);
    });
  });

  Deno.test(`replace by ${way}: two at once, or across a partition, leave siblings`, async () => {
    await simulate({ nodes: 5 }, async (cluster) => {
      await Promise.all(["a", "b"].map((value) => replace(cluster, "n1", "k", value)));
      const [first, second, third] = cluster.owners("p");
      cluster.partition([first, second]);
      await cluster.client({ nodes: [first] }).put("p", "old");
      assert.equal((await replace(cluster, third, "p", "new")).outcome, "ok");
      await cluster.settle();
      assert.deepEqual(await valuesOf(cluster, "k"), ["a", "b"]);
      assert.deepEqual(await valuesOf(cluster, "p"), ["new", "old"]);
    });
  });

  Deno.test(`replace by ${way}: outcomes are true under faults`, async () => {
    const seen = new Set();
    await fuzz({ from, seeds }, async (cluster) => {
      const outcomes = [];
      for (let i = 0; i < 8; i++) {
        outcomes.push((await replace(cluster, "n1", `${i}`, "v", { sloppy: false })).outcome);
        await cluster.sleep(50 * cluster.random());
      }
      await cluster.settle();
      for (const [i, outcome] of outcomes.entries()) {
        assert.ok(COPIES[outcome].includes((await valuesOf(cluster, `${i}`)).length), outcome);
        seen.add(outcome);
      }
    });
    assert.deepEqual([...seen].sort(), ["failed", "indeterminate", "ok"]);
  });
}

Deno.test("?replace: the get and the put share one timeout", async () => {
  const { value } = await simulate({ nodes: 3 }, async (cluster) => {
    const slowly = async (getMs, w) => {
      cluster.pause("n2", getMs);
      const startedMs = cluster.nowMs;
      const put = await WAYS["?replace"](cluster, "n1", "k", "v", { timeoutMs: 1_000, w });
      return { ...put, tookMs: cluster.nowMs - startedMs };
    };
    cluster.pause("n3");
    return [await slowly(950, 2), await valuesOf(cluster, "k"), await slowly(600, 3)];
  });
  const [late, stored, timedOut] = value;
  assert.deepEqual([late.outcome, stored, timedOut.outcome], ["failed", [], "indeterminate"]);
  assert.match(late.error.message, /^Nothing was written, .* took 9\d\d of the 1000 ms$/);
  assert.ok(timedOut.tookMs < 1_020, `${timedOut.tookMs} ms`);
});

Deno.test("?replace: a request that arrives after its caller gave up replaces a newer value", async () => {
  await simulate({ nodes: 3 }, async (cluster) => {
    cluster.pause("n1", 500);
    const init = { method: "PUT", body: "late", signal: AbortSignal.timeout(100) };
    await assert.rejects(fetch("http://n1.invalid/kv/k?replace&r=3", init));
    assert.equal((await WAYS["?replace"](cluster, "n2", "k", "newer")).outcome, "ok");
    await cluster.sleep(1_000);
    assert.deepEqual(await valuesOf(cluster, "k"), ["late"]);
  });
});

Deno.test("the client's replace ignores its resolver and contexts, and refuses a given one", async () => {
  const { warnings } = await simulate({}, async (cluster) => {
    const client = cluster.client({ rememberContexts: 9, resolve: () => assert.fail("resolved") });
    const first = await client.put("k", "remembered", { w: 3 });
    await cluster.client().put("k", "unseen", { w: 3 });
    const refused = await client.put("k", "no", { replace: true, context: first.context });
    assert.deepEqual([refused.outcome, refused.error.code], ["failed", "invalid"]);
    await client.put("k", "last", { replace: true, context: null });
    assert.deepEqual(await valuesOf(cluster, "k"), ["last"]);
  });
  assert.deepEqual(warnings, []);
});

Deno.test("the client's replace writes at the node that has answered its read", async () => {
  await simulate({ nodes: 5 }, async (cluster) => {
    cluster.pause("n1");
    await cluster.sleep(20_000);
    for (let i = 0; i < 20; i++) {
      assert.equal((await cluster.client().put("k", `${i}`, { replace: true })).outcome, "ok");
    }
  });
});

Deno.test("a writer that is given replace still keeps concurrent changes", async () => {
  await simulate({}, async (cluster) => {
    const writer = () => new SetWriter(cluster.client(), "set");
    const add = (item) => writer().add(item, { replace: true });
    for (const put of [await add("a"), ...await Promise.all(["b", "c"].map(add))]) {
      assert.equal(put.outcome, "ok");
    }
    assert.deepEqual((await writer().read()).value, ["a", "b", "c"]);
  });
});
