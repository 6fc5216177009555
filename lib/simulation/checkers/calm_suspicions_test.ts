import assert from "node:assert/strict";
import { mutantNamed } from "../mutants/mutants.ts";
import { runScenario } from "../run.ts";
import { parseScenario, type ScenarioInput } from "../scenario/scenario.ts";

/** Runs five nodes for 20 s, and returns the check with the number of suspicions that occurred. */
function judged(input: ScenarioInput, mutant?: string) {
  const scenario = parseScenario({
    config: { gossipIntervalMs: 100, timeoutMs: 400 },
    workload: { rate: 1, operations: 100 },
    durationMs: 20_000,
    ...input,
  });
  const times: number[] = [];
  const { checks } = runScenario(scenario, {
    tracer: { observed: (_node, { type }, at) => type === "node-down" && times.push(at) },
    ...mutant !== undefined && { hook: mutantNamed(mutant)!.createHook() },
  });
  return { ...checks.find(({ name }) => name === "calm-suspicions")!, suspicions: times.length };
}

Deno.test("calm suspicions: those that a fault explains pass, and the calm after it is examined", () => {
  for (
    const fault of [
      { kind: "crash", atMs: 1_000, node: "n2", downMs: 3_000 },
      { kind: "loss", atMs: 1_000, forMs: 3_000, probability: 0.9 },
      { kind: "delay", atMs: 1_000, forMs: 3_000, latency: "5000" },
    ] as const
  ) {
    const { found, examined, suspicions } = judged({ faults: [fault] });
    assert.ok(suspicions > 0 && examined > 0, fault.kind);
    assert.equal(found, 0, fault.kind);
  }
});

Deno.test("calm suspicions: a false one is found long after a fault of any kind", () => {
  const faults = [{ kind: "loss", atMs: 0, forMs: 3_000, probability: 0.9 }] as const;
  assert.ok(judged({ faults }, "heartbeats-impatient").found > 0);
});

Deno.test("calm suspicions: nothing is examined while messages take longer than the patience", () => {
  const { found, examined, suspicions } = judged({ network: { latency: "all=uniform(0,900)" } });
  assert.ok(suspicions > 0);
  assert.deepEqual([found, examined], [0, 0]);
});

Deno.test("calm suspicions: a node that gossips far less often than the others is not suspected", () => {
  const quick = Array.from({ length: 9 }, (_, i) => [`n${i + 2}`, { gossipIntervalMs: 50 }]);
  const { suspicions } = judged({
    nodes: 10,
    config: { gossipIntervalMs: 5_000 },
    nodeConfig: Object.fromEntries(quick),
    durationMs: 12_000,
  });
  assert.equal(suspicions, 0);
});

Deno.test("calm suspicions: nodes that gossip ten times as often as the others suspect nobody", () => {
  const quick = { gossipIntervalMs: 100 };
  const { suspicions, examined } = judged({
    nodes: 16,
    config: { gossipIntervalMs: 1_000 },
    nodeConfig: { n1: quick, n2: quick },
  });
  assert.ok(examined > 0);
  assert.equal(suspicions, 0);
});

Deno.test("calm suspicions: a revert brings back the silence of a clock that was set back", () => {
  const faults = [
    { kind: "clock-jump", atMs: 1_000, node: "n2", byMs: -8_000 },
    { kind: "revert", atMs: 8_500, node: "n2", agoMs: 7_400 },
  ] as const;
  const { found, examined, suspicions } = judged({ faults, durationMs: 30_000 });
  assert.ok(suspicions > 0 && examined > 0);
  assert.equal(found, 0);
});

Deno.test("calm suspicions: a clock that is set back twice silences its node for both times", () => {
  const back = { kind: "clock-jump", atMs: 1_000, node: "n2", byMs: -5_000 } as const;
  const skew = { kind: "clock-skew", atMs: 1_000, forMs: 500, node: "n2", byMs: 5_000 } as const;
  for (const faults of [[back, back, back], [skew, skew, skew]]) {
    const { found, examined, suspicions } = judged({ faults, durationMs: 60_000 });
    assert.ok(suspicions > 0 && examined > 0);
    assert.equal(found, 0);
  }
});
