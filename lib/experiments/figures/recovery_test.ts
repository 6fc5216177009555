import assert from "node:assert/strict";
import { ask } from "../../../tests/support/own_results.ts";

const FAST = { nodes: 3, network: { latency: "all=1" }, disk: { load: 0, store: 0 } };
const LONG = { endWhenIdle: false, durationMs: 3_000, plots: [{ y: "recoverMs" }] };
/** Copies for n3 that are sent between 100 and 200 ms arrive 1,001 ms later. */
const LATE = { kind: "delay", to: ["n3"], latency: "1000", atMs: 100, forMs: 100 };
const DEAF = { kind: "loss", to: ["n3"], probability: 1, atMs: 100, forMs: 100 };

function script(...steps) {
  const operations = steps.map(([ms, act, key = "k"]) => (
    { atUs: 1_000 * ms, client: 0, act, key, node: "n1", options: {} }
  ));
  return { kind: "script", operations };
}

async function answer(file) {
  const { series: { all: [row] }, warnings = [], checks, notChecked } = await ask(file);
  return { ...row, warnings: warnings.join("\n"), checks, notChecked };
}

const plotsOf = (...figures) => ({ plots: figures.map((y) => ({ y })) });

function assertNear(value, model, share = 0.011) {
  assert.ok(value !== null && Math.abs(value - model) <= share * model, `${value} for ${model}`);
}

Deno.test("recoverMs: lasts until each owner has a write of any kind, or a successor", async () => {
  for (const mode of ["dvv", "vector-clock", "lww"]) {
    for (const act of ["put", "put-with-context", "delete", "delete-blind"]) {
      const file = { ...FAST, ...LONG, config: { mode }, faults: [LATE] };
      const steps = [[0, "put"], [150, act]];
      assertNear((await answer({ ...file, workload: script(...steps) })).recoverMs, 952);
      const workload = script(...steps, [500, "put-with-context"]);
      assertNear((await answer({ ...file, workload })).recoverMs, 301);
    }
  }
});

Deno.test("recoverMs: does not wait for writes that were acknowledged after the fault", async () => {
  const workload = script([0, "put"], [199, "update"], [199, "put", "other"]);
  const row = await answer({ ...FAST, ...LONG, workload, faults: [DEAF] });
  assert.deepEqual([row.recoverMs, row.convergeMs, row.warnings], [0, null, ""]);
  assert.match(row.whyEmpty, /^convergeMs is empty because nothing/);
});

Deno.test("recoverMs: is timed while the load keeps a hot key's owners different", async () => {
  for (const mode of ["dvv", "lww"]) {
    const { recoverMs } = await answer({
      ...FAST,
      config: { mode, w: 1 },
      network: { latency: "all=20" },
      workload: {
        clients: 1,
        think: "5",
        keys: 1,
        operations: 200,
        acts: { "put-with-context": 1 },
      },
      faults: [DEAF],
    });
    assert.ok(recoverMs >= 15 && recoverMs < 50, `${recoverMs}`);
  }
});

Deno.test("recoverMs: counts from the last fault that began, and verifies a new disk again", async () => {
  const file = { ...FAST, ...LONG, network: { latency: "all=10" }, workload: script([0, "put"]) };
  const wipe = { kind: "wipe", node: "n3", atMs: 1_000, downMs: 100 };
  const alone = await answer({ ...file, faults: [wipe] });
  const among = await answer({ ...file, faults: [wipe, DEAF, { ...DEAF, atMs: 9_000 }] });
  assert.ok(alone.recoverMs >= 20, `${alone.recoverMs}`);
  assert.equal(among.recoverMs, alone.recoverMs);
});

Deno.test("recoverMs: waits for each kind of change of the members, also after the load", async () => {
  const changes = [["join", "s1"], ["leave", "n2"], ["remove", "n2"], ["replace", "n2", "s1"]];
  for (const [kind, node, by] of changes) {
    const { recoverMs, convergeMs } = await answer({
      nodes: 4,
      spares: [{ id: "s1" }],
      config: { gossipIntervalMs: 200, partitions: 8 },
      network: { latency: "all=10" },
      workload: script([100, "get"]),
      faults: [{ kind, node, by, atMs: 100 }],
    });
    assert.ok(convergeMs === 0 && recoverMs > 60 && recoverMs < 10_000, `${kind} ${recoverMs}`);
  }
});

