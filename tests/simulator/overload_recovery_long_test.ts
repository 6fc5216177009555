/**
 * Tests that a simulated cluster at 70% of its capacity recovers from a load spike, and delivers
 * its hints without slowing clients down.
 */
import assert from "node:assert/strict";
import type { ClusterConfig } from "../../lib/dynamo/types/config.ts";
import type { CausalContext } from "../../lib/dynamo/versions/versions.ts";
import { SimulatedCluster, type Steps } from "../../lib/experiments/engines/simulated_cluster.ts";
import { SeededRandom } from "../../lib/random/seeded.ts";
import { alterReplica } from "../../lib/simulation/mutants/patches.ts";
import { Run, runScenario } from "../../lib/simulation/run.ts";
import { parseScenario } from "../../lib/simulation/scenario/scenario.ts";
import type { FaultHook } from "../../lib/simulation/world/fault_hook.ts";

const STEPS_PER_SECOND = 200;
/** The steps per second that remain for requests after gossip and timers. */
const STEPS_LEFT = 192;
const KEYS = 800;
const SLOW_MS = 500;
/** The index of the ten-second period that has the spike. */
const SPIKE = 1;
const PERIODS = 14;

interface Case {
  readonly name: string;
  readonly nodes: number;
  readonly config: Partial<ClusterConfig>;
  readonly putShare: number;
  readonly queueMax: number;
  readonly isForwarded: boolean;
  /** The number of periods after the spike that may still be slow. */
  readonly recovery: number;
}

/**
 * Runs one case. Returns the share of failed or slow requests in each period, and the number of
 * hints left afterwards.
 */
function run({ nodes, config, putShare, queueMax, isForwarded }: Case) {
  const cluster = new SimulatedCluster({
    nodes,
    seed: 1,
    latency: "exp(1)",
    capacity: { stepsPerSecond: STEPS_PER_SECOND, queueMax },
    config: {
      sloppy: true,
      hintedHandoff: true,
      gossipIntervalMs: 1_000,
      partitions: 40,
      ...config,
    },
  });
  // A request costs steps at its coordinator, at each other replica, and at the node that forwards
  // it, if any.
  const { n } = cluster.config;
  const steps = putShare * (3 + 4 * (n - 1)) + (1 - putShare) * (2 + 3 * (n - 1)) +
    (isForwarded ? 2 * (1 - n / nodes) : 0);
  const capacity = nodes * STEPS_LEFT / steps;
  const random = SeededRandom.from(1);
  const contexts = new Map<string, CausalContext | null>();
  const periods = Array.from({ length: PERIODS }, (): boolean[] => []);
  function* request(period: boolean[]): Steps<void> {
    const key = `key-${Math.floor(random.float() * KEYS)}`;
    const node = isForwarded ? cluster.anyNode(random) : cluster.primary(key, random);
    const done = random.float() < putShare
      ? yield* cluster.put(node, key, "AA==", { context: contexts.get(key) ?? null })
      : yield* cluster.get(node, key);
    if (done.outcome === "ok") contexts.set(key, done.context);
    period.push(done.outcome !== "ok" || done.tookMs > SLOW_MS);
  }
  function* load(): Steps<void> {
    for (const [index, period] of periods.entries()) {
      const rate = capacity * (index === SPIKE ? 1.5 : 0.7);
      while (cluster.nowMs < (index + 1) * 10_000) {
        cluster.spawn(request(period));
        yield* cluster.sleep(-Math.log(1 - random.float()) * 1_000 / rate);
      }
    }
  }
  cluster.spawn(load());
  cluster.run();
  const hintsHeld = () =>
    cluster.ids.flatMap((_, index) =>
      Object.values(cluster.simulation.machine(index).replica?.stats().hints ?? { down: 1 })
    );
  const hintsUnderLoad = hintsHeld().reduce((sum, count) => sum + count, 0);
  cluster.runFor(180_000);
  const slow = periods.map((all) => all.filter(Boolean).length / all.length);
  return { slow, hintsUnderLoad, hints: hintsHeld() };
}

const USUAL = {
  nodes: 10,
  config: {},
  putShare: 0.25,
  queueMax: 100,
  isForwarded: false,
  recovery: 1,
};
const CASES: readonly Case[] = [
  { ...USUAL, name: "mostly reads" },
  {
    ...USUAL,
    name: "only writes, which need all replicas",
    putShare: 1,
    config: { w: 3 },
    recovery: 2,
  },
  { ...USUAL, name: "a queue as long as the timeout", queueMax: 400, recovery: 4 },
  { ...USUAL, name: "three nodes with one stand-in", nodes: 3, putShare: 0.5, config: { n: 2 } },
  {
    ...USUAL,
    name: "forwarded reads with strict quorums",
    config: { sloppy: false },
    putShare: 0,
    queueMax: 400,
    isForwarded: true,
    recovery: 4,
  },
];

