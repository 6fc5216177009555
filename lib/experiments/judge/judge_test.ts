/** Tests the judge as the command shows it. `results_test.ts` of the workbench tests its buttons. */
import { deepEqual, doesNotMatch, equal, match, ok } from "node:assert/strict";
import { ask } from "../../../tests/support/own_results.ts";
import { customExperiment } from "../questions/custom_experiment.ts";
import { answerOf } from "../report/result.ts";

const LOAD = { operations: 300, rate: 100, routing: "balancer", acts: { get: 1, put: 1 } };
const BASE = { question: "?", runs: 3, network: { latency: "all=exp(1)" }, workload: LOAD };
const CAPACITY = { stepsPerSecond: 1_000, queueMax: 1_000 };
const SLOW = { kind: "slow-node", node: "n2", atMs: 0, forMs: 1e6, stepMs: 20 };

async function judged(figure, file) {
  const question = { ...BASE, plots: [{ y: figure }], ...file };
  const { plots: _, ...result } = await ask(question);
  const answer = answerOf(customExperiment(question), result);
  return { ...result, answer, said: (result.warnings ?? []).join("\n") };
}

Deno.test("judge: failed puts are said beside a figure of gets, and the setting is not flat", async () => {
  const file = {
    faults: [{ kind: "crash", everyMs: 300, downMs: 300 }],
    vary: { quorums: ["3/2/2", "3/1/3"] },
  };
  const { said, answer } = await judged("stale", file);
  match(said, /^Some requests failed, and as few as .* of the puts \(3\/1\/3\) were served\.$/);
  doesNotMatch(answer, /moves no/);
  equal((await judged("served", file)).said, "");
});

Deno.test("judge: a throughput says what limits it", async () => {
  const closed = (clients) => ({ ...LOAD, rate: undefined, clients });
  const narrow = { latency: "1", bytesPerSecond: 10_000 };
  const failing = {
    config: { r: 3, w: 3 },
    faults: [{ kind: "crash", node: "n1", atMs: 0, downMs: 9_000 }],
  };
  const cases = [
    ["the offered rate", { capacity: CAPACITY }],
    ["the number of clients, which", { capacity: CAPACITY, workload: closed(1) }],
    ["the nodes", { capacity: CAPACITY, workload: closed(60) }],
    ["the nodes", { capacity: CAPACITY, workload: { ...LOAD, rate: 2_000 } }],
    ["the bandwidth", { network: narrow, workload: { ...LOAD, rate: 500 } }],
    ["the number of clients, or by the bandwidth", { network: narrow, workload: closed(20) }],
    ["the requests that fail", failing],
    ["the requests that fail", { ...failing, workload: closed(4) }],
    // Only 6% more than the nodes can serve.
    ["the nodes", {
      nodes: 1,
      config: { n: 1 },
      capacity: { ...CAPACITY, queueMax: 10 },
      workload: { operations: 2_000, rate: 500, acts: { get: 1 } },
    }],
    ["the busiest node", {
      nodes: 12,
      capacity: CAPACITY,
      workload: { ...closed(30), keys: 1, acts: { get: 1 } },
    }],
    ["the busiest node", { workload: closed(30), faults: [SLOW] }],
    // Nobody waits for the slow replica.
    ["the offered rate", {
      nodes: 3,
      config: { r: 1 },
      network: { zones: { a: { b: "1" } } },
      workload: { ...LOAD, routing: "nearest", zone: "a", acts: { get: 1 } },
      faults: [SLOW],
    }],
    // Few requests fail, but the clients spend most of their time on those.
    ["the requests that fail", {
      config: { r: 3, w: 3 },
      workload: closed(4),
      faults: [{ kind: "loss", probability: 0.005, atMs: 0, forMs: 1e6 }],
    }],
    ["the number of clients", {
      config: { r: 3, w: 3 },
      workload: { ...closed(4), think: "2000" },
      faults: [{ kind: "loss", probability: 0.005, atMs: 0, forMs: 1e6 }],
    }],
    // All requests are sent at the same moment.
    ["the nodes", { capacity: CAPACITY, workload: closed(300) }],
    // A dead node has no time to spare.
    ["the nodes", {
      nodes: 3,
      capacity: CAPACITY,
      workload: closed(60),
      faults: [{ kind: "crash", node: "*", atMs: 0, downMs: 1e6 }],
    }],
    ["the requests that fail, or", { ...failing, network: { bytesPerSecond: 30_000 } }],
    ["answers that come late", {
      network: { latency: "all=150" },
      workload: { ...LOAD, rate: 400, warmUpMs: 100 },
    }],
  ];
  for (const [limit, file] of cases) {
    const { answer } = await judged("throughput", { ...file, runs: 1 });
    ok(answer.includes(`The throughput is limited by ${limit}`), answer);
  }
  doesNotMatch((await judged("p50", { capacity: CAPACITY })).answer, /limited/);
});

