/**
 * Draws the run for a seed of the fuzzer. Most runs are aimed (`aim/grammar.ts`). *Scattered* runs
 * put faults at random nodes and times, and so also find bugs that no aimed run targets.
 *
 * Scattered runs use swarm testing (Groce et al., ISSTA 2012): each seed first selects the kinds of
 * faults that occur at all, then their number and severity. With every kind in every run, some
 * would hide others. Scattered faults destroy copies only on the *fragile* nodes, of which there
 * are fewer than W. So no acknowledged write may be lost.
 */
import { PARTITIONINGS } from "../../dynamo/ring/ring_state.ts";
import type { RequestOptions } from "../../dynamo/types/client_messages.ts";
import { type ClusterConfig, COORDINATOR_CHOICES } from "../../dynamo/types/config.ts";
import { pick, shuffled } from "../../dynamo/types/random.ts";
import { FAULT_KINDS, FAULTS, kindsWith } from "../../faults/fault_table.ts";
import { CLIENTS, type Fault, type FaultKind } from "../../faults/faults.ts";
import { parseDistribution, parseLegs } from "../../random/latency.ts";
import { SeededRandom } from "../../random/seeded.ts";
import { aimedRun } from "../aim/aimed_run.ts";
import { Run, type RunOptions } from "../run.ts";
import { type Act, ACTS } from "../workload/workload_plan.ts";
import { parseScenario, type Scenario } from "./scenario.ts";
import {
  chance,
  drawChurn,
  drawDisk,
  drawFault,
  type FaultDice,
  integer,
  plainDice,
} from "./swarm_faults.ts";
import { drawKnobs } from "./swarm_knobs.ts";
import { drawOverload } from "./swarm_overload.ts";
import { drawSnapshots } from "./swarm_snapshots.ts";
import { drawSteady } from "./swarm_steady.ts";
import { drawStory, STORY_NAMES, type StoryName } from "./swarm_stories.ts";

/**
 * The way in which a seed's run is drawn. An `overload` run has nodes of limited capacity, and a
 * spike of load above it. A `snapshots` run restores all nodes. A `steady` run is up to an hour of
 * ordinary life.
 */
type Style = "aimed" | "scattered" | "overload" | "snapshots" | "steady" | StoryName;

/**
 * One seed in this many is steady, so that steady runs take about a third of the time. They are not
 * drawn at random, since one more or fewer would change the cost of a few hundred seeds a lot.
 */
const SEEDS_PER_STEADY = 50;

/**
 * The share of each style among the seeds. The remaining seeds are scattered. An overload costs as
 * much as eight aimed runs, and a story as much as four.
 */
const SHARES = { aimed: 0.8, overload: 0.02, snapshots: 0.05, story: 0.012 };

/** Restrictions on the random scenarios. */
export interface SwarmLimits {
  /** The kinds of faults that may occur. Defaults to all kinds. */
  readonly kinds?: readonly FaultKind[];
  /**
   * True for runs with a fast network and a sloppy quorum, whose only faults are stopped or frozen
   * processes, slow, full or wiped disks, and partitions. By default one in seven of the aimed and
   * scattered runs is calm, except with `churn`.
   */
  readonly calm?: boolean;
  /**
   * True for runs in which the members of a small cluster come and go, and the other faults begin
   * during those changes.
   */
  readonly churn?: boolean;
  /**
   * The style of every run. By default it is drawn by {@link SHARES}, or is aimed or scattered if
   * `kinds`, `calm` or `churn` is set.
   */
  readonly style?: Style;
  /** The versioning mode. By default it is `dvv`, except for one scattered seed in seven. */
  readonly mode?: "dvv" | "vector-clock" | "lww";
  /** The read fan-out. By default it is `quorum` for one seed in three, and otherwise `all`. */
  readonly readFanout?: ClusterConfig["readFanout"];
}

/**
 * The kinds of faults that scattered runs draw by default. The other kinds occur in aimed runs, or
 * if `kinds` asks for them.
 */
const SCATTERED_KINDS = kindsWith(({ drawn }) => drawn.scattered !== "on-request");

/** The most operations of a normal scattered run, so that it takes only a few milliseconds. */
const OPERATIONS_MAX = 240;

/**
 * Returns the seed's run, which is not done yet. An aimed run has already played its plot (its
 * planned steps, see `aim/plot.ts`), because its faults depend on how the run goes.
 */
