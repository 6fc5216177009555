import assert from "node:assert/strict";
import { Run, runScenario } from "../run.ts";
import { parseScenario } from "./scenario.ts";

Deno.test("zones: each direction has its latency, also to clients in a zone without nodes", () => {
  const run = Run.start(parseScenario({
    nodes: [{ id: "a", zone: "eu" }, { id: "b", zone: "us" }],
    config: { n: 2, r: 2 },
    disk: { load: 0 },
    network: {
      zones: { eu: { us: 40, home: 1 }, us: { eu: 10, home: 90 }, home: { eu: 2 }, moon: {} },
    },
    workload: { zone: "home", operations: 1, acts: { get: 1 } },
  }));
  run.finish();
  const [{ node, endedAt }] = run.driver.history.operations;
  assert.deepEqual([node, endedAt], ["a", 53_000]);
});

Deno.test("zones: a put that times out between distant ones is no violation", () => {
  const { operations, violations } = runScenario(parseScenario({
    nodes: 4,
    config: { w: 3, timeoutMs: 100 },
    network: { zones: { eu: { us: "uniform(10,70)" } } },
    workload: { operations: 100, acts: { put: 1 } },
  }));
  assert.ok(operations.ok < 100);
  assert.deepEqual(violations, []);
});

Deno.test("zones: a link without a latency is refused", () => {
  const network = { zones: { eu: { us: 40, asia: 100 } } };
  assert.throws(() => parseScenario({ network }), /network.zones.us.asia must be a latency/);
  assert.throws(() => parseScenario({ network, nodes: 2 }), /nodes must be at least 3/);
  assert.throws(
    () => parseScenario({ network, nodes: [{ id: "a", zone: "EU" }] }),
    /nodes\[0\].zone .*eu, us, asia/,
  );
});
