import assert from "node:assert/strict";
import { timeMachine } from "../stage/testing/time_machine.ts";

Deno.test("the answer to a put that leaves siblings carries no versions", async () => {
  const nodes = ["n1", "n2", "n3", "n4", "n5"];
  const operations = nodes.concat(nodes)
    .map((node, i) => ({ atUs: 100_000 * (i + 1), client: 0, act: "put", key: "cart", node }));
  const { machine, settled } = timeMachine();
  machine.open({ nodes: nodes.length, workload: { kind: "script", operations } });
  await settled();
  const run = machine.main.value;
  assert.ok(run !== null, machine.refusal.value ?? "");
  const answers = run.payloads.filter((_, i) => run.labels[i].includes("written"));
  assert.ok(answers.length > operations.length, "some puts were forwarded");
  assert.deepEqual(answers.flatMap(({ writes }) => writes), []);
});
