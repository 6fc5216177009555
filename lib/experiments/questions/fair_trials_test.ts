/** Tests that the runs of a question are independent trials, and that its points share them. */
import { deepEqual, equal, ok } from "node:assert/strict";
import { Run } from "../../simulation/run.ts";
import { preparePlan } from "../prepare.ts";
import { runPoint } from "../runner.ts";
import { readDefinition } from "./definition.ts";

async function pointsOf(question) {
  const definition = JSON.stringify({ question: "Fair?", ...question });
  const prepared = preparePlan({ experiment: "own", definition, given: {} });
  return await Array.fromAsync(
    { length: prepared.pointCount },
    (_, i) => runPoint(prepared, i, "1", new AbortController().signal),
  );
}

const SHORT = { workload: { operations: 50 }, network: { latency: "all=exp(1)" }, runs: 2 };

Deno.test("fair trials: a question's name does not change its figures", async () => {
  const [[draft], [final]] = await Promise.all(
    ["draft", "final"].map((name) => pointsOf({ ...SHORT, name })),
  );
  deepEqual(draft.rows, final.rows);
});

Deno.test("fair trials: points meet the same chance, and runs do not", async () => {
  const points = await pointsOf({ ...SHORT, vary: { "config.timeoutMs": [1_000, 2_000] } });
  const [first, second] = points.map(({ series }) => series.runs.map(({ mean }) => mean));
  deepEqual(first, second);
  equal(new Set(first).size, first.length);
});

Deno.test("fair trials: the wait for a round of handoff is drawn for each run", async () => {
  const question = {
    nodes: 4,
    config: { sloppy: true, hintedHandoff: true, handoffIntervalMs: 1_000 },
    workload: { rate: 100, operations: 30, keys: 1, routing: "balancer", acts: { put: 1 } },
    faults: [{ kind: "crash", node: "*", atMs: 0, downMs: 200 }],
    runs: 16,
  };
  const spreadOf = async (more) => {
    const [{ series }] = await pointsOf({ ...question, ...more });
    const times = series.runs.map(({ recoverMs }) => recoverMs).filter((ms) => ms > 20);
    ok(times.length > 5);
    return Math.max(...times) - Math.min(...times);
  };
  ok(await spreadOf({}) > 500);
  ok(await spreadOf({ randomPhases: false }) < 150);
  equal(readDefinition({ question: "Replayed?" }).scenario({}, 1).randomPhases, true);
});

Deno.test("fair trials: points send the same keys, although their clients fail over apart", () => {
  const { points, scenario } = readDefinition({
    question: "Same keys?",
    workload: { rate: 200, operations: 300, failover: true, acts: { get: 1, put: 1 } },
    faults: [{ kind: "crash", everyMs: 200, downMs: 200 }],
    vary: { quorums: ["3/1/1", "3/3/3"] },
  });
  const [few, all] = points.map((point) => {
    const run = Run.start(scenario(point, 1));
    run.finish();
    const [first, again] = [true, false].map((isFirst) =>
      run.driver.history.operations.filter((each) => !each.healing && !each.repeats === isFirst)
    );
    return { sent: first.map(({ key, startedAt }) => [key, startedAt]), failovers: again.length };
  });
  ok(all.failovers > few.failovers);
  deepEqual(few.sent, all.sent);
});
