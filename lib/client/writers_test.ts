import { deepEqual, equal, match, ok, rejects, throws } from "node:assert/strict";
import * as fc from "fast-check";
import { CounterWriter, DynamoClient, resolveCounter, resolveSet, SetWriter } from "./mod.ts";

const FATES = ["ok", "stale", "refused", "lost", "unanswered"] as const;
type Fate = typeof FATES[number];

/**
 * Returns a client of a fake node with one key. Each request takes the next entry of `fates`, and
 * succeeds when none is left.
 */
function storeWith(fates: Fate[], siblings = new Map<number, string>()): DynamoClient {
  let writes = siblings.size;
  const problem = (definite: boolean) =>
    Response.json({ type: "urn:dynamo:problem:quorum-not-met", definite }, { status: 503 });
  async function fetch(_url: string, init: RequestInit): Promise<Response> {
    const fate = fates.shift() ?? "ok";
    if (fate === "refused" || fate === "lost") return problem(fate === "refused");
    if (init.method === "GET") {
      // The 404 has no context, because one would mean that the key was deleted.
      if (fate === "stale" || siblings.size === 0) {
        return Response.json({ type: "urn:dynamo:problem:absent" }, { status: 404 });
      }
      const seen = [...siblings];
      const context = JSON.stringify(seen.map(([write]) => write));
      const body = { context, siblings: seen.map(([, value]) => ({ value })) };
      return Response.json(body, { status: 300 });
    }
    const replaced = JSON.parse(new Headers(init.headers).get("x-dynamo-context") ?? "[]");
    const value = await new Response(init.body).text();
    for (const write of replaced) siblings.delete(write);
    siblings.set(writes++, value);
    return fate === "unanswered" ? problem(false) : Response.json({ context: "[]" });
  }
  const resolve = () => {
    throw new Error("the client's resolver is for other keys");
  };
  return new DynamoClient({ nodes: ["http://a:1", "http://b:1"], fetch, resolve });
}

Deno.test("writers: concurrent calls count once, under stale reads and lost answers", async () => {
  const calls = fc.array(fc.tuple(fc.nat(1), fc.integer({ min: -99, max: 99 })));
  const faults = fc.array(fc.constantFrom(...FATES), { maxLength: 40, size: "max" });
  await fc.assert(fc.property(calls, faults, async (amounts, fates) => {
    const client = storeWith([...fates]);
    const writers = [new CounterWriter(client, "k"), new CounterWriter(client, "k")];
    await Promise.all(amounts.map(async ([index, amount]) => {
      const writer = writers[index] as CounterWriter;
      let put = await writer.add(amount);
      while (put.outcome !== "ok") {
        put = await (put.outcome === "failed" ? writer.add(amount) : writer.retry());
      }
    }));
    const reader = new CounterWriter(client, "k");
    // Each read uses up one fate, so the final read below is sure to succeed.
    for (const _ of fates) await reader.read();
    const value = amounts.reduce((sum, [, amount]) => sum + amount, 0);
    deepEqual(await reader.read(), { outcome: "ok", value });
  }));
});

Deno.test("writers: a retry does not add again what another writer has removed", async () => {
  const client = storeWith(["ok", "unanswered", "lost"]);
  const [ann, bob] = [new SetWriter(client, "k"), new SetWriter(client, "k")];
  equal((await ann.add("__proto__")).outcome, "indeterminate");
  deepEqual(await bob.read(), { outcome: "ok", value: ["__proto__"] });
  await bob.remove("__proto__");
  equal((await ann.retry()).outcome, "ok");
  deepEqual(await ann.read(), { outcome: "ok", value: [] });
});

Deno.test("writers: any text is an element, also after a stale read", async () => {
  const texts = fc.uniqueArray(fc.string({ unit: "binary" }), { minLength: 1, maxLength: 4 });
  await fc.assert(fc.property(texts, async (elements) => {
    const client = storeWith(["ok", "ok", "stale"]);
    const writer = new SetWriter(client, "k");
    await Promise.all(elements.map((element) => writer.add(element)));
    await writer.retry();
    const read = await new SetWriter(client, "k").read();
    deepEqual(read, { outcome: "ok", value: elements.toSorted() });
  }));
});

Deno.test("writers: another kind of value is reported, and is not overwritten", async () => {
  const siblings = new Map([[0, "hidden"]]);
  const put = await new SetWriter(storeWith([], siblings), "k").add("milk");
  ok(put.outcome === "failed" && put.error.code === "invalid");
  match(put.error.message, /^Cannot use 'k', as a stored value is no observed-remove-set/);
  deepEqual([...siblings.values()], ["hidden"]);
  const other = [{ value: new Uint8Array([255]), contentType: "image/png" }];
  for (const resolve of [resolveSet, resolveCounter]) throws(() => resolve(other), /not JSON/);
});

Deno.test("writers: a bad argument is refused, and the writer goes on", async () => {
  const counter = new CounterWriter(storeWith([]), "k");
  for (const amount of [0.5, NaN, 2 ** 53, "1"]) {
    await rejects(counter.add(amount as number), /amount must be a safe integer/);
  }
  await counter.add(Number.MAX_SAFE_INTEGER);
  await rejects(counter.add(1), /total must stay below/);
  deepEqual(await counter.read(), { outcome: "ok", value: Number.MAX_SAFE_INTEGER });
  await rejects(new SetWriter(storeWith([]), "k").add(7 as never), /element must be a string/);
});