Deno.test("recoverMs: is empty with its reason, and then meets no bound", async () => {
  const wipes = ["n1", "n2", "n3"].map((node) => ({ kind: "wipe", node, atMs: 500, downMs: 1 }));
  const crash = { kind: "crash", node: "n3", atMs: 0, downMs: 1_000 };
  const puts = script(..."abcdef".split("").map((key) => [150, "put", key]));
  const cases = [
    [{ faults: [DEAF] }, "nothing went on repairing"],
    [{ faults: [LATE], convergeWithinMs: 500 }, "the repair did not end"],
    [{ faults: wipes }, "an acknowledged write is on no owner"],
    [{ faults: wipes, config: { mode: "lww" } }, "an acknowledged write is on no owner"],
    [{ faults: [{ kind: "disk-corrupt", node: "n3", records: 1, atMs: 500 }] }, ".* damaged"],
    [{ faults: [crash], nodes: 4, config: { sloppy: true }, convergeWithinMs: 9_000 }, "hints"],
    [{ faults: [{ kind: "leave", node: "n3", atMs: 0 }] }, "the cluster did not make a change"],
  ];
  const file = { ...FAST, ...LONG, workload: puts, checks: [{ figure: "recoverMs", most: 1e6 }] };
  for (const [more, why] of cases) {
    const row = await answer({ ...file, ...more });
    assert.equal(row.recoverMs, null, why);
    // A change that was not made is a warning about all figures.
    const subject = why.startsWith("the cluster") ? "point," : "recoverMs is empty because";
    assert.match(row.warnings, new RegExp(`${subject} ${why}`));
    assert.partialDeepStrictEqual(row.checks, [{ passed: false, measured: "never recovered" }]);
  }
  const calm = await answer(file);
  assert.deepEqual([calm.recoverMs, calm.checks, calm.notChecked.length], [null, [], 1]);
  assert.match(calm.warnings, /no fault began/);
});

const NARROW = {
  nodes: 2,
  config: { n: 2, r: 1, w: 2, timeoutMs: 20_000, patienceMs: 10_000 },
  workload: { keys: 20, preload: true, valueBytes: 30_000, operations: 1, startMs: 100 },
};

Deno.test("bandwidth: spares the preload and the clients, and lasts through the repair", async () => {
  const row = await answer({
    ...NARROW,
    network: { latency: "all=0", bytesPerSecond: 400_000 },
    workload: { ...NARROW.workload, acts: { "put-with-context": 1 }, sharedContexts: true },
    faults: [{ kind: "wipe", node: "n2", atMs: 300, downMs: 0 }],
    ...LONG,
    durationMs: 301,
  });
  // A value has 40,000 bytes in base64, and takes a tenth of a second to cross a link.
  assertNear(row.p50, 100, 0.02);
  assertNear(row.recoverMs, 2_000, 0.05);
  assertNear(row.convergeMs, 2_000, 0.05);
  assert.equal(row.warnings, "");
});

Deno.test("warnings: a fault that is cut short has a remedy that works", async () => {
  const faults = [{ kind: "bandwidth", bytesPerSecond: 1e6, atMs: 0, forMs: 200 }, DEAF];
  const file = { ...FAST, workload: script([150, "put"]), faults, ...plotsOf("bytes") };
  assert.equal((await answer({ ...file, ...plotsOf("p50") })).warnings, "");
  assert.match(
    (await answer(file)).warnings,
    /faults\[0\].* cut short.*network.bytesPerSecond.*\n.*faults\[1\].* cut short.*endWhenIdle/,
  );
  assert.equal((await answer({ ...file, endWhenIdle: false, durationMs: 200 })).warnings, "");
});

Deno.test("warnings: a run that ends before its repair says what that does to lost", async () => {
  const config = { antiEntropyIntervalMs: 600_000, gossipIntervalMs: 1_000 };
  const workload = script([150, "put"], [300, "get", "other"]);
  const row = await answer({
    ...FAST,
    config,
    workload,
    faults: [DEAF],
    convergeWithinMs: 1_000,
    ...plotsOf("bytes", "lost"),
  });
  assert.equal(row.lost, 33.33);
  assert.match(row.warnings, /traffic is incomplete.*\n.*lost may count copies/);
});

Deno.test("warnings: puts of the preload that fail, unless they succeed elsewhere", async () => {
  const workload = { keys: 30, preload: true, operations: 10, rate: 100, acts: { get: 1 } };
  const file = { ...FAST, faults: [{ kind: "crash", node: "n1", atMs: 0, downMs: 20 }] };
  assert.match((await answer({ ...file, workload })).warnings, /puts of the preload failed/);
  const cut = { kind: "partition-oneway", from: ["clients"], to: ["n1"], how: "refuse" };
  const faults = [{ ...cut, atMs: 0, forMs: 20 }];
  const patient = await answer({ ...FAST, faults, workload: { ...workload, failover: true } });
  assert.equal(patient.warnings, "");
});

