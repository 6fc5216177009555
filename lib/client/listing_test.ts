import { deepEqual, equal, match, ok, rejects } from "node:assert/strict";
import { fuzz, simulate } from "../own_code/mod.ts";
import { runScenario } from "../simulation/run.ts";
import { parseScenarioText } from "../simulation/scenario/scenario.ts";
import { DynamoClient } from "./client.ts";

const KEYS = Array.from({ length: 30 }, (_, i) => `a b+ü/${i}`).toSorted();
const config = { partitions: 8 };
const all = async (keys) => (await Array.fromAsync(keys)).toSorted();

async function setup(cluster) {
  const client = cluster.client();
  for (const key of KEYS) await client.put(key, "v");
  return client;
}

Deno.test("keys: a loop deletes what it lists while nodes join, leave and crash", async () => {
  const result = await simulate({ config, setup }, async (cluster, client) => {
    await client.put("other", "v");
    const acts = {
      3: () => cluster.join(),
      9: () => cluster.leave("n1"),
      20: () => cluster.crash("n2"),
    };
    const seen = [];
    for await (const key of client.keys({ prefix: "a b+ü/", pageSize: 2 })) {
      await acts[seen.push(key)]?.();
      equal((await client.delete(key)).outcome, "ok");
    }
    deepEqual(seen.toSorted(), KEYS);
    await cluster.settle();
    deepEqual(await all(client.keys()), ["other"]);
  });
  ok(result.ok && result.checks.find(({ name }) => name === "listed-keys").examined > 15);
});

Deno.test("keys: a failure of fuzz shows the pages, and its scenario repeats them", async () => {
  const error = await fuzz({ config, seeds: 1, kinds: [] }, async (cluster) => {
    await cluster.client().put("a", "v");
    deepEqual(await all(cluster.client().keys({ pageSize: 1 })), []);
  }).catch((error) => error);
  match(error.message, /list \* → a \(more pages follow\)\n.*list \* → no key\n/);
  equal(runScenario(parseScenarioText(error.scenario)).operations.byKind.list.ok, 2);
});

Deno.test("keys: an error names the range, and the listing goes on from it", async () => {
  await simulate({ config, setup }, async (cluster, client) => {
    const seen = [];
    const error = await (async () => {
      for await (const key of client.keys({ pageSize: 4, sloppy: false })) {
        if (seen.push(key) === 5) ["n1", "n2", "n3", "n4"].forEach(cluster.crash);
      }
    })().catch((error) => error);
    deepEqual([error instanceof Error, error.code, error.status], [true, "quorum-not-met", 503]);
    match(error.message, new RegExp(`from ${error.range.start} to ${error.range.end}`));
    await cluster.settle();
    const rest = await all(client.keys({ after: error.after }));
    deepEqual([...seen, ...rest].toSorted(), KEYS);
    ok((await all(client.keys({ after: error.skip }))).length < rest.length);
  });
});

function after(kind, nodes, more, run) {
  const faults = nodes.map((node) => ({ kind, node, atMs: 5_000, ...more }));
  return simulate({ nodes: 4, config, setup, faults }, async (cluster, client) => {
    await cluster.sleep(20_000);
    await run(client);
  });
}

Deno.test("keys: a lost range is an error", async () => {
  await after(
    "wipe",
    ["n1", "n2", "n3"],
    { downMs: 100 },
    (client) =>
      rejects(all(client.keys()), {
        code: "range-lost",
        message: /^Cannot list range \d.*is lost/,
      }),
  );
});

for (const [kind, more] of [["wipe", { downMs: 100 }], ["key-limit", { forMs: 60_000 }]]) {
  Deno.test(`keys: after the fault ${kind}, all keys come, and then the doubt`, async () => {
    await after(kind, kind === "wipe" ? ["n1", "n2"] : ["n1", "n2", "n3"], more, async (client) => {
      const [seen, ranges] = [[], []];
      await rejects(async () => {
        for await (const key of client.keys()) seen.push(key);
      }, { code: "in-doubt" });
      deepEqual(seen.toSorted(), KEYS);
      deepEqual(await all(client.keys({ onDoubt: (range) => ranges.push(range) })), KEYS);
      ok(ranges.length > 0 && ranges.length < 8, `${ranges.length} of 8 ranges`);
    });
  });
}

const problem = (status, code) =>
  Response.json({ type: `urn:x:${code}`, detail: code }, { status });
const ANSWERS = {
  closed: () => problem(403, "listing-not-allowed"),
  open: () => Response.json({ keys: ["a", "b"], after: null }),
  stuck: () => Response.json({ keys: [], after: "same" }),
  proxy: () => Response.json({ keys: [] }),
};
const clientOf = (...hosts) =>
  new DynamoClient({
    nodes: hosts.map((host) => `http://${host}`),
    fetch: (url) => Promise.resolve(ANSWERS[new URL(url).host]()),
  });

Deno.test("keys: nodes that do not list are passed over, and other answers are no list", async () => {
  const client = clientOf("closed", "open");
  for (let turn = 0; turn < 3; turn++) deepEqual(await all(client.keys()), ["a", "b"]);
  await rejects(all(clientOf("closed").keys()), { code: "listing-not-allowed" });
  for (const host of ["stuck", "proxy"]) {
    await rejects(all(clientOf(host).keys()), { code: "bad-answer" });
  }
});

Deno.test("keys: a slip in the prefix lists nothing, and a signal ends a page", async () => {
  for (
    const slip of [
      "user:",
      null,
      { prefx: "a" },
      { prefix: null },
      { prefix: "\ud83d" },
      { after: null },
    ]
  ) {
    await rejects(all(clientOf("open").keys(slip)), TypeError);
  }
  const stop = new AbortController();
  const keys = clientOf("open").keys({ signal: stop.signal });
  await keys.next();
  stop.abort();
  await rejects(keys.next(), { code: "aborted" });
});

Deno.test("keys: a listing that goes on after an error still tells of its earlier doubt", async () => {
  const range = { start: "00", end: null };
  const answers = [
    Response.json({ keys: [], after: "c", inDoubt: [range] }),
    Response.json({ type: "urn:x:range-lost", range: {}, skip: "d" }, { status: 503 }),
  ];
  const asked = [];
  const client = new DynamoClient({
    nodes: ["http://node"],
    fetch: (url) => {
      asked.push(new URL(url).searchParams.get("after"));
      return Promise.resolve(answers.shift() ?? ANSWERS.open());
    },
  });
  const error = await all(client.keys()).catch((error) => error);
  for (const after of [error.after, error.skip]) {
    await rejects(all(client.keys({ after })), { code: "in-doubt", range });
  }
  deepEqual(asked, ["", "c", "c", "d"]);
});
