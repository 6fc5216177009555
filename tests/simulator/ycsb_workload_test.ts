/**
 * Tests that a YCSB workload file chooses keys as YCSB itself does. The expected shares are from
 * 400 runs of YCSB's CoreWorkload.
 */
import assert from "node:assert/strict";
import { ScenarioClients } from "../../cluster/scenario/clients.ts";
import { SeededRandom } from "../../lib/random/seeded.ts";
import { readYcsb } from "../../lib/readers/ycsb.ts";
import { Run } from "../../lib/simulation/run.ts";
import {
  formatScenario,
  parseScenario,
  parseScenarioText,
} from "../../lib/simulation/scenario/scenario.ts";
import { withScript } from "../../lib/simulation/scenario/script.ts";
import { Demand } from "../../lib/simulation/workload/demand.ts";

const FILE = "recordcount=100 operationcount=1000 fieldlength=1 " +
  "readproportion=0.8 updateproportion=0 insertproportion=0.2 requestdistribution=";

function scenarioOf(rest: string, own = {}, faults = []) {
  const { fields } = readYcsb((FILE + rest).replaceAll(" ", "\n"));
  const network = { latency: "all=exp(0.2)" };
  return parseScenario({ nodes: 3, network, faults, workload: { ...fields, ...own } });
}

const numberOf = ({ key }) => Number(key.slice(1));
const isNewRead = (operation) => operation.kind === "get" && numberOf(operation) >= 100;

/**
 * Returns the reads of ten runs with one client. A read's `age` is how far its key is behind the
 * newest key.
 */
function readsOf(rest: string, own = {}) {
  const { workload } = scenarioOf(rest, own);
  const random = SeededRandom.from(1);
  const reads = [];
  for (let run = 0; run < 10; run++) {
    const demand = new Demand(workload);
    let newest = workload.keys - 1;
    for (let sent = 0; sent < workload.operations;) {
      const drawn = demand.next(random);
      const number = numberOf(drawn);
      if (drawn.act === "get") reads.push({ number, age: newest - number });
      else newest = Math.max(newest, number);
      demand.ended(drawn.key);
      sent += drawn.act === "update" ? 2 : 1;
    }
  }
  return reads;
}

function assertShare(reads, test, expected: number): void {
  const share = reads.filter(test).length / reads.length;
  const error = Math.sqrt(expected * (1 - expected) / reads.length);
  assert.ok(Math.abs(share - expected) <= 5 * error, `${test}: ${share}, not ${expected}`);
}

function assertAwaitsInserts(operations): void {
  const reads = operations.filter(isNewRead);
  const puts = operations.filter(({ kind }) => kind === "put");
  assert.ok(reads.length > 20);
  for (const read of reads) {
    const earlier = puts.filter((put) => numberOf(put) <= numberOf(read));
    assert.ok(earlier.every(({ endedAt }) => endedAt <= read.startedAt), read.key);
  }
}

function operationsOf(run: Run) {
  while (run.driver.phase === "safety" && !run.isDone) run.step();
  return run.driver.history.operations;
}

Deno.test("YCSB: each distribution gives inserted keys their share", () => {
  for (const [name, share] of Object.entries({ uniform: 0, hotspot: 0, zipfian: 0.44 })) {
    assertShare(readsOf(name), ({ number }) => number >= 100, share);
  }
  const latest = readsOf("latest");
  assertShare(latest, ({ age }) => age === 0, 0.168);
  assertShare(latest, ({ age }) => age === 2, 0.009);
});

Deno.test("YCSB: zipfian has the same hottest key, which depends on the exact range", () => {
  const uneven =
    "operationcount=777 readmodifywriteproportion=0.33 scanproportion=0.1 updateproportion=0.2";
  const cases = [
    ["recordcount=1000 insertproportion=0", {}, 144, 0.038],
    ["operationcount=50", { operations: 1_000 }, 39, 0.101],
    [uneven, {}, 132, 0.063],
  ];
  for (const [rest, own, hottest, share] of cases) {
    assertShare(readsOf(`zipfian ${rest}`, own), ({ number }) => number === hottest, share);
  }
});

Deno.test("YCSB: few keys and a steep skew still give keys that exist", () => {
  for (const name of ["latest", "zipfian", "zipfian zipfianconstant=10"]) {
    for (const keys of [1, 2, 3]) {
      const reads = readsOf(name, { keys, operations: 30 });
      assertShare(reads, ({ number, age }) => number >= 0 && age >= 0, 1);
    }
  }
});