const CHANGING = {
  nodes: 3,
  spares: [{ id: "s1" }],
  config: { gossipIntervalMs: 500, partitions: 4, transfersMax: 1, transferKeysMax: 2 },
  network: { bytesPerSecond: 10_000 },
  workload: { keys: 60, preload: true, valueBytes: 3_000, operations: 1, startMs: 100 },
};

Deno.test("convergeMs: waits for a range that takes longer than two timeouts to move", async () => {
  const faults = [{ kind: "replace", node: "n1", by: "s1", atMs: 100 }];
  const row = await answer({ ...CHANGING, faults });
  assertNear(row.repairBytes, 60 * 4_300, 0.1);
  assertNear(row.convergeMs, 60 * 430, 0.2);
});

Deno.test("warnings: a join that goes on after the traffic was counted", async () => {
  const file = {
    ...CHANGING,
    faults: [{ kind: "join", node: "s1", atMs: 100 }],
    ...plotsOf("repairBytes"),
  };
  assert.match((await answer(file)).warnings, /faults\[0\] \(join\) went on after/);
  const whole = await answer({ ...file, endWhenIdle: false, durationMs: 60_000 });
  assert.ok(whole.warnings === "" && whole.repairBytes > 100_000, JSON.stringify(whole));
});

Deno.test("recoverMs: does not wait for the tombstones of later deletes", async () => {
  const { series: { all: [some, all] } } = await ask({
    nodes: 3,
    network: { latency: "all=20" },
    workload: { rate: 600, operations: 500, keys: 1, acts: { "put": 1, "delete-blind": 3 } },
    faults: [{ kind: "pause", atMs: 300, node: "n2", forMs: 1 }],
    vary: { "config.w": [1, 3] },
  });
  assert.ok(some.recoverMs > 0 && some.recoverMs < 22, `${some.recoverMs}`);
  assert.equal(all.recoverMs, 0);
});

Deno.test("recoverMs: is empty if all owners have lost a delete", async () => {
  const faults = [{ kind: "restore", atMs: 1_000, node: "n1", downMs: 10, agoMs: 900 }];
  for (const act of ["delete", "delete-blind"]) {
    const workload = script([0, "put"], [200, act]);
    const { warnings } = await answer({ ...LONG, nodes: 1, config: { n: 1 }, workload, faults });
    assert.match(warnings, /write is on no owner/);
  }
});

Deno.test("recoverMs and convergeMs: the reason names what would help", async () => {
  const workload = script(..."abcdef".split("").map((key) => [150, "put", key]));
  const file = { ...FAST, ...LONG, workload, convergeWithinMs: 9_000 };
  const faults = [{ kind: "disk-corrupt", node: "n3", records: 1, atMs: 2_900 }];
  const [scrub, trees] = [{ scrubIntervalMs: 50 }, { antiEntropyIntervalMs: 500 }];
  for (const config of [scrub, trees]) {
    assert.match((await answer({ ...file, faults, config })).whyEmpty, /damaged.*; .*damaged/);
  }
  assert.equal((await answer({ ...file, faults, config: { ...scrub, ...trees } })).whyEmpty, null);
  const crash = { kind: "crash", node: "n3", atMs: 0, downMs: 1_000 };
  const sloppy = { nodes: 4, config: { sloppy: true, ...trees }, faults: [crash] };
  assert.match((await answer({ ...file, ...sloppy })).whyEmpty, /hintedHandoff; .*hintedHandoff/);
  const underLoad = { faults: [DEAF], convergeWithinMs: 500 };
  assert.match((await answer({ ...file, ...underLoad })).warnings, /recoverMs .* did not end/);
});

Deno.test("warnings: damage that a cache hides is not waited for", async () => {
  const faults = [{ kind: "disk-corrupt", node: "n3", records: 1, cached: true, atMs: 500 }];
  const row = await answer({ ...FAST, ...LONG, workload: script([0, "put"]), faults });
  assert.equal(row.recoverMs, 0);
  assert.match(row.warnings, /faults\[0\] is cached/);
});