export function swarmRun(seed: number, limits: SwarmLimits = {}, options?: RunOptions): Run {
  const random = SeededRandom.from(seed).child("swarm");
  const style = isSteady(seed, limits)
    ? "steady"
    : limits.style ?? drawStyle(random.child("style"), limits);
  const story = STORY_NAMES.find((name) => name === style) ?? null;
  const readFanout = limits.readFanout ??
    (chance(random.child("read fanout"), 1 / 3) ? "quorum" : "all");
  const isChurn = limits.churn === true;
  const calm = limits.calm ?? (!isChurn && story === null && chance(random.child("calm"), 1 / 7));
  const config = { mode: limits.mode ?? "dvv", readFanout };
  if (style === "aimed") {
    const aim = { kinds: limits.kinds ?? FAULT_KINDS, isCalm: calm, isChurn, config };
    return aimedRun(seed, random.child("aimed"), aim, options);
  }
  let scenario: Scenario;
  if (style === "steady") {
    const wanted = { kinds: limits.kinds ?? FAULT_KINDS, isChurn, config };
    scenario = drawSteady(seed, random.child("steady"), wanted);
  } else if (style === "overload") scenario = drawOverload(seed, random.child("overload"), config);
  else if (style === "snapshots") scenario = drawSnapshots(seed, random.child("snapshots"), config);
  else scenario = drawScattered(seed, random, { ...limits, readFanout, calm }, story);
  return Run.start(scenario, options);
}

export function swarmScenario(seed: number, limits?: SwarmLimits): Scenario {
  return swarmRun(seed, limits).scenario;
}

export function isSteady(seed: number, limits: SwarmLimits): boolean {
  if (limits.style !== undefined) return limits.style === "steady";
  return !isLimited(limits) && seed % SEEDS_PER_STEADY === 0;
}

function isLimited({ kinds, calm, churn }: SwarmLimits): boolean {
  return kinds !== undefined || calm === true || churn === true;
}

function drawStyle(random: SeededRandom, limits: SwarmLimits): Style {
  const draw = random.float();
  if (draw < SHARES.aimed) return "aimed";
  if (isLimited(limits)) return "scattered";
  if (draw < SHARES.aimed + SHARES.overload) return "overload";
  if (draw < SHARES.aimed + SHARES.overload + SHARES.snapshots) return "snapshots";
  return draw >= 1 - SHARES.story ? pick(random, STORY_NAMES) : "scattered";
}

function drawScattered(
  seed: number,
  random: SeededRandom,
  limits: SwarmLimits & Required<Pick<SwarmLimits, "calm" | "readFanout">>,
  story: StoryName | null,
): Scenario {
  const { calm, readFanout } = limits;
  const shapes = random.child("shape");
  const suits = (shape: Shape): boolean => {
    if (story !== null) return suitsStory(story)(shape);
    return limits.churn !== true || suitsChurn(shape);
  };
  let shape = drawShape(shapes, limits, calm);
  for (let i = 0; !suits(shape); i++) shape = drawShape(shapes.child(`${i}`), limits, calm);
  const kinds = limits.kinds ?? SCATTERED_KINDS;
  const load = drawLoad(random.child("load"), shape, story);
  const faults = drawFaults(random.child("faults"), shape, load, {
    ...limits,
    ...(calm ? { kinds: kinds.filter((kind) => FAULTS[kind].checks.writeable === "calm") } : {}),
  }, story);
  if (calm && chance(random.child("has obstacles"), 0.5)) {
    const hindering = kinds.filter((kind) => FAULTS[kind].checks.writeable === "obstacle");
    const cuts = hindering.filter((kind) => FAULTS[kind].symptom === "cut");
    const obstacles = hindering.filter((kind) => !cuts.includes(kind));
    faults.push(...drawFaults(random.child("obstacles"), shape, load, { kinds: obstacles }));
    faults.push(...drawFaults(random.child("cuts"), shape, load, { kinds: cuts }));
  }
  return parseScenario({
    name: story === null ? `swarm ${seed}` : `swarm ${seed}, ${story}`,
    seed,
    nodes: shape.nodes,
    spares: shape.spares,
    config: {
      ...shape.config,
      readFanout,
      tombstoneGraceMs: story === null ? GRACE_MS : STORY_GRACE_MS,
    },
    knobs: drawKnobs(random.child("knobs"), calm),
    network: calm ? { latency: "1" } : drawNetwork(random.child("network")),
    disk: calm ? {} : drawDisk(random.child("disk")),
    workload: load.workload,
    durationMs: load.horizonMs * 4,
    faults,
  });
}

