/**
 * The faults that `fuzz` draws at random.
 *
 * Faults cannot be drawn for fixed times, because nobody knows in advance how long the user's
 * program runs or which moments matter. So each fault is tied to an *anchor*: a request of the
 * program, or an event of one of its processes. The fault begins at its anchor or just after it.
 * When shrinking removes other faults and the timing changes, the fault still meets the same
 * anchor.
 */
import { pick, shuffled } from "../dynamo/types/random.ts";
import { FAULTS, kindsWith } from "../faults/fault_table.ts";
import { CLIENTS, type Fault, type FaultKind } from "../faults/faults.ts";
import { US_PER_MS, usOf } from "../faults/link_rules.ts";
import { SeededRandom } from "../random/seeded.ts";
import { faultsAt } from "../simulation/aim/acts.ts";
import { chance, drawFault, integer, plainDice } from "../simulation/scenario/swarm_faults.ts";
import type { ScriptedOperation } from "../simulation/workload/workload_plan.ts";
import { membersOf } from "./settling.ts";
import type { LiveRun } from "./live_run.ts";
import { drawForProcess, type ProcessDraw } from "./processes/drawn_process_faults.ts";
import { processOf } from "./processes/process_faults.ts";
import type { Processes, ProcessEvent } from "./processes/processes.ts";

/** A drawn fault and its anchor. The fault's `atMs` counts from the time of the anchor. */
export interface AnchoredFault {
  /**
   * The anchor's index among the program's requests, or among the events of the fault's process.
   */
  readonly anchorIndex: number;
  readonly fault: Fault;
  /** The index of the request at which the fault ends, unless its duration has run out earlier. */
  readonly endsAtRequest?: number;
}

/** A request that the program is about to send, and at which faults can be drawn. */
interface RequestAnchor {
  /** The number of earlier anchors: requests of the program, or events of the same process. */
  readonly index: number;
  readonly isWrite: boolean;
  /**
   * The nodes that the program has asked so far, most recent first, starting with this request's.
   */
  readonly asked: readonly string[];
  /** The ids of the nodes that own the request's key. */
  readonly owners: readonly string[];
  readonly members: () => readonly string[];
}

/** An event at which a fault can be drawn for a process. Each process numbers its own events. */
interface ProcessAnchor extends Pick<RequestAnchor, "index" | "members"> {
  readonly process: string;
  readonly event: ProcessEvent;
}

/** Returns the faults to inject at one anchor. Most anchors get none. */
export type Draw<At = RequestAnchor | ProcessAnchor> = (anchor: At) => AnchoredFault[];

/**
 * The default kinds of faults: those that destroy no copy. `heal()` ends them, except for a clock's
 * jump, which stays. Changes of membership are left to the user's program.
 */
export const HARMLESS_KINDS: readonly FaultKind[] = kindsWith(({ drawn }) =>
  drawn.ownCode === "default"
);
export const DRAWABLE_KINDS: readonly FaultKind[] = [
  ...HARMLESS_KINDS,
  ...kindsWith(({ drawn }) => drawn.ownCode === "on-request"),
];

/** The kinds of faults that break most programs. They are drawn more often than the others. */
const COMMON_KINDS: readonly FaultKind[] = ["partition", "crash", "pause"];
/**
 * The time scales of faults. Each value is twice the longest duration on its scale. The four scales
 * give faults that end within a request, that outlast a coordinator's patience, that outlast its
 * timeout, and that last long enough for gossip to notice them.
 */
const HORIZONS_MS = [20, 800, 10_000, 60_000];
/**
 * Each seed picks one intensity. The probability of a fault is the intensity divided by roughly the
 * request's index, so a long program gets only a few more faults than a short one.
 */
const INTENSITIES = [0.5, 1.5, 4];
const CHANCE_MAX = 0.6;
/** The share of seeds that partition the network again and again, mostly with no other fault. */
const PARTITIONING_SEED_SHARE = 0.4;
/** The share of mixed faults that hit a node which the request needs, rather than any node. */
const AIMED_SHARE = 0.7;
/**
 * What happens to the nodes once the program has processes, in a seed that does not partition
 * repeatedly. The seed picks one entry:
 *
 * - `keep`: the nodes get the same faults as without processes.
 * - `spare`: the nodes get no faults, so that the processes get far in their work.
 * - `split`: repeated partitions after all, to make up for those that stopped processes miss.
 */
const NODE_PLANS_WITH_PROCESSES = ["keep", "keep", "keep", "spare", "split"] as const;
/**
 * The most crashes, pauses and cut-offs of processes in a seed that partitions repeatedly.
 *
 * A wrong merge shows only after several writes in a row while the replicas differ. Stopping a
 * process interrupts that row: a crash ends a write, and the nodes repair while the process is
 * down.
 */
const STOPS_WHILE_PARTITIONING_MAX = 1;
/** How often a partition is drawn in search of one that separates the last two nodes asked. */
const PARTITION_TRIES_MAX = 8;

