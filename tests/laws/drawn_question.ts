/**
 * Draws a question from a seed, in the form of a user's file. A question has one point and a few
 * hundred operations. The family `any` draws every field of a scenario. Such a question seldom
 * falls in the domain of a narrow law, so the other families target those domains. A law sees only
 * the question, never its family.
 */
import { FAULTS } from "../../lib/faults/fault_table.ts";
import { SeededRandom } from "../../lib/random/seeded.ts";
import { drawDisk } from "../../lib/simulation/scenario/swarm_faults.ts";
import { drawKnobs } from "../../lib/simulation/scenario/swarm_knobs.ts";
import { Dice, type Json } from "./dice.ts";
import {
  drawBackground,
  drawLatency,
  drawMembers,
  drawQuorums,
  drawSettings,
  drawZones,
  nodeIds,
  ZONES,
} from "./drawn_cluster.ts";
import { drawFaults, drawOrder, HOUR_MS, prolonged, SPARE } from "./drawn_faults.ts";
import { drawMix, drawScript } from "./drawn_workload.ts";

export interface Question extends Json {
  readonly config?: Json;
  readonly network?: Json;
  readonly workload: Json;
}

const FAMILIES = { any, faultless, calm, readBack, refill, overload, unpaused, congested };
type Family = keyof typeof FAMILIES;

/** Consecutive seeds cycle through these families, so even a short sweep covers all of them. */
const FAMILY_CYCLE: readonly Family[] = [
  "any",
  "faultless",
  "any",
  "calm",
  "any",
  "readBack",
  "any",
  "faultless",
  "any",
  "refill",
  "any",
  "overload",
  "any",
  "unpaused",
  "congested",
];

export function drawQuestion(
  seed: number,
  family: Family = FAMILY_CYCLE[seed % FAMILY_CYCLE.length] as Family,
): Question {
  const dice = new Dice(SeededRandom.from(seed).child("question"));
  return { name: `drawn-${seed}`, question: "Are the figures true?", ...FAMILIES[family](dice) };
}

interface Basis {
  readonly question: Question;
  readonly ids: readonly string[];
  readonly hasZones: boolean;
  readonly lastsMs: number;
}

/**
 * Draws any cluster with any workload, but without faults, background work, or a limit on capacity
 * or bandwidth.
 */
function drawBasis(dice: Dice): Basis {
  const ids = nodeIds(dice.oneOf(1, 2, 3, 3, 4, 4, 5, 5, 7));
  const n = dice.chance(0.5) ? 3 : dice.integer(1, Math.min(5, ids.length));
  const hasZones = ids.length >= ZONES.length && dice.chance(0.25);
  const { workload, files, lastsMs } = dice.chance(0.12)
    ? drawScript(dice, n, ids)
    : drawMix(dice, n);
  const question = {
    nodes: dice.chance(0.7) ? ids.length : drawMembers(dice, ids, hasZones),
    config: drawSettings(dice, n),
    network: {
      latency: drawLatency(dice),
      ...dice.someOf(0.4, { clients: [dice.delay(1)] }),
      ...hasZones && { zones: drawZones(dice) },
    },
    ...dice.someOf(0.4, { disk: [drawDisk(dice.random)] }),
    workload: { ...workload, ...hasZones && dice.someOf(0.7, { zone: ZONES }) },
    ...files && { files },
    ...dice.someOf(0.15, { runs: [2, 3] }),
  };
  return { question, ids, hasZones, lastsMs };
}

function faultless(dice: Dice): Question {
  return drawBasis(dice).question;
}

function any(dice: Dice): Question {
  const { question, ids, hasZones, lastsMs } = drawBasis(dice);
  const faults = dice.chance(0.85) ? drawFaults(dice, ids, lastsMs) : [];
  const changesMembers = faults.some(({ kind }) => FAULTS[kind].group === "membership");
  const common = {
    ...question,
    config: {
      ...question.config,
      ...changesMembers && { gossipIntervalMs: 200 },
      ...drawBackground(dice),
    },
    ...changesMembers && { spares: drawMembers(dice, [SPARE], hasZones) },
    ...dice.someOf(0.15, { knobs: [drawKnobs(dice.random, false)] }),
    ...dice.chance(0.2) && {
      durationMs: lastsMs * dice.oneOf(0.5, 2),
      endWhenIdle: dice.chance(0.5),
    },
    ...dice.someOf(0.15, { randomPhases: [false] }),
    convergeWithinMs: dice.oneOf(500, 10_000, 20_000),
  };
  if (question.workload.kind === "script" && dice.chance(0.4)) {
    return { ...common, faults, order: drawOrder(dice) };
  }
  return {
    ...common,
    network: { ...question.network, ...dice.someOf(0.15, { bytesPerSecond: [30_000, 1_000_000] }) },
    ...dice.someOf(0.15, { capacity: [drawCapacity(dice)] }),
    faults: faults.map((fault) => prolonged(dice, fault, lastsMs))
      .map((fault) => maybeCutOff(dice, fault, ids.length))
      .map((fault) => maybeRetarget(dice, fault, hasZones)),
  };
}

function maybeCutOff(dice: Dice, fault: Json, nodes: number): Json {
  if (fault.kind !== "partition" || nodes < 2 || dice.chance(0.7)) return fault;
  const { groups: _, ...rest } = fault;
  return { ...rest, cutOff: dice.integer(1, nodes - 1) };
}

