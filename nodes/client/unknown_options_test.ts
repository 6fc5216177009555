import "../globals/mod.ts";
import { deepEqual, match } from "node:assert/strict";
import { CounterWriter, DynamoClient, SetWriter } from "./mod.ts";
import { simulate } from "./simulation.ts";

const nodes = ["http://n1.invalid"];
const namesIn = (texts: readonly string[]) => texts.map((text) => /'(\w+)'/.exec(text)?.[1]);

Deno.test("an unknown option is printed once outside a run, and once in each run", async () => {
  const { warn } = console;
  const printed: string[] = [];
  console.warn = (text) => printed.push(text);
  try {
    const inModule = new DynamoClient({ nodes, retries: 1 });
    const mocked = new DynamoClient({ nodes, fetch: () => Promise.resolve(new Response()) });
    for (const key of ["a", "b"]) await mocked.get(key, { cache: true });
    deepEqual(namesIn(printed.splice(0)), ["retries", "cache"]);
    for (const seed of [1, 2]) {
      const { warnings } = await simulate({ seed }, async (cluster) => {
        const client = cluster.client();
        await inModule.get("k");
        await mocked.get("k", { cache: true });
        await new DynamoClient({ nodes, w: 3 }).put("k", "v", { ttl: 1 });
        await client.delete("k", { ...await client.get("k"), ttl: 1, ifMatch: "x" });
        await cluster.process("job", () => {}).run(() =>
          client.update("k", () => "v", { lock: 1 })
        );
        await new SetWriter(client, "set").add("milk", { unique: true });
      });
      deepEqual(namesIn(warnings), ["retries", "cache", "w", "ttl", "ifMatch", "lock", "unique"]);
      deepEqual(namesIn(printed.splice(0)), namesIn(warnings));
    }
    const { warnings } = await simulate({}, (cluster) => cluster.client().put("k", "v", "context"));
    match(warnings.join(), /^[^']*write \{ context \}$/);
  } finally {
    console.warn = warn;
  }
});

Deno.test("shared options, results as options and the library's own calls give no warning", async () => {
  const { warnings } = await simulate({ seed: 1 }, async (cluster) => {
    const client = cluster.client({ routing: "partition-aware", multiplex: true });
    const shared = { r: 2, w: 2, ttl: undefined };
    await client.put("k", "b", await client.update("k", () => "a", shared));
    await client.delete("k", await client.get("k", shared));
    await new CounterWriter(client, "count").add(1, shared);
  });
  deepEqual(warnings, []);
});

Deno.test("a switch that is not a boolean is off, with a warning", async () => {
  const { value, warnings } = await simulate({ seed: 1 }, async (cluster) => {
    const client = cluster.client();
    await client.put("k", "a", { w: 3, replace: null, isIdempotent: false });
    return await client.put("k", "b", { replace: "false", isIdempotent: 1 });
  });
  deepEqual([value.siblings, namesIn(warnings)], [2, ["replace", "isIdempotent"]]);
});
