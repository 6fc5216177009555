/** Tests what protects clients from each other: limits on puts, and credentials for key names. */
import { deepEqual, equal, match, ok } from "node:assert/strict";
import { PutBudget } from "./put_budget.ts";
import { onNode, problemOf, SECRET, withNode } from "./rest_under_test.ts";

const MIB = 1_048_576;

Deno.test("puts beyond the budget wait in a bounded line, and waiting uses up their timeout", async () => {
  const budget = new PutBudget();
  // This timeout allows 64 puts at once, and 64 more may wait.
  const takes = Array.from({ length: 129 }, () => budget.take(MIB, 600_000));
  match(`${await takes.pop()}`, /it is storing 67108864, and 67108864 are waiting/);
  deepEqual(await Promise.all(takes.splice(0, 64)), Array(64).fill(600_000));
  for (const next of takes) {
    budget.release(MIB);
    const leftMs = await next;
    ok(typeof leftMs === "number" && leftMs < 600_000);
  }
});

onNode.test("a large put that waits too long is refused, and small or patient ones pass it", async ({ put, service }) => {
  const value = new Uint8Array(MIB);
  const client = service.client.bind(service);
  const held: (() => void)[] = [];
  service.client = (request, answer) => held.push(() => client(request, answer));
  const puts = Array.from({ length: 5 }, (_, i) => put(`/kv/k${i}`, value));
  equal((await problemOf(await Promise.race(puts))).type, "overloaded");
  equal(held.length, 4);
  service.client = client;
  equal((await put("/kv/small", new Uint8Array(10_000))).status, 200);
  equal((await put("/kv/patient?timeoutMs=5000", value)).status, 200);
  for (const [i, serve] of held.entries()) {
    serve();
    equal((await puts[i])?.status, 200);
  }
  equal((await put("/kv/later", value)).status, 200);
});

onNode.test("no condition hides siblings", async ({ put, send }) => {
  for (const value of ["a", "b"]) await put("/kv/k", value);
  const etag = (await send("/kv/k")).headers.get("etag") as string;
  for (const condition of ["*", etag]) {
    equal((await send("/kv/k", { headers: { "if-none-match": condition } })).status, 300);
  }
});

Deno.test("with a token for /kv, only that token or the secret shows the names of keys", async () => {
  await withNode(async ({ rest, put, send, service }) => {
    const paths = rest.routes.filter(({ method }) => method === "GET")
      .map(({ path }) => path.replace("{key}", "other"));
    const namingKeys = async (headers: Record<string, string>) => {
      const events = await send("/events", { headers });
      for (const value of ["a", "b"]) {
        ok((await put("/kv/private", value, { authorization: "Bearer for-clients" })).ok);
      }
      const naming = [];
      for (const path of paths) {
        service.events.close();
        const response = path === "/events" ? events : await send(path, { headers });
        if ((await response.text()).includes("private")) naming.push(path);
      }
      return naming;
    };
    deepEqual(await namingKeys({}), []);
    deepEqual(await namingKeys({ authorization: "Bearer wrong" }), []);
    deepEqual(await namingKeys({ authorization: "Bearer for-clients" }), ["/status", "/events"]);
    deepEqual(
      await namingKeys({ authorization: `Bearer ${SECRET}` }),
      ["/kv", "/status", "/events", "/debug/keys"],
    );
  }, { rest: { kvToken: "for-clients" }, config: { siblingsWarn: 2 } });
});