Deno.test("recoverMs: a node's crash ends with its replacement, and another fault is named", async () => {
  const replace = { kind: "replace", node: "n1", by: "s1", atMs: 100 };
  const file = { ...CHANGING, ...LONG, durationMs: 40_000 };
  const crash = { kind: "crash", node: "n1", atMs: 50, downMs: 3_600_000 };
  const crashed = await answer({ ...file, faults: [crash, replace] });
  assertNear(crashed.recoverMs, 60 * 430, 0.2);
  assert.equal(crashed.warnings, "");
  const slow = { kind: "disk-slow", node: "n2", factor: 2, atMs: 900, forMs: 39_000 };
  const slowed = await answer({ ...file, faults: [slow, replace] });
  assert.equal(slowed.recoverMs, 0);
  assert.match(slowed.warnings, /recoverMs counts from the end of the last fault.*faults\[1\]/);
});

Deno.test("warnings: a join or a wipe is over only when its ranges have moved", async () => {
  for (const fault of [{ kind: "join", node: "s1" }, { kind: "wipe", node: "n1", downMs: 1 }]) {
    const faults = [{ ...fault, atMs: 100 }];
    const warningsAt = async (startMs) =>
      (await answer({ ...CHANGING, faults, workload: { ...CHANGING.workload, startMs } })).warnings;
    assert.doesNotMatch(await warningsAt(1_000), /was over/);
    assert.match(await warningsAt(200_000), /was over/);
  }
});

Deno.test("warnings: a value that takes longer than a timeout needs a longer timeout", async () => {
  const file = {
    ...CHANGING,
    workload: { ...CHANGING.workload, keys: 2, valueBytes: 30_000, acts: { get: 1 } },
    faults: [{ kind: "replace", node: "n1", by: "s1", atMs: 100 }],
    convergeWithinMs: 40_000,
    ...plotsOf("repairBytes"),
  };
  assert.match((await answer(file)).warnings, /raise config.timeoutMs/);
  const wide = await answer({ ...file, network: { bytesPerSecond: 1e8 }, convergeWithinMs: 1 });
  assert.match(wide.whyEmpty, /did not end/);
  assert.doesNotMatch(wide.warnings, /timeoutMs/);
  const patient = await answer({ ...file, config: { ...file.config, timeoutMs: 60_000 } });
  assert.ok(patient.recoverMs > 8_000 && patient.warnings === "", JSON.stringify(patient));
});

Deno.test("recoverMs: a few runs that agree allow for a lost call that adds a timeout", async () => {
  const workload = script([150, "put"], [250, "put-with-context"]);
  const file = { ...FAST, ...LONG, workload, faults: [DEAF] };
  const [one, few, many] = await Array.fromAsync([1, 3, 20], (runs) => answer({ ...file, runs }));
  assert.match(one.tooFew, /recoverMs/);
  assert.doesNotMatch(few.tooFew, /recoverMs/);
  assert.ok(few.recoverMs < 100 && few.recoverMsHigh > 2_000, JSON.stringify(few));
  assert.ok(many.recoverMsHigh < 500, JSON.stringify(many));
});

Deno.test("warnings: a wipe long before the load is named, although a later fault is timed", async () => {
  const faults = [{ kind: "wipe", node: "n1", atMs: 100, downMs: 1 }, { ...DEAF, atMs: 5_000 }];
  const workload = { keys: 5, preload: true, startMs: 5_000, rate: 10, operations: 10 };
  const { warnings } = await answer({ ...FAST, workload, faults });
  assert.match(warnings, /faults\[0\] was over before the measured load began, unless/);
});

Deno.test("warnings: the traffic of the load alone calls for no longer timeout", async () => {
  const { warnings } = await answer({
    nodes: 3,
    config: { antiEntropyIntervalMs: 600_000 },
    network: { bytesPerSecond: 100_000 },
    workload: { rate: 20, operations: 200, keys: 1e6, valueBytes: 1_000, acts: { put: 1 } },
    faults: [{ ...DEAF, forMs: 1_000 }],
    convergeWithinMs: 1_000,
    ...plotsOf("bytes"),
  });
  assert.match(warnings, /raise convergeWithinMs/);
  assert.doesNotMatch(warnings, /timeoutMs/);
});

Deno.test("warnings: with fixed phases, a repair depends on when its fault ends", async () => {
  const config = { antiEntropyIntervalMs: 1_000 };
  const file = { ...FAST, ...LONG, config, workload: script([150, "put"]), randomPhases: false };
  const [short, long] = await Array.fromAsync(
    [100, 600],
    (forMs) => answer({ ...file, faults: [{ ...DEAF, forMs }] }),
  );
  assertNear(short.recoverMs - long.recoverMs, 500, 0.05);
  assert.match(short.warnings, /its time depends on when the last fault ends/);
});
