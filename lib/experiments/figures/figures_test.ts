import assert from "node:assert/strict";
import { ask } from "../../../tests/support/own_results.ts";
import { prepare } from "../catalogue/catalogue.ts";
import { runPoint } from "../runner.ts";
import { resultOf } from "../report/result.ts";
import { plotSvg } from "../report/plot_svg.ts";

const PUTS = {
  operations: 100,
  clients: 1,
  keys: 1_000_000,
  acts: { put: 1 },
  routing: "balancer",
};
const DOWN = [{ kind: "crash", node: "n1", atMs: 0, downMs: 1e6 }];

Deno.test("figures: a calm load has those that can be counted on paper, without its warm-up", async () => {
  const { rows: [row] } = await ask({
    nodes: 3,
    network: { latency: "all=5" },
    disk: { load: 0, store: 0 },
    workload: { ...PUTS, valueBytes: 3_000, warmUpMs: 505, routing: "sticky" },
    faults: [{ kind: "delay", atMs: 0, forMs: 100, latency: "20" }],
  });
  assert.partialDeepStrictEqual(row, {
    operations: 100,
    p999: 10,
    repairBytes: 0,
    hints: 0,
    convergeMs: 0,
    siblings: null,
    tooFew: "p99 p999 convergeMs recoverMs p95",
  });
  // The coordinator takes 5 of a put's 11 steps, and sends two copies in base64.
  const expected = { throughput: 100, messages: 400, busiest: 15 / 11, bytes: 200 * 4_200 };
  for (const [name, value] of Object.entries(expected)) {
    assert.ok(Math.abs(row[name] / value - 1) < 0.02, `${name} ${row[name]}`);
  }
});

Deno.test("figures: a repair is timed without the run's own reads, and none is not 0", async () => {
  const { rows: [never, slow], checks } = await ask({
    nodes: 3,
    workload: PUTS,
    faults: [{ kind: "loss", to: ["n1"], legs: ["W"], probability: 1, atMs: 0, forMs: 1e6 }],
    vary: { "config.antiEntropyIntervalMs": [0, 30_000] },
    checks: [{ figure: "convergeMs", most: 1e6 }],
  });
  assert.deepEqual([never.convergeMs, never.repairBytes, never.lost], [null, 0, 0]);
  assert.ok(slow.convergeMs > 25_000 && slow.repairBytes > 10_000, JSON.stringify(slow));
  assert.partialDeepStrictEqual(checks[0], { passed: false, measured: "never equal" });
});

Deno.test("figures: a dead owner of three keys in four causes as many hints", async () => {
  const config = { sloppy: true, hintedHandoff: true };
  const { rows: [row] } = await ask({ nodes: 4, config, workload: PUTS, faults: DOWN, runs: 3 });
  assert.ok(
    Math.abs(row.hints - 75) < 10 && row.repairBytes > 100 * row.hints && row.convergeMs > 0,
    JSON.stringify(row),
  );
});

Deno.test("figures: a put whose only copy was wiped is lost", async () => {
  const faults = [{ kind: "wipe", node: "n1", atMs: 900, downMs: 1 }];
  const { rows: [{ lost }] } = await ask({
    nodes: 2,
    config: { n: 1 },
    workload: PUTS,
    faults,
    durationMs: 1_000,
    endWhenIdle: false,
  });
  assert.ok(lost > 35 && lost < 65, `${lost}`);
});

Deno.test("figures: a run says where it has not measured what was asked", async () => {
  const faults = [
    { kind: "restart", node: "n1", atMs: 60_000 },
    { kind: "restart", everyMs: 60_000 },
  ];
  const { warnings } = await ask({
    workload: PUTS,
    faults,
    vary: { "workload.rate": [0.01, 100] },
  });
  assert.match(
    warnings.join("\n"),
    /^Varying .*\nAt 1 of 2 .* cut off.*\n.*faults\[0\] never began.*\n.*faults\[1\] is due fewer.*$/,
  );
});

Deno.test("figures: a moment without any node does not decide what is served, or the run says so", async () => {
  const file = {
    nodes: 1,
    config: { n: 1 },
    disk: { load: 0, store: 1 },
    workload: { ...PUTS, operations: 1_000 },
  };
  const { rows: [{ served }] } = await ask({
    ...file,
    faults: [{ kind: "crash", everyMs: 50, downMs: 5 }],
  });
  assert.ok(served > 80 && served < 95, `${served}`);
  assert.match(
    (await ask({ ...file, faults: [{ ...DOWN[0], atMs: 100 }] })).warnings.join(),
    /count too often/,
  );
});