/**
 * Returns a test for clusters in which the story can happen. A story needs gossip, and timers short
 * enough to run out several times during it.
 */
function suitsStory(story: StoryName): (shape: Shape) => boolean {
  return ({ nodes, spares, mayChange, config }) =>
    mayChange && nodes.length >= 3 && nodes.length <= 6 && config.timeoutMs <= 250 &&
    config.partitions <= 16 && config.tokensPerNode <= 4 && config.gossipIntervalMs === 200 &&
    (story !== "return-unheard" || spares.length > 0) &&
    (!story.endsWith("directory") || (config.reapIntervalMs !== undefined && config.w > 1 &&
      config.antiEntropyIntervalMs !== 0 && nodes.length > Math.max(config.n, config.w)));
}

function drawShape(random: SeededRandom, limits: SwarmLimits, calm: boolean) {
  const count = pick(random, [1, 2, 3, 3, 3, 4, 4, 5, 5, 5, 5, 6, 7, 8]);
  const n = pick(random, [1, 2, 3, 3, 3, 3, 4, 5]);
  const zones = chance(random, 0.25) ? integer(random, 2, 3) : 0;
  const weighted = chance(random, 0.25);
  const nodes = Array.from({ length: count }, (_, i) => ({
    id: `n${i + 1}`,
    weight: weighted ? pick(random, [0.5, 1, 1, 2, 3]) : 1,
    ...(zones === 0 ? {} : { zone: `z${i % zones + 1}` }),
  }));
  // One run in twenty may have a quorum larger than the number of nodes, which no request can meet.
  const quorumMax = chance(random, 0.95) ? Math.min(n, count) : n;
  const mode = limits.mode ??
    pick(random, [...Array<"dvv">(12).fill("dvv"), "vector-clock", "lww"] as const);
  const timeoutMs = pick(random, calm ? [1_000] : [50, 100, 250, 250, 1_000, 2_000]);
  const config = {
    n,
    r: integer(random, 1, quorumMax),
    w: integer(random, 1, quorumMax),
    ...(chance(random, 0.15) ? { pr: integer(random, 0, quorumMax) } : {}),
    ...(chance(random, 0.15) ? { pw: integer(random, 0, quorumMax) } : {}),
    mode,
    partitioning: pick(random, PARTITIONINGS),
    partitions: pick(random, [8, 16, 32, 64]),
    tokensPerNode: pick(random, [1, 4, 8, 16]),
    coordinator: pick(random, COORDINATOR_CHOICES),
    timeoutMs,
    ...drawBackground(random.child("background"), calm),
  };
  const spares = drawSpares(random.child("spares"), nodes, config);
  return { nodes, spares, config, quorumMax, mayChange: (config.gossipIntervalMs ?? 0) > 0 };
}

/**
 * True if the cluster suits a churn run: nodes can join and lose their disks, reads must see
 * writes, and there are few ranges, which keeps the run short.
 */
function suitsChurn(
  { nodes, spares, config: { n, r, w, partitions, tokensPerNode } }: Shape,
): boolean {
  const isSmall = nodes.length <= 5 && partitions <= 16 && tokensPerNode <= 4;
  return isSmall && spares.length > 0 && w > 1 && r + w > n;
}

/**
 * Draws the spare nodes. A join needs gossip, so only seeds with gossip get spares, and half of
 * those do.
 */
function drawSpares(
  random: SeededRandom,
  nodes: readonly { readonly id: string; readonly weight: number; readonly zone?: string }[],
  config: Partial<ClusterConfig>,
) {
  if ((config.gossipIntervalMs ?? 0) === 0 || chance(random, 0.5)) return [];
  return Array.from({ length: integer(random, 1, 3) }, (_, i) => ({
    ...pick(random, nodes),
    id: `s${i + 1}`,
  }));
}

/**
 * Draws the settings of the background work, such as gossip and anti-entropy. Two seeds in five
 * have no background work, unless the run is calm.
 */