for (const each of CASES) {
  Deno.test(`overload ends with its spike: ${each.name}`, () => {
    const { slow, hints } = run(each);
    const shares = slow.map((share) => share.toFixed(2)).join(" ");
    assert.ok((slow[SPIKE] ?? 0) > 0.5, `the spike overloads the cluster: ${shares}`);
    assert.ok(slow.slice(SPIKE + 1 + each.recovery).every((share) => share < 0.02), shares);
    assert.deepEqual(hints.filter((count) => count > 0), []);
  });
}

Deno.test("the hints of an overload are worked off while the usual load goes on", () => {
  const { hintsUnderLoad } = run({ ...USUAL, name: "a long queue", queueMax: 400 });
  assert.ok(hintsUnderLoad < 100, `${hintsUnderLoad} hints`);
});

Deno.test("hints for many targets do not prolong an overload", () => {
  const config = { w: 3, partitions: 160 };
  const { slow } = run({ ...USUAL, name: "twenty nodes", nodes: 20, putShare: 1, config });
  assert.ok(slow.slice(SPIKE + 2, SPIKE + 8).every((share) => share < 0.02), slow.join(" "));
});

const FAR = {
  nodes: 6,
  config: { partitions: 24, sloppy: true, hintedHandoff: true, gossipIntervalMs: 1_000 },
  workload: { clients: 6, operations: 2_000, keys: 3_000, acts: { put: 1 }, think: "200" },
  durationMs: 50_000,
  convergeWithinMs: 60_000,
};
const CRASH = { kind: "crash", atMs: 5_000, node: "n2", downMs: 40_000 };
const LINKS = {
  "distant links after a delay of two seconds": {
    network: { latency: "40" },
    faults: [CRASH, { kind: "delay", atMs: 40_000, forMs: 2_000, latency: "uniform(0,600)" }],
  },
  "links with much jitter": { network: { latency: "exp(0.012)" }, faults: [CRASH] },
};

for (const [name, links] of Object.entries(LINKS)) {
  Deno.test(`hints are delivered over ${name}`, () => {
    assert.deepEqual(runScenario(parseScenario({ seed: 1, ...FAR, ...links })).violations, []);
  });
}

/**
 * Runs puts, just after a spike, at an owner that is cut off from the key's other two owners. Each
 * put needs a stand-in.
 */
function putsThatNeedAStandIn(hook?: FaultHook) {
  const cut = ["n1", "n2"];
  const rest = ["n3", "n4", "n5", "n6"];
  const fromMs = 16_000;
  const toMs = 26_000;
  const scenario = parseScenario({
    seed: 1,
    nodes: 6,
    config: { partitions: 24, sloppy: true, hintedHandoff: true, gossipIntervalMs: 1_000 },
    network: { latency: "1" },
    capacity: { stepsPerSecond: STEPS_PER_SECOND, queueMax: 100 },
    workload: {
      clients: 4,
      operations: 100_000,
      keys: 600,
      openLoop: true,
      think: "exp(0.075)",
      curve: "0:3,8:3,8:0.3,26:0.3",
      curveMs: toMs,
      acts: { put: 1 },
      routing: "primaries",
    },
    faults: [{ kind: "partition", atMs: fromMs, forMs: 20_000, groups: [cut, rest], how: "drop" }],
    durationMs: toMs,
  });
  const run = Run.start(scenario, { json: false, ...hook && { hook } });
  while (run.simulation.now < toMs * 1_000) run.step();
  const { ring, machines } = run.simulation;
  assert.ok(machines.slice(2).every(({ replica }) => replica["node"].hedges.isOverloaded));
  return run.driver.history.operations.filter(({ node, key, startedAt, outcome }) =>
    startedAt > fromMs * 1_000 && outcome !== "pending" && rest.includes(node) &&
    cut.every((id) => ring.primariesOfKey(key).includes(id))
  ).map(({ outcome }) => outcome);
}

Deno.test("nodes that save work after an overload still ask the stand-ins that a put needs", () => {
  const outcomes = putsThatNeedAStandIn();
  assert.ok(outcomes.length >= 5, `${outcomes.length} puts`);
  assert.deepEqual(new Set(outcomes), new Set(["ok"]));

  const savesTooMuch = alterReplica(({ node: { hedges } }) => {
    hedges.whoCanHelp = () => () => !hedges.isOverloaded;
  });
  assert.ok(putsThatNeedAStandIn(savesTooMuch).includes("indeterminate"));
});