/** Randomly lets a fault of a node hit a zone or a random node instead. */
function maybeRetarget(dice: Dice, fault: Json, hasZones: boolean): Json {
  const { node, ...rest } = fault;
  if (node === undefined || fault.kind === "join" || fault.kind === "return") return fault;
  const takesZone = hasZones && fault.kind !== "replace" && fault.kind !== "hold";
  if (takesZone && dice.chance(0.6)) return { ...rest, zone: dice.oneOf(...ZONES) };
  return dice.chance(0.2) ? { ...fault, node: "*" } : fault;
}

function drawCapacity(dice: Dice): Json {
  return { stepsPerSecond: dice.oneOf(500, 2_000), queueMax: dice.oneOf(5, 50, 1_000) };
}

/**
 * Draws a question with only the features that the reference store in `quorum_store.ts` models:
 * nodes, quorums, delays, regions, a mix and a rate.
 */
function calm(dice: Dice): Question {
  const hasZones = dice.chance(0.35);
  const n = dice.integer(hasZones ? ZONES.length : 1, 5);
  return {
    nodes: hasZones ? n : n + dice.integer(0, 4),
    config: { ...drawQuorums(dice, n), ...dice.someOf(0.3, { readRepair: [false] }) },
    network: {
      latency: `all=${dice.lightDelay(dice.oneOf(1, 4, 10))}`,
      ...dice.someOf(0.4, { clients: [dice.lightDelay(1)] }),
      ...hasZones && { zones: drawZones(dice) },
    },
    workload: {
      operations: 400,
      rate: dice.oneOf(50, 400, 1_000),
      keys: dice.oneOf(8, 30),
      acts: { get: dice.oneOf(1, 4), [dice.oneOf("put", "update")]: 1 },
      ...hasZones && { zone: dice.oneOf(...ZONES) },
      ...dice.someOf(0.4, { routing: ["any", "primaries"] }),
    },
  };
}

/**
 * Draws a question in which each put writes a new key that is read at once, as in a trial of the
 * model behind `pbs`.
 */
function readBack(dice: Dice): Question {
  const n = dice.integer(2, 5);
  const r = dice.integer(1, n - 1);
  return {
    nodes: n,
    config: { n, r, w: dice.integer(1, n - r) },
    network: {
      latency: `W=${dice.lightDelay(dice.oneOf(4, 20))};A,R,S=exp(${dice.oneOf(0.25, 1)})`,
      ...dice.someOf(0.4, { clients: ["0.5", "1.5"] }),
    },
    disk: { load: "0", store: "0" },
    workload: { operations: 300, rate: 100, acts: { put: 1 }, inserts: 1, readBack: 1 },
  };
}

/**
 * Draws a question in which a node loses its data, and refills over links with little bandwidth.
 */
function refill(dice: Dice): Question {
  const bytesPerSecond = dice.oneOf(10_000, 30_000);
  const isLasting = dice.chance(0.7);
  const loss = dice.oneOf<Json>({ kind: "replace", by: SPARE }, { kind: "wipe", downMs: 100 });
  return {
    nodes: dice.integer(3, 5),
    spares: [{ id: SPARE }],
    config: { partitions: 12, gossipIntervalMs: 500, antiEntropyIntervalMs: 2_000 },
    network: { latency: `all=${dice.lightDelay(1)}`, ...isLasting && { bytesPerSecond } },
    workload: {
      operations: 40,
      rate: dice.oneOf(5, 40),
      keys: dice.oneOf(60, 120),
      valueBytes: dice.oneOf(1_000, 3_000),
      preload: true,
      startMs: 500,
      acts: { get: 3, ...dice.someOf(0.5, { update: [1] }) },
    },
    convergeWithinMs: 60_000,
    faults: [
      { ...loss, node: "n1", atMs: 700 },
      ...isLasting ? [] : [{ kind: "bandwidth", atMs: 500, forMs: HOUR_MS, bytesPerSecond }],
    ],
  };
}

/** Draws a question whose load is near the nodes' capacity, or far above it. */
function overload(dice: Dice): Question {
  const n = dice.integer(1, 3);
  return {
    nodes: n + dice.integer(0, 2),
    config: drawQuorums(dice, n),
    network: { latency: `all=${dice.delay(0.5)}` },
    capacity: drawCapacity(dice),
    workload: {
      operations: 400,
      acts: { get: 3, ...dice.someOf(0.5, { "put-with-context": [1] }) },
      ...dice.oneOf<Json>({ clients: 8 }, { rate: 500 }, { rate: 3_000 }),
      ...dice.someOf(0.4, { warmUpMs: [100], routing: ["primaries"], failover: [true] }),
    },
  };
}

/**
 * Draws a question without think time: a client begins each operation in the microsecond in which
 * its last one ended, often on the same key.
 */
function unpaused(dice: Dice): Question {
  return {
    nodes: dice.integer(3, 5),
    config: { r: 1, w: dice.integer(1, 2) },
    network: { latency: drawLatency(dice) },
    workload: {
      operations: 200,
      clients: dice.integer(1, 2),
      keys: dice.integer(1, 3),
      acts: { get: 2, [dice.oneOf("update", "put-with-context")]: 1 },
    },
  };
}

/** Draws a question whose values saturate every link. */
function congested(dice: Dice): Question {
  const n = dice.integer(2, 3);
  return {
    nodes: n,
    config: drawQuorums(dice, n),
    network: { latency: `all=${dice.delay(1)}`, bytesPerSecond: dice.oneOf(20_000, 200_000) },
    workload: {
      operations: 100,
      keys: 30,
      valueBytes: 1_000,
      preload: true,
      acts: dice.oneOf<Json>({ get: 1 }, { update: 1 }, { get: 1, put: 1 }),
      ...dice.oneOf<Json>({ clients: 8 }, { rate: 500 }),
    },
  };
}
