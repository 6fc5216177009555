/**
 * Draws a steady run: up to an hour of ordinary life, in which the clients never stop. It has the
 * settings of a real node, but shortens the long timers so that they pass. Its few faults come in
 * *episodes*, with enough calm between them for the checkers of `checkers/under_load.ts`.
 *
 * Every run has about the same number of events, so a long run has a light load.
 */
import { PARTITIONINGS } from "../../dynamo/ring/ring_state.ts";
import { type ClusterConfig, clusterConfig, CONFIG_CHOICES } from "../../dynamo/types/config.ts";
import { pick, shuffled } from "../../dynamo/types/random.ts";
import type { FaultKind } from "../../faults/faults.ts";
import type { SeededRandom } from "../../random/seeded.ts";
import { type NodeConfig, OWN_TIMERS, type OwnConfig } from "./node_config.ts";
import { parseScenario, type Scenario } from "./scenario.ts";
import { drawEpisodes } from "./swarm_episodes.ts";
import { chance, integer } from "./swarm_faults.ts";

interface SteadyLimits {
  readonly kinds: readonly FaultKind[];
  /** True if most episodes should change the members or replace a disk. */
  readonly isChurn: boolean;
  readonly config: Pick<ClusterConfig, "mode" | "readFanout">;
}

/** The number of events that a run should have. They take 2 to 3 s of CPU time. */
const EVENTS = 400_000;
/** Estimates of the events of one operation, and of an idle node in one second. */
const EVENTS_PER_OPERATION = 15;
const EVENTS_PER_NODE_SECOND = 10;
const MINUTES = { min: 5, max: 60 };
/**
 * The operations a second of a *busy* run, for each node that shares the work on a key. At this
 * rate, and with one of `BUSY_STORES`, a disk counts as busy all the time.
 */
const BUSY_RATE = { min: 20, max: 30 };
const BUSY_STORES = ["mix(0.9*2+0.1*80)", "mix(0.95*exp(0.5)+0.05*uniform(60,120))"];
/** Disks and links with slow tails, which stay within what the bounds under load allow. */
const STORES = ["mix(0.995*1+0.005*uniform(20,120))", "mix(0.9*2+0.1*80)", "uniform(0.5,5)"];
/**
 * The grace times of tombstones. The last is a real node's, under which nothing is reaped: each era
 * of reaping saves the membership, and so would hide a save that is missing.
 */
const GRACE_MS = [20_000, 20_000, 60_000, 60_000, 180_000, 86_400_000];
const LOADS = ["0.05", "mix(0.99*0.1+0.01*uniform(5,60))"];
const LINKS = [
  "all=uniform(0.2,1)",
  "all=mix(0.99*exp(2)+0.01*uniform(10,120))",
  "all=mix(0.9*uniform(1,5)+0.1*uniform(20,100))",
];

export function drawSteady(seed: number, random: SeededRandom, limits: SteadyLimits): Scenario {
  const isBusy = chance(random, 0.4);
  const count = pick(random, isBusy ? [3, 3, 4, 5] : [3, 4, 5, 5, 6, 8]);
  const nodes = Array.from({ length: count }, (_, i) => `n${i + 1}`);
  const { seconds, rate } = drawPace(random.child("pace"), count, isBusy);
  const config = clusterConfig({ ...drawConfig(random.child("config")), ...limits.config });
  const spares = ["s1", "s2"];
  const disks = random.child("disks");
  return parseScenario({
    name: `swarm ${seed}, steady`,
    seed,
    nodes: count,
    spares: spares.map((id) => ({ id })),
    config,
    nodeConfig: drawNodeConfig(random.child("own"), [...nodes, ...spares], config),
    // With a real node's limit, the actors of dropped records would hide leaks of their size.
    knobs: { formerActorsMax: 32 },
    network: { latency: pick(random.child("links"), LINKS), clients: "0.3" },
    disk: { load: pick(disks, LOADS), store: pick(disks, isBusy ? BUSY_STORES : STORES) },
    workload: drawLoad(random.child("load"), rate),
    durationMs: seconds * 1_000,
    endWhenIdle: false,
    faults: drawEpisodes(random.child("faults"), {
      ...limits,
      nodes,
      spares,
      n: config.n,
      durationMs: seconds * 1_000,
    }),
  });
}

/** Draws the run's length, and the operations a second that fit into its events. */
function drawPace(
  random: SeededRandom,
  nodes: number,
  isBusy: boolean,
): { seconds: number; rate: number } {
  const idle = nodes * EVENTS_PER_NODE_SECOND;
  if (isBusy) {
    const rate = Math.round(integer(random, BUSY_RATE.min, BUSY_RATE.max) * nodes / 3);
    return { seconds: Math.round(EVENTS / (idle + rate * EVENTS_PER_OPERATION)), rate };
  }
  const seconds = 60 * integer(random, MINUTES.min, MINUTES.max);
  const fitting = (EVENTS / seconds - idle) / EVENTS_PER_OPERATION;
  // Some clusters are nearly idle. There only heartbeats can show that a node is dead.
  return { seconds, rate: chance(random, 0.2) ? 0.2 : Math.round(10 * fitting) / 10 };
}

function drawConfig(random: SeededRandom): Partial<ClusterConfig> {
  const config = {
    ...chance(random, 0.2) && { partitioning: pick(random, PARTITIONINGS) },
    sloppy: chance(random, 0.75),
    adaptiveGossip: chance(random, 0.15),
    coordinator: pick(random, CONFIG_CHOICES.coordinator),
    tombstoneGraceMs: pick(random, GRACE_MS),
    hintTtlMs: pick(random, [10_000, 60_000]),
    scrubIntervalMs: pick(random, [250, 500]),
    reapIntervalMs: pick(random, [2_000, 5_000, 10_000]),
  };
  // If no tombstone is ever due, they pile up, and frequent searches would take most of the time.
  const isReaped = config.tombstoneGraceMs < MINUTES.max * 60_000;
  return isReaped ? config : { ...config, reapIntervalMs: 60_000 };
}

/** Draws other settings for one or two nodes, in half of the runs. */
function drawNodeConfig(
  random: SeededRandom,
  nodes: readonly string[],
  config: ClusterConfig,
): NodeConfig {
  const drawOwn = (): OwnConfig => ({
    ...Object.fromEntries(
      OWN_TIMERS.filter(() => chance(random, 0.4))
        .map((name) => [name, Math.round(config[name] / pick(random, [2, 4]))]),
    ),
    ...chance(random, 0.3) && { storageSlowMs: pick(random, [1, 1_000]) },
    ...chance(random, 0.3) && { coordinator: pick(random, CONFIG_CHOICES.coordinator) },
  });
  const different = shuffled(random, nodes).slice(0, pick(random, [0, 0, 1, 2]));
  return Object.fromEntries(different.map((id) => [id, drawOwn()]));
}

/**
 * Draws a load with hot keys and cold ones. Keys are deleted and written again all the time. A cold
 * key is used so seldom that only background work can repair or reap it.
 */
function drawLoad(random: SeededRandom, rate: number): object {
  const keys = pick(random, [40, 200, 1_000, 3_000]);
  return {
    clients: 8,
    rate,
    operations: 1_000_000,
    keys,
    hotKeys: Math.max(10, keys / 20),
    hotShare: pick(random, [0.5, 0.9, 0.98]),
    routing: pick(random, ["balancer", "balancer", "primaries"]),
    acts: {
      "get": pick(random, [1, 10]),
      "put": pick(random, [0, 1, 4]),
      "update": 8,
      "delete": 1,
      "delete-blind": pick(random, [1, 4, 12]),
    },
  };
}
