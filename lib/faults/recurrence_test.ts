import assert from "node:assert/strict";
import { runScenario } from "../simulation/run.ts";
import { parseScenario } from "../simulation/scenario/scenario.ts";
import { withOccurrences } from "./recurrence.ts";

const CRASHES = { kind: "crash", everyMs: 100, downMs: 100 };

Deno.test("a fault recurs at its rate, on all nodes, and on none that has it already", () => {
  const scenario = parseScenario({ nodes: 10, faults: [{ ...CRASHES, atMs: 50_000 }] });
  const { faults } = withOccurrences(scenario, 250_000);
  assert.ok(Math.abs(faults.length - 2_000) < 130 && faults[0].atMs > 50_000, `${faults.length}`);
  const byNode = [...Map.groupBy(faults, ({ node }) => node).values()];
  assert.equal(byNode.length, 10);
  assert.ok(byNode.every((own) => own.slice(1).every(({ atMs }, i) => atMs >= own[i].atMs + 100)));
});

Deno.test("recurring faults give the run of their occurrences, which a balancer avoids", () => {
  const scenario = parseScenario({
    workload: { rate: 200, routing: "balancer" },
    durationMs: 2_000,
    faults: [CRASHES, { kind: "loss", everyMs: 500, forMs: 50, probability: 0.5 }],
  });
  const [drawn, listed] = [scenario, withOccurrences(scenario, 2_000)].map((each) =>
    runScenario(each)
  );
  assert.ok(drawn.faults.crash > 10 && drawn.faults.loss > 0);
  assert.deepEqual([drawn.operations, drawn.checks], [listed.operations, listed.checks]);
});

Deno.test("what cannot recur is refused", () => {
  const refusal = /faults\[0\].everyMs must be left out/;
  assert.throws(() => parseScenario({ faults: [{ kind: "leave", everyMs: 5 }] }), refusal);
  assert.throws(() => parseScenario({ faults: [CRASHES], order: [] }), refusal);
  assert.throws(
    () => parseScenario({ faults: [{ kind: "restart", atMs: 1 }] }),
    /node must be/,
  );
});

Deno.test("a fault of the network that recurs during itself lasts longer, and does not double", () => {
  const scenario = parseScenario({
    faults: [{ kind: "delay", latency: "5", everyMs: 10, forMs: 10 }],
  });
  const { faults } = withOccurrences(scenario, 50_000);
  assert.ok(faults.slice(1).every(({ atMs }, i) => atMs >= faults[i].atMs + faults[i].forMs));
  const share = faults.reduce((sum, { forMs }) => sum + forMs, 0) / 50_000;
  assert.ok(Math.abs(share - (1 - 1 / Math.E)) < 0.02, `${share}`);
});
