/**
 * Draws the faults of a steady run. An *episode* is one fault, often followed by an outage or by
 * damage just after it has healed. The calm between two episodes lets the cluster repair itself, so
 * any node may lose its disk in turn.
 */
import { pick } from "../../dynamo/types/random.ts";
import { FAULTS } from "../../faults/fault_table.ts";
import { mayDestroy, memberChangeOf } from "../../faults/fault_traits.ts";
import { endOf, type Fault, type FaultKind } from "../../faults/faults.ts";
import type { SeededRandom } from "../../random/seeded.ts";
import { chance, drawFault, integer, plainDice } from "./swarm_faults.ts";

interface Life {
  readonly kinds: readonly FaultKind[];
  /** True if most episodes should change the members or replace a disk. */
  readonly isChurn: boolean;
  readonly nodes: readonly string[];
  readonly spares: readonly string[];
  readonly n: number;
  readonly durationMs: number;
}

/** The least time from one episode to the next. Most of the bounds under load fit into it. */
const EPISODE_MS = 240_000;
const EPISODES_MAX = 6;
/** The longest that an episode's first fault may last. */
const FAULT_MS = [5_000, 30_000, 90_000];
/** An outage that follows a fault lasts so long that every member must notice it. */
const OUTAGE_MS = 45_000;
/**
 * The faults that clusters meet most often, and that leave work for the background. They make up
 * half of the episodes.
 */
const COMMON: readonly FaultKind[] = ["partition", "crash", "pause", "disk-corrupt", "restore"];

export function drawEpisodes(random: SeededRandom, life: Life): Fault[] {
  const room = Math.floor(life.durationMs / EPISODE_MS);
  const count = integer(random, 1, Math.min(EPISODES_MAX, room));
  const slotMs = life.durationMs / count;
  let members = life.nodes;
  let spares = life.spares;
  const faults: Fault[] = [];
  for (let i = 0; i < count && life.kinds.length > 0; i++) {
    const atMs = integer(random, i * slotMs + 10_000, (i + 1) * slotMs - EPISODE_MS + 10_000);
    const episode = drawEpisode(random.child(`${i}`), { ...life, nodes: members, spares }, atMs);
    for (const { comes, goes } of episode.map(memberChangeOf)) {
      members = [...members.filter((id) => id !== goes), ...comes === undefined ? [] : [comes]];
      spares = spares.filter((id) => id !== comes);
    }
    faults.push(...episode);
  }
  return faults;
}

/** Draws one episode. `life` lists the members and the unused spares at that time. */
function drawEpisode(random: SeededRandom, life: Life, atMs: number): Fault[] {
  const { nodes, spares, kinds } = life;
  const dice = {
    ...plainDice(random, nodes, 2 * pick(random, FAULT_MS)),
    fragile: nodes,
    spares,
    mayChange: true,
    switchesOff: true,
    cachesDamage: chance(random, 0.3),
  };
  const faults = drawFault(drawKind(random, life), dice, atMs).filter((fault) => {
    const { comes, goes } = memberChangeOf(fault);
    if (comes !== undefined) return spares.includes(comes);
    return goes === undefined || nodes.length > life.n;
  });
  const [first] = faults;
  if (first === undefined || FAULTS[first.kind].group === "membership") return faults;
  // When all nodes restart, only their disks can remember what the backup lacks.
  const others = first.kind === "restore" && chance(random, 0.4) && kinds.includes("crash")
    ? nodes.filter((id) => id !== first.node)
    : [];
  faults.push(...others.map((node): Fault => ({ kind: "crash", atMs, node, downMs: 0 })));
  const sequels = drawSequels(random.child("sequels"), first, nodes);
  return [...faults, ...sequels.filter(({ kind }) => kinds.includes(kind))];
}

/** Draws the faults that follow an episode's first fault just after it has healed. */
function drawSequels(random: SeededRandom, first: Fault, nodes: readonly string[]): Fault[] {
  const next = { atMs: endOf(first) + integer(random, 1_000, 20_000), node: pick(random, nodes) };
  const outage = pick<Fault>(random, [
    { kind: "pause", ...next, forMs: OUTAGE_MS },
    { kind: "crash", ...next, downMs: OUTAGE_MS },
    { kind: "restart", ...next },
  ]);
  // Only the scrub finds damage behind the cache. It comes last, since a restart empties the cache.
  const damage: Fault = {
    kind: "disk-corrupt",
    atMs: endOf(outage) + 1_000,
    node: pick(random, nodes),
    records: integer(random, 1, 30),
    cached: true,
  };
  return [
    ...chance(random, 0.65) ? [outage] : [],
    ...chance(random, 0.65) && !mayDestroy(first) ? [damage] : [],
  ];
}

/** Draws an episode's kind. A rollback is a `restore` or a `revert`, which share one chance. */
function drawKind(random: SeededRandom, { kinds, isChurn }: Life): FaultKind {
  const hasBoth = kinds.includes("restore") && kinds.includes("revert");
  const kind = pickKind(random, kinds.filter((each) => !hasBoth || each !== "revert"), isChurn);
  return hasBoth && kind === "restore" && chance(random.child("memory"), 0.5) ? "revert" : kind;
}

function pickKind(random: SeededRandom, kinds: readonly FaultKind[], isChurn: boolean): FaultKind {
  const churning = kinds.filter((kind) => FAULTS[kind].drawn.scattered === "churn");
  const common = kinds.filter((kind) => COMMON.includes(kind));
  const group = pick(random, [common, common, churning, kinds]);
  const chosen = isChurn && chance(random, 0.7) ? churning : group;
  return pick(random, chosen.length > 0 ? chosen : kinds);
}
