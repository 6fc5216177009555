import assert from "node:assert/strict";
import { Ring } from "../../lib/dynamo/ring/ring.ts";
import { parseScenario } from "../../lib/simulation/scenario/scenario.ts";
import { initialConfigOf } from "../../lib/simulation/world/cluster.ts";
import { ScenarioClients } from "./clients.ts";

Deno.test("a listing is skipped and counted, and its prefix is not taken for a key", async () => {
  const operations = [["list", "cart"], ["list", ""], ["get", "k"]]
    .map(([act, key]) => ({ atUs: 0, client: 0, act, key, node: "n1" }));
  const scenario = parseScenario({ workload: { kind: "script", operations } });
  const sent: string[] = [];
  const clients = new ScenarioClients({
    scenario,
    world: { ring: Ring.over(initialConfigOf(scenario).ring, scenario.config.n) },
    sender: {
      send({ kind, key }) {
        sent.push(`${kind} ${key}`);
        return Promise.resolve({ kind: "silence" });
      },
    },
    nowUs: () => 0,
  });
  await clients.run(new AbortController().signal);
  assert.deepEqual(sent, ["get k"]);
  assert.deepEqual([[...clients.keys], clients.listingsSkipped], [["k"], 2]);
});