Deno.test("figures: slow answers do not lower the throughput of an open loop, but a growing queue does", async () => {
  const workload = { rate: 1_000, operations: 1_000, acts: { get: 1 } };
  const cases = [
    [{ network: { latency: "all=200" } }, 1_000],
    [{ faults: [{ kind: "delay", atMs: 0, forMs: 1e6, latency: "mix(0.9*0+0.1*800)" }] }, 1_000],
    [{ nodes: 1, config: { n: 1 }, capacity: { stepsPerSecond: 1_000, queueMax: 1e5 } }, 500],
  ];
  for (const [more, expected] of cases) {
    const { rows: [{ throughput }] } = await ask({ nodes: 3, workload, ...more });
    assert.ok(Math.abs(throughput / expected - 1) < 0.1, `${throughput}`);
  }
});

Deno.test("figures: one client that is refused quickly gets a warning too", async () => {
  const workload = { ...PUTS, clients: 9, routing: "sticky" };
  assert.match(
    (await ask({ nodes: 3, workload, network: { clients: 0.01 }, faults: DOWN })).warnings.join(),
    /count too often/,
  );
});

Deno.test("figures: a latency is not checked, and its plot says so, where nothing succeeded", async () => {
  const result = await ask({
    nodes: 3,
    workload: PUTS,
    faults: DOWN,
    vary: { "config.w": [2, 3] },
    checks: [{ figure: "p99", most: 10 }],
  });
  assert.deepEqual([result.checks, result.notChecked.length], [[], 1]);
  const svg = plotSvg(result.plots[1], result);
  assert.match(svg, /1 not drawn/);
  assert.doesNotMatch(svg, />2\.0000/);
});

Deno.test("figures: the backlog of a warm-up does not lift the throughput above the capacity", async () => {
  const { rows: [{ throughput }], warnings } = await ask({
    nodes: 3,
    capacity: { stepsPerSecond: 2_000, queueMax: 1e5 },
    workload: { rate: 1_000, warmUpMs: 1_000, acts: { get: 1 } },
  });
  assert.ok(throughput > 600 && throughput < 760 && warnings === undefined, `${throughput}`);
});

Deno.test("figures: the refill of a disk is timed to its end, also without anti-entropy", async () => {
  const { rows: [{ convergeMs }] } = await ask({
    nodes: 3,
    network: { latency: "all=100" },
    workload: { ...PUTS, operations: 300 },
    faults: [{ kind: "wipe", node: "n1", atMs: 1_000, downMs: 1e6 }],
  });
  assert.ok(convergeMs > 6_000, `${convergeMs}`);
});

const IDLE = { clientLagMs: 0.1, nodeLagMs: 1, lagP99Ms: 4, requestMs: 20, patienceMs: 500 };

Deno.test("lag: only the checks that it spoils are not checked", async () => {
  const checks = ["p50", "p99", "served", "lost"].map((figure) => ({ figure, most: 100 }));
  const file = {
    workload: PUTS,
    vary: { nodes: [3, 4] },
    checks: [...checks, { ...checks[0], where: { nodes: 3 } }],
  };
  const cases = [
    [{}, "", /^$/],
    [{ lagP99Ms: 30 }, "p99", /1 of 2 runs had stalls/],
    [{ nodeLagMs: 8 }, "p50,p99", /measured the machine/],
    [{ clientLagMs: 90, lagP99Ms: 400 }, "p50,p99,served", /clients by 90 ms/],
  ];
  for (const [lag, spoiled, warning] of cases) {
    const { notChecked = [], warnings } = await ask(file, "1", [IDLE, { ...IDLE, ...lag }]);
    assert.equal(notChecked.map(({ name }) => name).join(), spoiled);
    assert.match(warnings.filter((text) => !text.startsWith("Varying nodes")).join(), warning);
  }
});

Deno.test("lag: a built-in keeps only its checks without times, and names its scale", async () => {
  const given = { operations: "200", warmUp: "0", quorums: "4/3/1" };
  const point = await runPoint(
    prepare("table-1", "simulated", given),
    0,
    "1",
    new AbortController().signal,
  );
  const { environment } = await ask({ workload: { operations: 0 } });
  const [idle, busy] = [IDLE, { ...IDLE, nodeLagMs: 50 }].map((lag) =>
    resultOf(prepare("table-1", "live", given), [{ ...point, series: { lag: [lag] } }], {
      seed: "1",
      startedAt: "",
      environment,
    })
  );
  assert.ok(idle.checks.length > 1);
  assert.deepEqual(busy.checks.map(({ name }) => name), [
    "operations that did not succeed, without any fault",
  ]);
  assert.match(idle.warnings.join(), /multiplied by 20/);
});

Deno.test("figures: a burst of refusals gets a warning, also if it is a small part of the load", async () => {
  const faults = [{ kind: "crash", node: "n1", atMs: 100, downMs: 0.5 }];
  const workload = { ...PUTS, operations: 1_000, think: "0.01" };
  const { warnings } = await ask({ nodes: 1, config: { n: 1 }, workload, faults });
  assert.match(`${warnings}`, /count too often/);
});

