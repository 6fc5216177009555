import assert from "node:assert/strict";
import { sizeOf } from "../../faults/message_size.ts";
import { runCheckers } from "../../simulation/checkers/mod.ts";
import { causalityForLosses } from "../figures/last_writer.ts";
import { noLostWrite } from "../../simulation/checkers/no_lost_write.ts";
import { Run } from "../../simulation/run.ts";
import { parseScenario } from "../../simulation/scenario/scenario.ts";
import { swarmScenario } from "../../simulation/scenario/swarm.ts";
import { needsRecord, outcomeOf } from "./scenario_outcome.ts";

const CONTEXT = { engine: "simulated", signal: new AbortController().signal, onProgress() {} };
const ofClients = ({ operations }) => operations.filter(({ healing }) => !healing);
const lossesIn = (checks) => checks.find(({ name }) => name === noLostWrite.name);

/**
 * Runs a scenario both as a question does, with its shortcuts, and in full, as the time machine
 * replays it, and compares the two.
 */
async function compared(scenario) {
  const sent = ({ content }) => assert.equal(sizeOf(content), JSON.stringify(content).length);
  const whole = Run.start(scenario, { tracer: { sent } });
  while (!whole.advance(1_000));
  assert.equal(whole.exception, null);
  const lean = await outcomeOf(scenario, CONTEXT, "losses");
  const expected = ofClients(whole.driver.history);
  const kept = ofClients(lean.history)
    .map((each) => Object.fromEntries(Object.keys(expected[0]).map((name) => [name, each[name]])));
  assert.deepEqual(kept, expected);
  const causality = causalityForLosses(scenario, whole.driver.history);
  const checks = runCheckers(scenario, { ...whole.evidence(), causality }, [noLostWrite]);
  assert.deepEqual(lossesIn(lean.checks), lossesIn(checks));
  return lean;
}

Deno.test("a question's run has the operations, the losses and the sizes of the whole run", async () => {
  for (let seed = 1; seed <= 8; seed++) {
    const drawn = swarmScenario(seed);
    const mild = drawn.faults.filter((fault) => !needsRecord({ faults: [fault], workload: {} }));
    await compared(seed % 2 === 0 ? drawn : { ...drawn, faults: mild });
  }
  const rows = ['a"b', "c\\d", "é\t😀"].map((key, i) => `${i} update ${key}`).join("\n");
  const workload = { trace: { rows }, valueBytes: 100 };
  await compared(parseScenario({ config: { mode: "vector-clock" }, workload }));
});

Deno.test("a question ends without the healing's reads, unless they can change what is lost", async () => {
  const readsOf = async (input) => {
    const scenario = parseScenario({ workload: { operations: 200 }, ...input });
    await compared(scenario);
    const { history } = await outcomeOf(scenario, CONTEXT, "all");
    return history.size - ofClients(history).length;
  };
  assert.equal(await readsOf({}), 0);
  assert.ok(await readsOf({ faults: [{ kind: "crash", node: "n1", atMs: 0, downMs: 900 }] }) > 0);
  assert.ok(await readsOf({ config: { mode: "lww" } }) > 0);
  // The owners are equal when the load is cut off, but puts are still on their way to them.
  await readsOf({ durationMs: 10, network: { clients: "50" } });
  const wipes = ["n1", "n2", "n3"].map((node) => ({ kind: "wipe", node, atMs: 20, downMs: 1 }));
  assert.ok(await readsOf({ faults: wipes }) > 0);
});
