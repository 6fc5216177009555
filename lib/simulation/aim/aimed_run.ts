/**
 * Builds an *aimed run*: a small cluster with short timers, in which faults are aimed at the nodes
 * and moments where they are most likely to reveal a bug. `plot.ts` defines the terms.
 */
import { PARTITIONINGS } from "../../dynamo/ring/ring_state.ts";
import type { RequestOptions } from "../../dynamo/types/client_messages.ts";
import {
  type ClusterConfig,
  COORDINATOR_CHOICES,
  timeoutMsMax,
} from "../../dynamo/types/config.ts";
import { pick } from "../../dynamo/types/random.ts";
import { FAULTS } from "../../faults/fault_table.ts";
import type { FaultKind } from "../../faults/faults.ts";
import type { SeededRandom } from "../../random/seeded.ts";
import type { Run, RunOptions } from "../run.ts";
import { parseScenario } from "../scenario/scenario.ts";
import { chance, drawDisk, integer } from "../scenario/swarm_faults.ts";
import { drawKnobs } from "../scenario/swarm_knobs.ts";
import type { Act } from "../workload/workload_plan.ts";
import type { ClientBehaviour, KeyBehaviour } from "./acts.ts";
import { Director } from "./director.ts";
import { Grammar } from "./grammar.ts";
import { LateGrammar } from "./late_grammar.ts";
import { THEMES, WINDOWS } from "./themes.ts";

interface Aim {
  readonly kinds: readonly FaultKind[];
  /**
   * True to draw only runs that `always-writeable` can judge: few kinds of faults, a fast network
   * and fast disks.
   */
  readonly isCalm: boolean;
  readonly isChurn: boolean;
  readonly config: Pick<ClusterConfig, "mode" | "readFanout">;
}

/**
 * The settings of N, R and W to draw from. In all of them the quorums only just overlap: overlap
 * gives the strongest guarantees, and a minimal overlap lets a bug show.
 */
export const QUORUMS = [
  ...Array<Pick<ClusterConfig, "n" | "r" | "w">>(12).fill({ n: 3, r: 2, w: 2 }),
  { n: 1, r: 1, w: 1 },
  { n: 1, r: 1, w: 1 },
  { n: 2, r: 1, w: 2 },
  { n: 2, r: 2, w: 1 },
  { n: 3, r: 1, w: 3 },
  { n: 3, r: 3, w: 1 },
  { n: 4, r: 2, w: 3 },
];

/**
 * The network latencies to draw from. The last makes transfers and repairs slow, so that more
 * happens while they last.
 */
const LATENCIES = ["all=1", "all=uniform(0,5)", "all=exp(0.3)", "uniform(0,5);other=uniform(5,25)"];
/** The share of the plots that are late plots, which hold messages and disk accesses back. */
const LATE_SHARE = 0.55;
/** The share of the late plots that are about a window (`themes.ts`). */
const WINDOW_SHARE = 0.28;
/** The share of the other runs that have mishaps (`mishaps.ts`). */
const MISHAP_SHARE = 0.35;
const TIMEOUT_MS = 200;
/** A request timeout that is long enough for a request to outlast two eras. */
const LONG_TIMEOUT_MS = 1_000;

/**
 * Draws an aimed run, and plays it up to the last step of its plot. The returned run is not done
 * yet, but its scenario already lists all faults and operations.
 */
export function aimedRun(seed: number, random: SeededRandom, aim: Aim, options?: RunOptions): Run {
  const { isCalm, isChurn } = aim;
  const kinds = aim.kinds.filter((kind) => !isCalm || FAULTS[kind].checks.writeable !== "excused");
  const isLate = kinds.includes("hold") && !isChurn && chance(random.child("late"), LATE_SHARE);
  const themes = chance(random.child("window"), WINDOW_SHARE) ? WINDOWS : THEMES;
  const [about, theme] = isLate ? pick(random, Object.entries(themes)) : [];
  const isWindow = theme?.isWindow === true;
  const plot = theme === undefined
    ? new Grammar(random.child("plot"), kinds, isChurn).plot()
    : new LateGrammar(random.child("plot"), kinds, isChurn).plotAbout(theme);
  const quorums = { ...pick(random, QUORUMS), ...theme?.config };
  const sloppy = isCalm || chance(random, 0.45);
  // The cluster needs more than N nodes to have a stand-in, or a successor for an owner that leaves
  // or is removed.
  const needsRoom = sloppy || plot.flat().some(({ does }) => does === "remove" || does === "leave");
  const room = chance(random, 0.22)
    ? -1
    : pick(random, needsRoom ? [1, 1, 1, 1, 0, 0, 2] : [0, 0, 0, 1]);
  const standIns = isCalm ? integer(random, 0, 2) : 0;
  const scenario = parseScenario({
    name: `swarm ${seed}, ${about ?? "aimed"}`,
    seed,
    nodes: theme?.nodes ??
      Math.max(2, quorums.w, quorums.r, quorums.n + (isLate ? 1 : room) + standIns),
    spares: [{ id: "s1" }, { id: "s2" }],
    config: {
      ...quorums,
      sloppy,
      ...drawSettings(random, isCalm),
      ...theme?.config,
      ...aim.config,
    },
    knobs: isWindow ? {} : drawKnobs(random.child("knobs"), isCalm),
    network: { latency: isCalm ? "all=uniform(0,3)" : pick(random, LATENCIES) },
    disk: isCalm ? { store: "uniform(0,2)" } : drawDisk(random),
    durationMs: Math.max(...plot.flat().map(({ endMs }) => endMs)) + TIMEOUT_MS,
    // The limit is shortened because a cluster that a known hole has split never converges, and
    // would take ten minutes to show it.
    convergeWithinMs: 150_000,
  });
  // Long timeouts are drawn mainly where they matter: if a request can outlast eras, or a clock is
  // set while it runs.
  const isTimed = scenario.config.reapIntervalMs > 0 ||
    plot.flat().some(({ does }) => does.startsWith("clock"));
  const isPatient = chance(random, isTimed ? 0.6 : 0.05) &&
    timeoutMsMax(scenario.config) >= LONG_TIMEOUT_MS;
  const traits = { isCalm, isPatient, isLate, isWindow };
  const behaviour = drawBehaviour(random, scenario.config, traits);
  const director = new Director(scenario, behaviour, random.child("cast"), options);
  if (isWindow || chance(random.child("mishaps"), MISHAP_SHARE)) director.allowMishaps(kinds);
  for (const round of plot) director.play(round);
  director.finish();
  return director.run;
}