/** Returns the function that draws all faults of one seed, using only the given kinds. */
export function drawForSeed(seed: number, kinds: readonly FaultKind[]): Draw {
  const random = SeededRandom.from(seed).child("drawn faults");
  const splits = kinds.includes("partition") && chance(random, PARTITIONING_SEED_SHARE);
  const draws: Draw<RequestAnchor>[] = [];
  if (splits) draws.push(drawPartitions(random));
  if (!splits || chance(random, 0.25)) draws.push(drawMixedFaults(random, kinds));
  const byProcess = new Map<string, ProcessDraw>();
  const planRandom = SeededRandom.from(seed).child("beside processes");
  const isKept = splits || !COMMON_KINDS.some((kind) => kinds.includes(kind));
  const plan = isKept ? "keep" : pick(planRandom, NODE_PLANS_WITH_PROCESSES);
  const splitsInstead = plan === "split" && kinds.includes("partition");
  let drawsWithProcesses = draws;
  if (plan === "spare") drawsWithProcesses = [];
  else if (splitsInstead) drawsWithProcesses = [drawPartitions(planRandom)];
  let stopsLeft = splits || splitsInstead ? STOPS_WHILE_PARTITIONING_MAX : Infinity;
  return (anchor) => {
    if (!("process" in anchor)) {
      return (byProcess.size > 0 ? drawsWithProcesses : draws).flatMap((draw) => draw(anchor));
    }
    const { process, index, event, members } = anchor;
    const draw = byProcess.get(process) ?? drawForProcess(process, seed, kinds);
    byProcess.set(process, draw);
    const fault = draw(event, members);
    if (fault === null) return [];
    if (fault.kind !== "clock-skew") {
      if (stopsLeft === 0) return [];
      stopsLeft--;
    }
    return [{ anchorIndex: index, fault }];
  };
}

/** Returns a `Draw` that injects exactly the given faults, each at its anchor. */
export function replayDraw(faults: readonly AnchoredFault[]): Draw {
  return (anchor) => {
    const process = "process" in anchor ? anchor.process : undefined;
    return faults.filter(({ anchorIndex, fault }) =>
      anchorIndex === anchor.index && processOf(fault) === process
    );
  };
}

/**
 * Draws faults of various kinds at requests. Each seed uses only a random subset of the kinds, so
 * that one kind does not always hide the effects of another (swarm testing).
 */
function drawMixedFaults(random: SeededRandom, kinds: readonly FaultKind[]): Draw<RequestAnchor> {
  const some = kinds.filter((kind) => chance(random, COMMON_KINDS.includes(kind) ? 0.6 : 0.15));
  const chosen = some.length > 0 ? some : kinds;
  const intensity = pick(random, INTENSITIES);
  const clients = chance(random, 0.25) ? [CLIENTS] : [];
  let isFirstFault = true;
  return (anchor) => {
    const { index, isWrite } = anchor;
    const probability = Math.min(CHANCE_MAX, intensity * (isWrite ? 2 : 1) / (index + 2));
    const faults: Fault[] = [];
    // Until the first fault, a write very likely gets one, so that short programs are tested too.
    while (chosen.length > 0 && chance(random, isFirstFault && isWrite ? 0.9 : probability)) {
      isFirstFault = false;
      const kind = pick(random, chosen);
      const delayUs = pick(random, [0, integer(random, 1, 3_000), integer(random, 1, 5_000)]);
      faults.push(...faultsNearRequest(kind, delayUs, anchor, clients, random));
    }
    return faults.map((fault) => ({ anchorIndex: index, fault }));
  };
}

/** Draws a fault of one kind that begins `atUs` after a request, mostly at a node that it needs. */
function faultsNearRequest(
  kind: FaultKind,
  atUs: number,
  { asked, owners, members }: RequestAnchor,
  clients: readonly string[],
  random: SeededRandom,
): Fault[] {
  const nodes = members();
  const horizonMs = pick(random, HORIZONS_MS);
  const { destroys } = FAULTS[kind];
  if (destroys || nodes.length < 2 || !chance(random, AIMED_SHARE)) {
    // Only one node may lose copies, so that no range loses all its copies.
    const fragile = destroys ? nodes.slice(0, 1) : [];
    const dice = { ...plainDice(random, nodes, horizonMs), ends: [...nodes, ...clients], fragile };
    return drawFault(kind, dice, atUs / US_PER_MS);
  }
  // The first owner is a likely target, as it mostly coordinates if the asked node is no owner.
  const node = pick(random, [asked[0], asked[0], owners[0], pick(random, owners)]) as string;
  const span = { atUs, forUs: integer(random, 1, horizonMs / 2) * US_PER_MS };
  const cluster = { nodes: nodes.map((id) => ({ id })), spares: [] };
  return faultsAt(node, kind, span, cluster, random)
    .map((fault) => fault.kind === "kill" ? { ...fault, torn: 0 } : fault);
}

