/**
 * Breaks the mechanism that each experiment studies. At least one of the experiment's checks must
 * then fail, and none may fail without the break.
 */
import assert from "node:assert/strict";
import { Exchange } from "../../dynamo/repair/exchange.ts";
import { Ring } from "../../dynamo/ring/ring.ts";
import type { ClusterConfig } from "../../dynamo/types/config.ts";
import { mutantNamed } from "../../simulation/mutants/mutants.ts";
import { type FaultHook, stateless } from "../../simulation/world/fault_hook.ts";
import { Processes } from "../../simulation/world/processes.ts";
import { Simulation } from "../../simulation/world/simulation.ts";
import { WarsTally } from "../../wars/wars.ts";
import { SimulatedCluster } from "../engines/simulated_cluster.ts";
import type { Check, Row } from "../experiment.ts";
import { runPoint } from "../runner.ts";
import { CATALOGUE, prepare } from "./catalogue.ts";

/** Plants a bug, and returns the function that removes it. */
type Break = () => () => void;

function replacing<T, Name extends keyof T>(
  prototype: T,
  name: Name,
  make: (original: T[Name]) => T[Name],
): Break {
  return () => {
    const original = prototype[name];
    prototype[name] = make(original);
    return () => void (prototype[name] = original);
  };
}

/**
 * Returns a break that installs the hook in every simulated node that starts, whichever engine has
 * created the node.
 */
const hooked = (hook: FaultHook) =>
  replacing(Processes.prototype, "start", (start) =>
    function (this: Processes, machine) {
      Object.assign(this, { hook, rules: hook.rules?.(this["world"].initialConfig) });
      start.call(this, machine);
    });

const mutant = (name: string) =>
  hooked(mutantNamed(name)?.createHook() ?? assert.fail(`there is no mutant '${name}'`));

/** Returns a break that forces these settings on all nodes, whatever the experiment has set. */
const always = (settings: Partial<ClusterConfig>) =>
  replacing(Processes.prototype, "start", (start) =>
    function (this: Processes, machine) {
      Object.assign(this["world"].initialConfig.config, settings);
      start.call(this, machine);
    });

/** A break in which a put is acknowledged after its first copy, whatever W is. */
const W_IGNORED = hooked(stateless({
  event: (_world, _machine, event) =>
    event.kind === "client" && event.request.method === "put"
      ? { ...event, request: { ...event.request, w: 1 } }
      : event,
}));

const NO_QUEUES = replacing(
  Simulation.prototype,
  "inject",
  (inject) =>
    function (this: Simulation, fault) {
      if (fault.kind !== "slow-node") inject.call(this, fault);
    },
);

const NEVER_STALE = replacing(WarsTally.prototype, "sketchOf", () => () => null);

const ONE_OWNER = replacing(
  Ring.prototype,
  "primaries",
  (primaries) =>
    function (this: Ring, range) {
      return primaries.call(this, range).slice(0, 1);
    },
);

const FOUR_RANGES = replacing(
  Ring.prototype,
  "rangeAt",
  (rangeAt) =>
    function (this: Ring, position) {
      return rangeAt.call(this, position) % 4;
    },
);

const RING_UNKNOWN = replacing(
  SimulatedCluster.prototype,
  "primary",
  () =>
    function (this: SimulatedCluster, _key, random) {
      return this.anyNode(random);
    },
);

const BRANCHES_DIFFER = replacing(
  Exchange.prototype,
  "onChildren",
  (onChildren) =>
    function (this: Exchange, theirs, own) {
      onChildren.call(this, theirs.map((hashes) => hashes.map(() => "differs")), own);
    },
);

type Case = readonly [experiment: string, parameters: string, bug: Break, fails: RegExp];