function drawBackground(random: SeededRandom, calm: boolean): Partial<ClusterConfig> {
  if (chance(random, 0.4) && !calm) return { sloppy: false };
  return {
    gossipIntervalMs: pick(random, [50, 200, 1_000]),
    adaptiveGossip: chance(random, 0.3),
    phiThreshold: pick(random, [3, 8]),
    antiEntropyIntervalMs: chance(random, 0.8) ? pick(random, [100, 300, 2_000]) : 0,
    antiEntropyKeysMax: pick(random, [1, 16]),
    ...(chance(random.child("scrub"), 0.5) ? { scrubIntervalMs: 100 } : {}),
    sloppy: chance(random, 0.6) || calm,
    hintedHandoff: true,
    handoffIntervalMs: pick(random, [50, 200, 1_000]),
    // A calm run needs a high limit on hints, because a write may rightly fail at that limit.
    hintsMax: pick(random, calm ? [100_000] : [1, 5, 100_000, 100_000]),
    hintTtlMs: pick(random, [300, 5_000, 10_800_000]),
    handoffSendMax: pick(random, [1, 16]),
    handoffReceiveMax: pick(random, [1, 64]),
    ...(chance(random, 0.3) ? { reapIntervalMs: 50 } : {}),
  };
}

/**
 * The grace time of tombstones in scattered runs. It is as short as the longest request allows, and
 * much shorter than faults can delay messages.
 */
const GRACE_MS = 3_000;

/**
 * The grace time of tombstones in a story. It is short, so that most deleted keys are reaped before
 * they are written again.
 */
const STORY_GRACE_MS = 1_200;

const LONG_SHARE = 0.02;
const LONG_FACTOR = 8;

type Shape = ReturnType<typeof drawShape>;

/**
 * The workload of a story. It is slow, so that keys stay unchanged, or deleted, for the grace time
 * and several eras.
 */
const SLOW_LOAD = { horizonMs: 5 * GRACE_MS, keys: 48, clients: 1, operations: 270 };

function drawLoad(random: SeededRandom, shape: Shape, story: StoryName | null) {
  const isSlow = story !== null;
  const clients = isSlow ? SLOW_LOAD.clients : integer(random, 1, 12);
  // A few runs are made much longer, so that they last far beyond the grace time of tombstones.
  const length = chance(random.child("length"), LONG_SHARE) ? LONG_FACTOR : 1;
  const operations = isSlow ? SLOW_LOAD.operations : integer(random, 20, OPERATIONS_MAX) * length;
  // The operations are spread over the same period as the faults, so that faults occur during
  // operations.
  const horizonMs = isSlow ? SLOW_LOAD.horizonMs : integer(random, 2, 40) * 100 * length;
  const thinkMs = horizonMs * clients / operations * (isSlow ? 1 : random.float());
  const acts = Object.fromEntries(
    ACTS.map((act) => [act, chance(random, 0.7) ? integer(random, 1, 10) : 0]),
  ) as Record<Act, number>;
  acts.get += story === null ? 1 : 10;
  acts.put += story === null ? 1 : 5;
  // The checkers cannot know what a delete without context covers. Half of the seeds have none, so that
  // the checks are stricter.
  if (chance(random, 0.5)) acts["delete-blind"] = 0;
  // These stories need many deletes without a context, because an old directory can only bring back
  // keys that were deleted with all their siblings, and reaped.
  if (story?.endsWith("directory")) acts["delete-blind"] = 20;
  const workload = {
    clients,
    operations,
    keys: isSlow ? SLOW_LOAD.keys : integer(random, 1, 6),
    think: `exp(${(1 / Math.max(0.05, thinkMs)).toPrecision(4)})`,
    acts,
    routing: pick(random, ["any", "sticky", "primaries"]),
    options: chance(random, 0.4)
      ? Array.from({ length: integer(random, 1, 3) }, () => drawOptions(random, shape))
      : [],
  };
  return { workload, horizonMs };
}

type Load = ReturnType<typeof drawLoad>;

function drawOptions(random: SeededRandom, { quorumMax }: Shape): RequestOptions {
  return {
    ...(chance(random, 0.5) ? { r: integer(random, 1, quorumMax) } : {}),
    ...(chance(random, 0.5) ? { w: integer(random, 1, quorumMax) } : {}),
    ...(chance(random, 0.1) ? { timeoutMs: pick(random, [1, 20, 3_000]) } : {}),
  };
}

