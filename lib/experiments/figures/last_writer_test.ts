import { deepEqual, equal, ok } from "node:assert/strict";
import { parseScenario } from "../../simulation/scenario/scenario.ts";
import { precedes } from "../../simulation/workload/history.ts";
import { outcomeOf } from "../engines/scenario_outcome.ts";
import { MeasuredRun } from "./measured_run.ts";
import { figuresOf } from "./pool.ts";

const CONTEXT = { engine: "simulated", signal: new AbortController().signal, onProgress() {} };

async function measure({ config, workload, ...rest }) {
  const scenario = parseScenario({
    nodes: 3,
    network: { latency: "all=exp(0.2)" },
    config: { mode: "lww", ...config },
    workload: { clients: 4, keys: 2, operations: 600, acts: { get: 1, put: 1 }, ...workload },
    ...rest,
  });
  const run = new MeasuredRun(await outcomeOf(scenario, CONTEXT, "all"));
  return { run, ...figuresOf(run.sample("all")) };
}

Deno.test("lww: one client of a strict cluster reads nothing stale, and loses nothing", async () => {
  for (const acts of [{ get: 1, put: 1 }, { get: 3, put: 3, delete: 1 }, { update: 1, put: 1 }]) {
    const { stale, lost } = await measure({ workload: { clients: 1, think: "100", acts } });
    deepEqual([stale, lost], [0, 0], JSON.stringify(acts));
  }
});

Deno.test("lww: a get is stale if a write came wholly between the returned one and it", async () => {
  const { run, stale } = await measure({ config: { r: 1, w: 1 } });
  const { history } = run.outcome;
  const isStale = (get) =>
    run.operations.some((put) =>
      put.kind === "put" && put.key === get.key && put.outcome === "ok" && precedes(put, get) &&
      get.returned.every((id) => precedes(history.get(id), put))
    );
  const expected = run.operations.filter((each) => each.kind === "get" && isStale(each));
  deepEqual([...run.stale].sort(), expected.map(({ id }) => id).sort());
  ok(stale > 5 && stale < 95, `${stale}`);
});

Deno.test("lww: overwriting loses nothing, but updates lose what they had not read", async () => {
  equal((await measure({})).lost, 0);
  ok((await measure({ workload: { acts: { update: 1 } } })).lost > 20);
});

Deno.test("lww: a put that gives way to an earlier one is lost", async () => {
  const put = (atUs, node) => ({ act: "put", key: "k", atUs, node, client: 0 });
  const scenario = parseScenario({
    nodes: 2,
    config: { mode: "lww", n: 2, r: 1, w: 1 },
    workload: { kind: "script", operations: [put(10_000, "n1"), put(50_000, "n2")] },
    faults: [
      { kind: "clock-jump", node: "n1", atMs: 0, byMs: 60_000 },
      { kind: "partition", groups: [["n1"], ["n2"]], atMs: 0, forMs: 100 },
    ],
  });
  const run = new MeasuredRun(await outcomeOf(scenario, CONTEXT, "all"));
  equal(figuresOf(run.sample("all")).lost, 50);
});

Deno.test("lww: concurrent updates of a new key lose all but one", async () => {
  const workload = { keys: 1, operations: 8, acts: { update: 1 } };
  equal((await measure({ network: { latency: "all=5" }, workload })).lost, 75);
});

Deno.test("lww: a put that takes effect after its timeout makes no strict get stale", async () => {
  const { served, stale } = await measure({
    nodes: 5,
    config: { timeoutMs: 200 },
    workload: { rate: 100, operations: 1_000, keys: 20, acts: { get: 5, put: 1 } },
    faults: [{ kind: "pause", node: "n1", atMs: 500, forMs: 5_000 }],
  });
  ok(served < 100);
  equal(stale, 0);
});