// deno-fmt-ignore
const CASES: readonly Case[] = [
  ["table-1", "warmUp=0", mutant("quorum-ignored"), /4\/3\/1 get: relative error/],
  ["response-times", "operations=400 quorums=4/3/1", mutant("quorum-ignored"), /4\/3\/1 get: relative error/],
  ["hot-keys", "operations=2000 quorums=3/1/3 patterns=uniform,hot-set", NO_QUEUES, /99th/],
  ["failure-rate", "operations=500 rates=0,50", mutant("fallbacks-unused"), /99th percentile grows/],
  ["failing-nodes", "operations=200 failed=5", mutant("fallbacks-unused"), /puts served/],
  ["delta-p", "trials=100 times=0,100 quorums=4/2/3 latencies=uniform(0,100)", W_IGNORED, /R\+W>N/],
  ["latest-proportion", "trials=100 times=0,100 quorums=4/2/3", W_IGNORED, /of the replies/],
  ["pbs-table", "trials=1000000 profiles=LNKD-DISK", NEVER_STALE, /t-visibility/],
  ["pbs-exponential", "trials=200000 writeRates=4,0.1", NEVER_STALE, /consistent at 0/],
  ["pbs-replication", "trials=20000 replicas=2,10", NEVER_STALE, /fall of/],
  ["three-ways", "trials=3000 modelTrials=50000 quorums=3/2/1 latencies=LNKD-DISK", mutant("quorum-ignored"), /consistent at t/],
  ["load-balance", "tokens=32 rings=800 strategies=equal-partitions", ONE_OWNER, /Figure 8/],
  ["load-imbalance", "nodes=12 peakRequests=100 patterns=uniform partitions=48", FOUR_RANGES, /binomial/],
  ["coordination", "operations=2000 latency=3", RING_UNKNOWN, /forwarded/],
  ["write-buffer", "operations=2000 store=exp(0.1) clients=2", always({ durability: "commit" }), /committed divided/],
  ["divergence", "reads=12000 carts=400 robotCarts=1 robotThinkMs=150", mutant("newest-only"), /miss a concurrent/],
  ["shopping-cart", "carts=4", mutant("newest-only"), /union: added items lost/],
  ["availability", "quorums=3/2/2 failed=5 rounds=1 operations=200", mutant("fallbacks-unused"), /puts served while W nodes are left/],
  ["sibling-explosion", "modes=dvv", mutant("newest-only"), /dvv: siblings/],
  ["partition-trials", "runs=1 adds=100 trials=siblings", mutant("newest-only"), /siblings/],
  ["early-reaping", "keys=30 downFor=2 graceMs=20000", mutant("reaped-at-once"), /agreement/],
  ["early-reaping", "keys=30 downFor=2 graceMs=20000", mutant("era-never-begins"), /tombstones left/],
  ["gossip-convergence", "nodes=20 rumours=1", mutant("gossip-silenced"), /rounds beyond/],
  ["failure-detection", "thresholds=1,8 intervalsMs=500 calmMs=20000 freezes=2 bothKinds=false", always({ phiThreshold: 8 }), /time to notice/],
  ["anti-entropy-cost", "held=500,2000 differing=1,4", BRANCHES_DIFFER, /branches/],
  ["hint-storm", "caps=2,64 writes=600", mutant("receiver-uncapped"), /time to deliver/],
  ["tuning", "quorums=3/1/1,3/2/2 patienceMs=100 repairs=none seeds=2 operations=800", mutant("quorum-ignored"), /stale reads with/],
  ["routing", "operations=200 situations=even", always({ readFanout: "all" }), /fan-out/],
  ["session-anomalies", "quorums=3/2/2 failures=none operations=1000", mutant("quorum-ignored"), /R\+W>N: % of own writes missed/],
  ["zone-loss", "quorums=3/2/2 situations=cut-off writes=40", W_IGNORED, /strict quorums lose no write/],
];

/**
 * The seeds to run with. Set more, such as `SEEDS=1,2,3`, to see whether a check holds only by
 * chance.
 */
const SEEDS = (Deno.env.get("SEEDS") ?? "1").split(",");

async function failedChecks(name: string, parameters: string, seed: string): Promise<string> {
  const given = Object.fromEntries(parameters.split(" ").map((pair) => pair.split("=")));
  const prepared = prepare(name, undefined, given);
  const rows: Row[] = [];
  const series: Record<string, Row[]> = {};
  for (let index = 0; index < prepared.pointCount; index++) {
    const point = await runPoint(prepared, index, seed, new AbortController().signal);
    rows.push(...point.rows);
    for (const [key, more] of Object.entries(point.series ?? {})) {
      (series[key] ??= []).push(...more);
    }
  }
  const checks = prepared.checks(prepared.finish(rows), series);
  return checks.filter(({ passed }) => !passed)
    .map(({ name, measured }: Check) => `${name}: ${measured}`).join("\n");
}

for (const [name, parameters, bug, fails] of CASES) {
  Deno.test(`${name}: a broken mechanism fails ${fails}`, async () => {
    for (const seed of SEEDS) {
      assert.equal(await failedChecks(name, parameters, seed), "", `seed ${seed}`);
      const remove = bug();
      assert.match(
        await failedChecks(name, parameters, seed).finally(remove),
        fails,
        `seed ${seed}`,
      );
    }
  });
}

Deno.test("every experiment is broken once", () => {
  // The experiment `elasticity` is broken in elasticity_long_test.ts instead, because that needs
  // only one of its policies.
  const broken = new Set([...CASES.map(([name]) => name), "elasticity"]);
  assert.deepEqual(CATALOGUE.filter(({ name }) => !broken.has(name)), []);
});