Deno.test("judge: a setting that the model cannot feel says so", async () => {
  const disks = { capacity: CAPACITY, vary: { "disk.store": ["0.2", "20"] } };
  match((await judged("throughput", disks)).said, /disks have no queue/);
  equal((await judged("p50", disks)).said, "");
  const sizes = { vary: { "workload.valueBytes": [10, 5_000] } };
  match(
    (await judged("p50", sizes)).said,
    /no figure here at all.*: set network.bytesPerSecond to/,
  );
});

Deno.test("judge: a warning needs a figure that it bears on, in a plot or a check", async () => {
  const faults = [{ kind: "disk-slow", node: "n1", atMs: 0, forMs: 60_000, factor: 50 }];
  const unasked = await judged("p50", { faults });
  equal(unasked.said, "");
  match(unasked.allWarnings.join(), /cut short/);
  match((await judged("convergeMs", { faults })).said, /cut short/);
  match(
    (await judged("p50", { faults, checks: [{ figure: "bytes", least: 0 }] })).said,
    /cut short/,
  );
});

Deno.test("judge: no hint foretells failures beside a table without any", async () => {
  const workload = { ...LOAD, routing: "any" };
  const crashAt = (atMs) => [{ kind: "crash", node: "n1", atMs, downMs: 500 }];
  match((await judged("served", { workload, faults: crashAt(100) })).said, /nodes that are down/);
  doesNotMatch((await judged("served", { workload, faults: crashAt(9e4) })).said, /that are down/);
});

Deno.test("loss: runs that saw none allow for the runs that were not seen", async () => {
  const wipe = { kind: "wipe", node: "*", atMs: 500, downMs: 100 };
  const rowWith = async (faults, runs) => {
    const { series: { all: [row] } } = await judged("lost", {
      nodes: 10,
      runs,
      config: { w: 3, partitioning: "random-tokens", tokensPerNode: 1 },
      workload: { keys: 20, preload: true, startMs: 400, operations: 5, rate: 10 },
      faults,
    });
    return row;
  };
  // Three of ten disks hold all copies of 1/120 of the keys, and are neighbours in 1/12 of the runs.
  const three = await rowWith([wipe, wipe, wipe], 4);
  deepEqual([three.lost, three.runsWithLoss, three.runsWithLossHigh], [0, 0, 48.99]);
  const two = await rowWith([wipe, wipe], 4);
  ok(three.lostHigh > 25 && two.lostHigh < 5, `${three.lostHigh}, ${two.lostHigh}`);
  match((await rowWith([wipe, wipe, wipe], 1)).tooFew, /lost.*runsWithLoss/);
});

Deno.test("judge: traffic that depends on ties says so, until the delays have a spread", async () => {
  const workload = { operations: 200, clients: 1, keys: 1, acts: { get: 2, update: 1 } };
  const file = { nodes: 3, config: { r: 1, w: 1 }, network: { latency: "all=0.5" }, workload };
  match((await judged("repairBytes", file)).said, /ties decide races/);
  equal((await judged("p50", file)).said, "");
  equal((await judged("repairBytes", { ...file, network: BASE.network })).said, "");
});

