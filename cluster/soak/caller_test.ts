import assert from "node:assert/strict";
import { SeededRandom } from "../../lib/random/seeded.ts";
import { AvailabilityMeter } from "./availability.ts";
import { Caller } from "./caller.ts";

Deno.test("soak: calls of a shared caller go in one batch, and each counts as a request", async () => {
  const url = "http://n1:1";
  const sent = [];
  const fetch = (to, { method }) => {
    sent.push(`${method} ${to}`);
    const written = { status: 200, context: "c", coordinator: "n1", acks: ["n1"], hints: [] };
    const refused = { status: 503, code: "overloaded", detail: "busy", definite: true };
    const answers = [{ id: 0, ...written }, { id: 1, ...refused }];
    const body = answers.map((answer) => `${JSON.stringify(answer)}\n`).join("");
    return Promise.resolve(
      new Response(body, { headers: { "content-type": "application/x-ndjson" } }),
    );
  };
  const cluster = { nodes: [{ url, state: "running" }], onChange: () => () => {} };
  const meter = new AvailabilityMeter(cluster, 1, fetch);
  const random = SeededRandom.from("caller");
  const caller = new Caller({ nodes: () => [url], random, meter: meter.client(), multiplex: true });
  const first = caller.request("puts", (client) => client.put("a", "1"));
  // The second call comes many microtasks later, which is too late for the client library alone to
  // batch it.
  for (let microtasks = 0; microtasks < 100; microtasks++) await null;
  await Promise.all([first, caller.request("puts", (client) => client.put("b", "2"))]);
  assert.deepEqual(sent, [`POST ${url}/kv`]);
  assert.deepEqual(meter.report.requests.whole.puts, { requests: 2, served: 1 });
  assert.deepEqual(meter.report.attempts.whole.puts, { requests: 0, served: 0 });
});