function drawNetwork(random: SeededRandom) {
  const specs = [
    "0",
    "1",
    "uniform(0,5)",
    "exp(0.5)",
    "normal(5,3)",
    "LNKD-SSD",
    "W=exp(0.1);A=exp(1);R=exp(0.5);S=exp(1);other=exp(1)",
    "uniform(0,20);other=uniform(0,10)",
    "exp(0.3);other=exp(1);remote=5",
  ];
  return { latency: pick(random, specs), clients: pick(random, ["0", "0.3", "uniform(0,3)"]) };
}

/**
 * Draws random faults of these kinds for a scenario that has none, spread over the estimated
 * duration of its workload.
 */
export function faultsFor(scenario: Scenario, kinds: readonly FaultKind[]): Fault[] {
  const random = SeededRandom.from(scenario.seed).child("chosen faults");
  const nodes = scenario.nodes.map((node) => node.id);
  const fragile = shuffled(random, nodes).slice(0, scenario.config.w - 1);
  const spares = scenario.spares.map((node) => node.id);
  const mayChange = scenario.config.gossipIntervalMs > 0;
  const dice = { ...plainDice(random, nodes, estimatedMs(scenario)), fragile, spares, mayChange };
  return kinds.flatMap((kind) =>
    Array.from({ length: FAULTS_PER_KIND }, () => drawFault(kind, dice)).flat()
  );
}

const FAULTS_PER_KIND = 3;

/**
 * Estimates the duration of the workload in ms. A drawn operation is assumed to take three messages
 * in sequence, half a millisecond, and the client's pause.
 */
function estimatedMs({ workload, network }: Scenario): number {
  if (workload.kind === "script") return (workload.operations.at(-1)?.atUs ?? 0) / 1_000;
  const legs = parseLegs(network.latency);
  const messageMs = Math.min(1_000, (legs.W.mean() + legs.A.mean() + legs.R.mean()) / 3);
  const operationMs = 0.5 + 3 * messageMs +
    Math.min(1_000, parseDistribution(workload.think).mean());
  return Math.max(10, workload.operations / workload.clients * operationMs);
}

function drawFaults(
  random: SeededRandom,
  shape: Shape,
  load: Load,
  limits: SwarmLimits,
  story: StoryName | null = null,
): Fault[] {
  const ids = [...shape.nodes, ...shape.spares].map((node) => node.id);
  // The lowest W is capped by the number of owners. With fewer owners than W no write is
  // acknowledged, but one copy must still survive.
  const wMin = load.workload.options.reduce(
    (lowest, { w }) => Math.min(lowest, w ?? lowest),
    Math.min(shape.config.w, shape.config.n, shape.nodes.length),
  );
  const fragile = shuffled(random, ids).slice(0, wMin - 1);
  const dice: FaultDice = {
    random,
    nodes: ids,
    ends: chance(random, 0.2) ? [...ids, CLIENTS] : ids,
    fragile,
    spares: shape.spares.map((node) => node.id),
    mayChange: shape.mayChange,
    removesAlive: chance(random.child("removes alive"), 0.4),
    switchesOff: chance(random.child("switches off"), 0.4),
    cachesDamage: chance(random.child("caches damage"), 0.4),
    horizonMs: load.horizonMs,
  };
  const share = pick(random, [0, 0.1, 0.25, 0.25, 0.5]);
  if (story !== null) {
    // A story gets no further faults that destroy copies, because they would hide what the story
    // tests.
    const others = SCATTERED_KINDS
      .filter((kind) => !FAULTS[kind].destroys)
      .filter((kind) => chance(random, FAULTS[kind].group === "membership" ? share : share / 2));
    const mild = { ...dice, fragile: [], horizonMs: load.horizonMs / 3 };
    const storyFaults = drawStory(story, dice);
    const atMs = () => pick(random, storyFaults).atMs + integer(random, 0, 1_000);
    return [...storyFaults, ...others.flatMap((kind) => drawFault(kind, mild, atMs()))];
  }
  if (limits.churn === true) return drawChurn(limits.kinds ?? SCATTERED_KINDS, dice);
  return (limits.kinds ?? SCATTERED_KINDS)
    .filter(() => chance(random, limits.kinds === undefined ? share : 0.8))
    .flatMap((kind) =>
      Array.from({ length: integer(random, 1, 4) }, () => drawFault(kind, dice)).flat()
    );
}