Deno.test("figures: a reply that has not arrived has no bytes yet", async () => {
  const { rows: [{ bytes }] } = await ask({
    nodes: 2,
    config: { n: 2, r: 1 },
    network: { bytesPerSecond: 20_000 },
    workload: { rate: 100, keys: 5, valueBytes: 3_000, preload: true, acts: { get: 1 } },
    durationMs: 1_000,
  });
  assert.ok(bytes > 20_000 && bytes <= 2 * 20_000, `${bytes}`);
});

Deno.test("figures: a reply that arrives twice has its bytes twice", async () => {
  const trafficWith = async (probability) =>
    (await ask({
      nodes: 3,
      config: { antiEntropyIntervalMs: 100 },
      workload: { rate: 100, operations: 300, valueBytes: 3_000, preload: true, acts: { get: 1 } },
      faults: [{ kind: "duplicate", probability, withinMs: 1, atMs: 50, forMs: 1e6 }],
    })).rows[0];
  const [once, twice] = [await trafficWith(0), await trafficWith(1)];
  for (const name of ["messages", "bytes", "repairBytes"]) {
    const ratio = twice[name] / once[name];
    assert.ok(Math.abs(ratio - 2) < 0.05, `${name} ${ratio}`);
  }
});

Deno.test("figures: no read repair in a few runs does not rule it out", async () => {
  const { rows } = await ask({
    workload: { ...PUTS, keys: 9_999, acts: { get: 1, put: 1 } },
    runs: 3,
  });
  assert.equal(rows.length, 2);
  for (const row of rows) {
    assert.equal(row.repairBytesHigh, 0);
    assert.match(row.tooFew, /repairBytes/);
  }
  const gets = await ask({ workload: { ...PUTS, acts: { get: 1 } }, runs: 3 });
  assert.doesNotMatch(gets.rows[0].tooFew, /repairBytes/);
});

Deno.test("figures: a mean of few runs is marked if faults may cause what no run has seen", async () => {
  assert.doesNotMatch((await ask({ workload: PUTS, runs: 3 })).rows[0].tooFew, /repairBytes/);
  const faults = [{ kind: "restart", node: "n1", atMs: 0 }];
  const { rows: [row] } = await ask({ workload: PUTS, runs: 3, faults });
  assert.doesNotMatch(row.tooFew, /hints/, "strict quorums make no hints");
  assert.equal(row.repairBytesHigh, 0);
  assert.match(row.tooFew, /repairBytes/);
  assert.doesNotMatch(row.tooFew, /messages/);
});

Deno.test("figures: a stall of all clients counts for the throughput, also at the end", async () => {
  for (const warmUpMs of [0, 100]) {
    const { rows: [{ throughput }] } = await ask({
      nodes: 3,
      workload: { ...PUTS, clients: 4, think: "7.75", operations: 1e5, warmUpMs },
      durationMs: warmUpMs + 2_000,
      faults: [{ kind: "loss", probability: 1, atMs: warmUpMs + 500, forMs: 1_500 }],
    });
    assert.ok(Math.abs(throughput - 100) < 8, `${throughput}`);
  }
});

Deno.test("figures: runs that have met no recurring fault mark their throughput and mean", async () => {
  const faults = [{ kind: "pause", everyMs: 1e7, forMs: 1_000 }];
  const { rows: [{ tooFew }] } = await ask({ nodes: 3, workload: PUTS, faults, runs: 2 });
  assert.match(tooFew, /mean.*throughput/);
});

Deno.test("figures: the time after the last request tells nothing of faults or throughput", async () => {
  const { warnings, series } = await ask({
    workload: PUTS,
    endWhenIdle: false,
    durationMs: 6_000,
    faults: [{ kind: "restart", node: "n1", atMs: 3_000 }, { kind: "restart", everyMs: 300 }],
    plots: [{ x: "time", y: "throughput" }],
  });
  assert.match(`${warnings}`, /faults\[0\] began after the last request.*faults\[1\] is due fewer/);
  assert.ok(series.time[0].throughput > 0);
  assert.equal(series.time.at(-1).throughput, null);
});

Deno.test("figures: lost says where it is without puts, and if other owners have the copies", async () => {
  const { warnings, series } = await ask({
    nodes: 3,
    config: { readRepair: false },
    workload: { keys: 5, preload: true, operations: 5, routing: "balancer", acts: { get: 1 } },
    faults: DOWN,
    convergeWithinMs: 20_000,
    plots: [{ y: "lost" }],
    checks: [{ figure: "lost", most: 0 }],
  });
  assert.equal(series.all[0].lost, 33.33);
  assert.match(`${warnings}`, /another owner has.*only in the row of all operations/);
});

Deno.test("figures: lost of all operations needs no put, and no warning", async () => {
  const { warnings, checks } = await ask({
    workload: { keys: 5, preload: true, operations: 5, acts: { get: 1 } },
    plots: [{ y: "lost", operation: "all" }],
    checks: [{ figure: "lost", most: 0, where: { operation: "all" } }],
  });
  assert.deepEqual([warnings, checks[0].passed], [undefined, true]);
});