/**
 * Draws the cluster's settings. In many runs a repair mechanism is slow or off, because it would
 * otherwise replace a missing copy before a read could notice.
 */
export function drawSettings(random: SeededRandom, isCalm: boolean): Partial<ClusterConfig> {
  return {
    partitioning: pick(random, PARTITIONINGS),
    partitions: 8,
    tokensPerNode: pick(random, [1, 2]),
    coordinator: pick(random, COORDINATOR_CHOICES),
    timeoutMs: TIMEOUT_MS,
    gossipIntervalMs: pick(random, [100, 300, 300, 500]),
    phiThreshold: pick(random, [3, 8]),
    hintedHandoff: true,
    handoffIntervalMs: pick(random, [200, 1_000, 4_000, 6_000]),
    hintTtlMs: pick(random, [300, 1_500, 10_800_000]),
    antiEntropyIntervalMs: pick(random, [0, 0, 300, 3_000, 3_000]),
    ...!isCalm && chance(random, 0.2) && { hintsMax: 2 },
    ...chance(random, 0.3) && { transferKeysMax: 1, transfersMax: 1 },
    ...chance(random, 0.3) && { antiEntropyKeysMax: 1, handoffSendMax: 1, handoffReceiveMax: 1 },
    ...!isCalm && chance(random, 0.06) && { requestsMax: 4, siblingsMax: 3, siblingsWarn: 2 },
    ...chance(random, 0.15) && { scrubIntervalMs: 200 },
    ...chance(random, 0.5) &&
      { reapIntervalMs: 200, tombstoneGraceMs: pick(random, [200, 200, LONG_TIMEOUT_MS]) },
  };
}

type Traits = Record<"isCalm" | "isPatient" | "isLate" | "isWindow", boolean>;

function drawBehaviour(
  random: SeededRandom,
  config: ClusterConfig,
  { isCalm, isPatient, isLate, isWindow }: Traits,
): ClientBehaviour {
  const { n, sloppy, reapIntervalMs } = config;
  const drawOptions = (): RequestOptions => {
    const w = integer(random, 1, n);
    return {
      ...chance(random, 0.25) && { sloppy: !sloppy },
      ...chance(random, isCalm ? 0.6 : 0.12) && { w, r: n + 1 - w },
      ...isPatient && chance(random, 0.5) && { timeoutMs: LONG_TIMEOUT_MS },
      ...chance(random, 0.08) && { pr: integer(random, 0, n), pw: integer(random, 0, n) },
    };
  };
  const shareWithoutReaping = isLate ? 0.25 : 0.1;
  const blindShare = reapIntervalMs > 0 ? 0.5 : shareWithoutReaping;
  const drawWrites = (): Act[] => [
    "put",
    ...(["put-with-context", "update", "delete"] as const).filter(() => chance(random, 0.6)),
    // Only some keys get deletes without a context, because the checkers cannot know all that such
    // a delete covers.
    ...chance(random, blindShare) ? ["delete-blind", "delete-blind"] as const : [],
  ];
  // Each key is one trial. A window of reaping comes only once or twice in a run, and few of its
  // trials have both rare events in it.
  const windowKeys = reapIntervalMs > 0 ? 80 : 24;
  const lateKeys = isWindow ? windowKeys : 16;
  const keys = Array.from({ length: isLate ? lateKeys : pick(random, [6, 12, 24]) }, (_, i) => {
    const heat = { reads: pick(random, [0.3, 0.7, 1]), writes: pick(random, [0.3, 0.7, 1]) };
    return [`k${i}`, { options: drawOptions(), writes: drawWrites(), heat }] as const;
  });
  // Archived keys are written only at the start. They cost few requests, and reveal damage that
  // later writes would have repaired.
  const archived = Array.from({ length: 6 }, (_, i) => {
    const heat = { reads: pick(random, [0, 0.3]), writes: 1 };
    return [`a${i}`, { options: {}, writes: ["put"], heat, isArchived: true }] as const;
  });
  return {
    clients: integer(random, 1, 3),
    keys: new Map<string, KeyBehaviour>([...keys, ...archived]),
  };
}