/**
 * Draws a new partition every few requests. Each side gets an owner of the request's key, so both
 * sides can read and write it. If possible, the two nodes that were asked last are on different
 * sides. The longer the program has run, the longer a partition may last.
 */
function drawPartitions(random: SeededRandom): Draw<RequestAnchor> {
  const steps = pick(random, [2, 6, 12]);
  const how = pick(random, ["refuse", "refuse", "refuse", "drop"] as const);
  let until = 0;
  return ({ index, asked: [last, earlier], owners, members }) => {
    if (index < until) return [];
    until = index + integer(random, 1, Math.max(steps, index / 4));
    const nodes = members();
    if (nodes.length < 2 || chance(random, 0.15)) return [];
    const hasBothAsked = (side: readonly string[]): boolean =>
      side.includes(last ?? "") && side.includes(earlier ?? "");
    let groups = twoSides(random, nodes, owners);
    for (let tries = 1; tries < PARTITION_TRIES_MAX && groups.some(hasBothAsked); tries++) {
      groups = twoSides(random, nodes, owners);
    }
    const forMs = Math.max(...HORIZONS_MS) / 2;
    return [{
      anchorIndex: index,
      endsAtRequest: until,
      fault: { kind: "partition", atMs: 0, forMs, groups, how },
    }];
  };
}

/** Deals the nodes to two sides in random order. Owners are dealt first, so each side gets one. */
function twoSides(
  random: SeededRandom,
  nodes: readonly string[],
  owners: readonly string[],
): string[][] {
  const order = shuffled(random, nodes);
  const ownersFirst = [
    ...order.filter((id) => owners.includes(id)),
    ...order.filter((id) => !owners.includes(id)),
  ];
  return [0, 1].map((side) => ownersFirst.filter((_, i) => i % 2 === side));
}

/** Calls a `Draw` at each anchor of a run, and schedules the faults that it returns. */
export class DrawnFaults {
  /** Maps each scheduled fault, whose `atMs` counts from the run's start, to its anchored form. */
  readonly scheduled = new Map<Fault, AnchoredFault>();
  isStopped = false;
  /** The scheduled faults that a later request will end, with their anchored forms. */
  private readonly ending = new Map<Fault, AnchoredFault>();
  private requests = 0;
  private asked: readonly string[] = [];
  /** The number of events that each process has had so far, by the name of the process. */
  private readonly eventCounts = new Map<string, number>();
  private hasBegun = false;

  constructor(
    private readonly live: LiveRun,
    private readonly processes: Processes,
    private readonly draw: Draw,
  ) {}

  onRequest({ atUs, act, key, node }: ScriptedOperation): void {
    if (this.isStopped) return;
    const { live } = this;
    const index = this.requests++;
    this.hasBegun = true;
    for (const [fault, anchored] of this.ending) {
      const shorter = index < (anchored.endsAtRequest ?? 0) ? null : live.endAt(atUs, fault);
      if (shorter === null) continue;
      this.ending.delete(fault);
      this.scheduled.delete(fault);
      this.scheduled.set(shorter, anchored);
    }
    this.asked = [node, ...this.asked.filter((id) => id !== node)];
    const isWrite = act !== "get" && act !== "list";
    const owners = live.world.ring.primariesOfKey(key);
    const members = () => membersOf(live);
    for (const anchored of this.draw({ index, isWrite, asked: this.asked, owners, members })) {
      const fault = live.schedule(timedFrom(atUs, anchored));
      this.scheduled.set(fault, anchored);
      if (anchored.endsAtRequest !== undefined) this.ending.set(fault, anchored);
    }
  }

  onProcessEvent(process: string, event: ProcessEvent, atUs: number): void {
    if (this.isStopped) return;
    const index = this.eventCounts.get(process) ?? 0;
    this.eventCounts.set(process, index + 1);
    this.hasBegun ||= typeof event !== "string";
    const members = () => membersOf(this.live);
    for (const anchored of this.draw({ process, index, event, members })) {
      const fault = timedFrom(atUs, anchored);
      this.processes.schedule(fault);
      this.scheduled.set(fault, anchored);
    }
  }

  /**
   * Stops drawing, and cancels the drawn faults that have not begun. Does nothing before the first
   * request or message, because a program may begin with `settle()`.
   */
  stop(): void {
    if (this.isStopped || !this.hasBegun) return;
    this.isStopped = true;
    const faults = [...this.scheduled.keys()];
    const ofNodes = faults.filter((fault) => processOf(fault) === undefined);
    for (const fault of [...this.live.cancel(ofNodes), ...this.processes.cancel(faults)]) {
      this.scheduled.delete(fault);
    }
  }
}

function timedFrom(atUs: number, { fault }: AnchoredFault): Fault {
  return { ...fault, atMs: (atUs + usOf(fault.atMs)) / US_PER_MS };
}