Deno.test("judge: a loss under lww says that overwriting hides it", async () => {
  const modes = { vary: { "config.mode": ["dvv", "lww"] }, runs: 1 };
  match((await judged("lost", modes)).answer, /Under lww, .* do not count as lost/);
  const workload = { ...LOAD, acts: { update: 1 } };
  doesNotMatch((await judged("lost", { ...modes, workload })).answer, /Under lww/);
});

Deno.test("judge: stale gets that are merely rare need no fault", async () => {
  const file = { workload: { ...LOAD, keys: 500 }, vary: { quorums: ["3/1/1", "3/2/2"] } };
  match((await judged("stale", file)).said, /Few gets follow .*: set workload.readBack to 1\.$/);
});

Deno.test("judge: a loss without any put is empty, and sends nobody to another row", async () => {
  const { said } = await judged("lost", { workload: { ...LOAD, acts: { get: 1 } } });
  match(said, /^At 1 of 1 points?, lost is empty, as nothing was put\.$/);
});

Deno.test("judge: more operations than a timed load has time for say so", async () => {
  const file = { workload: { ...LOAD, forMs: 500 }, vary: { "workload.operations": [300, 600] } };
  match((await judged("p50", file)).said, /at all .* ends after workload.forMs/);
});

Deno.test("judge: a flat curve is put down to what holds the load back, not to chance", async () => {
  const clients = await judged("throughput", { vary: { "workload.clients": [1, 10] } });
  match(clients.said, /^Varying .*\)\. The clients share a fixed rate/);
  const delays = { vary: { "network.latency": ["1", "900"] }, workload: { ...LOAD, rate: 10 } };
  doesNotMatch((await judged("throughput", delays)).answer, /runs can tell|intervals are wide/);
  const keys = { capacity: CAPACITY, vary: { "workload.keys": [500, 5_000] } };
  match((await judged("p50", keys)).said, /No node works .*: leave out workload.rate/);
});

Deno.test("judge: a throughput in a closed loop gets no advice to give a rate", async () => {
  const file = {
    workload: { ...LOAD, rate: undefined, clients: 2, operations: 900 },
    faults: [{ kind: "pause", node: "n1", atMs: 100, forMs: 600 }],
  };
  match((await judged("p99", file)).said, /give the workload a rate/);
  doesNotMatch((await judged("throughput", file)).said, /give the workload a rate/);
});

Deno.test("judge: a change of members that was not made is said of any figure", async () => {
  const { said } = await judged("p50", {
    nodes: 3,
    faults: [{ kind: "leave", node: "n3", atMs: 0 }],
  });
  match(said, /^At [^,]+, the cluster did not make a change/);
});

Deno.test("judge: a loss in every run against a loss in none is no chance", async () => {
  const wipe = { kind: "wipe", node: "*", atMs: 1_500, downMs: 50 };
  const { answer } = await judged("lost", {
    nodes: 3,
    runs: 5,
    workload: { ...LOAD, keys: 4 },
    faults: [wipe, wipe, wipe],
    vary: { "config.mode": ["dvv", "lww"] },
  });
  match(answer, /from 0% .*, a difference that holds run by run/);
});

Deno.test("judge: a closed loop has no more requests in progress than clients", async () => {
  const { series: { limits: [{ inProgress, limitedBy }] } } = await judged("throughput", {
    config: { r: 3, w: 3 },
    workload: { ...LOAD, rate: undefined, clients: 50 },
    faults: [{ kind: "loss", probability: 0.01, atMs: 0, forMs: 1e6 }],
  });
  ok(inProgress > 45 && inProgress <= 50, `${inProgress}`);
  equal(limitedBy, "failures");
});