Deno.test("YCSB: reads await inserts, also in a clone and from a saved file", () => {
  const faults = [{ kind: "crash", node: "n1", atMs: 0, downMs: 60_000 }];
  const scenario = scenarioOf("latest", { operations: 200, failover: true }, faults);
  assert.deepEqual(parseScenarioText(formatScenario(scenario)), scenario);
  const run = Run.start(scenario);
  while (run.driver.history.measured < 100) run.step();
  const copy = run.clone();
  assertAwaitsInserts(operationsOf(run));
  assert.deepEqual(operationsOf(copy), operationsOf(run));
});

Deno.test("YCSB: the clients of real nodes await inserts, and a failed one holds nothing up", async () => {
  let nowUs = 0;
  const clients = new ScenarioClients({
    scenario: scenarioOf("latest", { operations: 200 }),
    world: {},
    sender: { send: () => Promise.resolve({ kind: "refused" }) },
    nowUs: () => nowUs++,
  });
  await clients.run(new AbortController().signal);
  assertAwaitsInserts(clients.history.operations);
});

Deno.test("YCSB: a read-modify-write writes although its read has failed, also as a script", () => {
  const faults = [{ kind: "crash", node: "n1", atMs: 0, downMs: 60_000 }];
  const puts = (scenario) =>
    operationsOf(Run.start(scenario)).filter(({ act, kind }) => act === "update" && kind === "put");
  for (const failover of [false, true]) {
    const scenario = scenarioOf("uniform", {
      keys: 10,
      operations: 60,
      acts: { update: 1 },
      failover,
    }, faults);
    const script = withScript(scenario, operationsOf(Run.start(scenario)));
    assert.deepEqual([puts(scenario).length, puts(script).length], [30, 30]);
  }
});

const TIMED = "zipfian recordcount=20 maxexecutiontime=2 threadcount=2 ";

Deno.test("YCSB: the load ends at maxexecutiontime or operationcount, whichever comes first", () => {
  // Each client of the closed loop makes 50 requests a second. The last two numbers are the
  // expected operations and seconds.
  const cases = [
    ["operationcount=0 target=600", {}, 1_200, 2],
    ["operationcount=2000000000 target=600", { inserts: 0 }, 1_200, 2],
    ["operationcount=600 target=600", {}, 600, 1],
    ["operationcount=0", { startMs: 5_000, warmUpMs: 1_000 }, 200, 2],
    ["operationcount=100", {}, 100, 1],
    ["operationcount=100 maxexecutiontime=999999", {}, 100, 1],
    ["operationcount=0 maxexecutiontime=7200 target=0.1", {}, 720, 7_200],
  ];
  for (const [rest, own, operations, seconds] of cases) {
    const run = Run.start({
      ...scenarioOf(TIMED + rest, own),
      network: parseScenario({ network: { latency: "0", clients: "10" } }).network,
      disk: { load: "0", store: "0" },
    });
    run.finish();
    const { history, healedAt } = run.driver;
    const found = [history.measured, (healedAt - history.measuredFrom) / 1e6];
    const isNear = [operations, seconds].every((each, i) => Math.abs(found[i] / each - 1) < 0.12);
    assert.ok(isNear, `${rest}: ${found}`);
  }
});

Deno.test("YCSB: a timed load ends although dead nodes refuse in no time", () => {
  const faults = [{ kind: "crash", node: "n1", atMs: 0, downMs: 60_000 }];
  const { workload } = scenarioOf(TIMED + "operationcount=0", { preload: false });
  const run = Run.start(parseScenario({ nodes: 1, config: { n: 1 }, faults, workload }));
  while (run.driver.history.measured <= 4_000 && run.driver.phase === "safety") run.step();
  assert.deepEqual([run.driver.history.measured, run.driver.healedAt], [4_000, 2e6]);
});

Deno.test("YCSB: the clients of real nodes stop at maxexecutiontime", async () => {
  const runs = ["target=2000", "target=0"].map(async (target) => {
    // Each request moves the clock, so that a busy machine cannot move the end of the load.
    let nowUs = 0;
    const clients = new ScenarioClients({
      scenario: scenarioOf(`${TIMED}operationcount=0 maxexecutiontime=1 ${target}`),
      world: {},
      sender: { send: () => Promise.resolve({ kind: "refused" }).finally(() => nowUs += 10_000) },
      nowUs: () => nowUs,
    });
    await clients.run(new AbortController().signal);
    const { operations, measuredFrom } = clients.history;
    const seconds = (operations.at(-1).startedAt - measuredFrom) / 1e6;
    assert.ok(seconds > 0.7 && seconds < 1.1, `${target}: ${seconds}`);
  });
  await Promise.all(runs);
});
