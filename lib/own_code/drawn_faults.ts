/**
 * The faults that `fuzz` draws. Nobody knows how long a program runs, or when it matters. So each fault
 * hangs on a request: it begins with that request or just after it, and stays with it when others go.
 */
import { pick, shuffled } from "../dynamo/types/random.ts";
import { CLIENTS, type Fault, FAULT_KINDS, type FaultKind, FAULTS } from "../faults/faults.ts";
import { US_PER_MS, usOf } from "../faults/link_rules.ts";
import { SeededRandom } from "../random/seeded.ts";
import { faultsAt } from "../simulation/aim/acts.ts";
import { chance, drawFault, integer, plainDice } from "../simulation/scenario/swarm_faults.ts";
import type { ScriptedOperation } from "../simulation/workload/workload_plan.ts";
import { membersOf } from "./settling.ts";
import type { LiveRun } from "./live_run.ts";
import { drawingFor, type ProcessDraw } from "./processes/drawn_process_faults.ts";
import { processOf } from "./processes/process_faults.ts";
import type { Occasion, Processes } from "./processes/processes.ts";

/** `atMs` of the fault counts from the request with this index, or from that occasion of its process. */
export interface Hung {
  readonly request: number;
  readonly fault: Fault;
  /** It ends with this request, if it lasts that long. */
  readonly until?: number;
}

/** A request that is about to be sent, and what the program has used until then. */
interface Scene {
  readonly request: number;
  readonly isWrite: boolean;
  /** The nodes that were asked, this request's first. */
  readonly asked: readonly string[];
  /** Those of the request's key. */
  readonly owners: readonly string[];
  readonly members: () => readonly string[];
}

/** An occasion for a fault of a process. Each process counts its own. */
interface ProcessScene extends Pick<Scene, "request" | "members"> {
  readonly process: string;
  readonly occasion: Occasion;
}

/** The faults that hang on a request or an occasion. */
export type Draw<At = Scene | ProcessScene> = (scene: At) => Hung[];

/** The faults that destroy no copy and that `heal()` can end. The program decides on the members. */
export const HARMLESS_KINDS: readonly FaultKind[] = FAULT_KINDS.filter((kind) =>
  !FAULTS[kind].destroys && FAULTS[kind].group !== "membership" &&
  !["priorities", "hold", "repair"].includes(kind)
);
export const DRAWABLE_KINDS: readonly FaultKind[] = [...HARMLESS_KINDS, "wipe"];

/** What breaks most programs comes more often than the rest. */
const COMMON_KINDS: readonly FaultKind[] = ["partition", "crash", "pause"];
/** Twice the longest duration: within a request, past a node's patience, past its timeout, past gossip. */
const HORIZONS_MS = [20, 800, 10_000, 60_000];
/** The chance of a fault falls with the number of its request, so long programs get few more. */
const INTENSITIES = [0.5, 1.5, 4];
const CHANCE_MAX = 0.6;
/** The share of seeds that split the network again and again. Most of them have no other fault. */
const SPLITTING = 0.4;
/** Of the other faults, the share at a node that the request needs. */
const AIMED = 0.7;
/**
 * What a seed that does not split does to the nodes once there are processes. Some spare them, so that the
 * processes get far. Some split after all, which makes up for the splits that a stopped process misses.
 */
const BESIDE_PROCESSES = ["keep", "keep", "keep", "spare", "split"] as const;
/**
 * A wrong merge needs several writes in a row while the replicas differ. Each stop of a process breaks that
 * row: a crash ends a write, and the nodes repair while it lasts. So a seed that splits has few stops.
 */
const STOPS_WHILE_SPLITTING = 1;

export function drawing(seed: number, kinds: readonly FaultKind[]): Draw {
  const random = SeededRandom.from(seed).child("drawn faults");
  const splits = kinds.includes("partition") && chance(random, SPLITTING);
  const draws = [
    ...splits ? [splitting(random)] : [],
    ...!splits || chance(random, 0.25) ? [harming(random, kinds)] : [],
  ];
  const byProcess = new Map<string, ProcessDraw>();
  const own = SeededRandom.from(seed).child("beside processes");
  const isKept = splits || !COMMON_KINDS.some((kind) => kinds.includes(kind));
  const plan = isKept ? "keep" : pick(own, BESIDE_PROCESSES);
  const splitsInstead = plan === "split" && kinds.includes("partition");
  const besideProcesses = plan === "spare" ? [] : splitsInstead ? [splitting(own)] : draws;
  let stopsLeft = splits || splitsInstead ? STOPS_WHILE_SPLITTING : Infinity;
  return (scene) => {
    if (!("process" in scene)) {
      return (byProcess.size > 0 ? besideProcesses : draws).flatMap((draw) => draw(scene));
    }
    const { process, request, occasion, members } = scene;
    const draw = byProcess.get(process) ?? drawingFor(process, seed, kinds);
    byProcess.set(process, draw);
    const fault = draw(occasion, members);
    if (fault === null) return [];
    return fault.kind === "clock-skew" || stopsLeft-- > 0 ? [{ request, fault }] : [];
  };
}

/** Draws just these faults again. */
export function redrawing(faults: readonly Hung[]): Draw {
  return (scene) => {
    const process = "process" in scene ? scene.process : undefined;
    return faults.filter(({ request, fault }) =>
      request === scene.request && processOf(fault) === process
    );
  };
}

/** Each seed has only some kinds, so that they do not hide each other (swarm testing). */
function harming(random: SeededRandom, kinds: readonly FaultKind[]): Draw<Scene> {
  const some = kinds.filter((kind) => chance(random, COMMON_KINDS.includes(kind) ? 0.6 : 0.15));
  const chosen = some.length > 0 ? some : kinds;
  const intensity = pick(random, INTENSITIES);
  const clients = chance(random, 0.25) ? [CLIENTS] : [];
  let isSpared = true;
  return (scene) => {
    const { request, isWrite } = scene;
    const probability = Math.min(CHANCE_MAX, intensity * (isWrite ? 2 : 1) / (request + 2));
    const faults: Fault[] = [];
    // A short program gets a fault too.
    while (chosen.length > 0 && chance(random, isSpared && isWrite ? 0.9 : probability)) {
      isSpared = false;
      const kind = pick(random, chosen);
      const delayUs = pick(random, [0, integer(random, 1, 3_000), integer(random, 1, 5_000)]);
      faults.push(...drawnAt(kind, delayUs, scene, clients, random));
    }
    return faults.map((fault) => ({ request, fault }));
  };
}

function drawnAt(
  kind: FaultKind,
  atUs: number,
  { asked, owners, members }: Scene,
  clients: readonly string[],
  random: SeededRandom,
): Fault[] {
  const [nodes, horizonMs] = [members(), pick(random, HORIZONS_MS)];
  if (kind === "wipe" || nodes.length < 2 || !chance(random, AIMED)) {
    // With one fragile node, no range loses all its copies.
    const fragile = kind === "wipe" ? nodes.slice(0, 1) : [];
    const dice = { ...plainDice(random, nodes, horizonMs), ends: [...nodes, ...clients], fragile };
    return drawFault(kind, dice, atUs / US_PER_MS);
  }
  // The first owner mostly coordinates what the asked node does not own.
  const node = pick(random, [asked[0], asked[0], owners[0], pick(random, owners)]) as string;
  const span = { atUs, forUs: integer(random, 1, horizonMs / 2) * US_PER_MS };
  const cluster = { nodes: nodes.map((id) => ({ id })), spares: [] };
  return faultsAt(node, kind, span, cluster, random)
    .map((fault) => fault.kind === "kill" ? { ...fault, torn: 0 } : fault);
}

/**
 * Splits the network anew every few requests. Each side has an owner of the key, so both can read and
 * write it, and the last two nodes that were asked are apart. Splits grow with the program's length.
 */
function splitting(random: SeededRandom): Draw<Scene> {
  const steps = pick(random, [2, 6, 12]);
  const how = pick(random, ["refuse", "refuse", "refuse", "drop"] as const);
  let until = 0;
  return ({ request, asked: [last, earlier], owners, members }) => {
    if (request < until) return [];
    until = request + integer(random, 1, Math.max(steps, request / 4));
    const nodes = members();
    if (nodes.length < 2 || chance(random, 0.15)) return [];
    let groups: string[][];
    let tries = 8;
    do {
      const order = shuffled(random, nodes).sort((a, b) =>
        +owners.includes(b) - +owners.includes(a)
      );
      groups = [0, 1].map((side) => order.filter((_, i) => i % 2 === side));
    } while (
      --tries > 0 && groups.some((ids) => ids.includes(last ?? "") && ids.includes(earlier ?? ""))
    );
    const forMs = Math.max(...HORIZONS_MS) / 2;
    return [{ request, until, fault: { kind: "partition", atMs: 0, forMs, groups, how } }];
  };
}

/** Brings drawn faults into a run. */
export class DrawnFaults {
  /** Each drawn fault with its time in the run. */
  readonly timed = new Map<Fault, Hung>();
  isStopped = false;
  /** Those that wait for the request that ends them. */
  private readonly ending = new Map<Fault, Hung>();
  private requests = 0;
  private asked: readonly string[] = [];
  /** By process. */
  private readonly occasions = new Map<string, number>();
  private hasBegun = false;

  constructor(
    private readonly live: LiveRun,
    private readonly processes: Processes,
    private readonly draw: Draw,
  ) {}

  onRequest({ atUs, act, key, node }: ScriptedOperation): void {
    if (this.isStopped) return;
    const { live } = this;
    const request = this.requests++;
    this.hasBegun = true;
    for (const [fault, hung] of this.ending) {
      const shorter = request < (hung.until ?? 0) ? null : live.endAt(atUs, fault);
      if (shorter === null) continue;
      this.ending.delete(fault);
      this.timed.delete(fault);
      this.timed.set(shorter, hung);
    }
    this.asked = [node, ...this.asked.filter((id) => id !== node)];
    const isWrite = act !== "get" && act !== "list";
    const owners = live.world.ring.primariesOfKey(key);
    const members = () => membersOf(live);
    for (const hung of this.draw({ request, isWrite, asked: this.asked, owners, members })) {
      const fault = live.schedule(timedFrom(atUs, hung));
      this.timed.set(fault, hung);
      if (hung.until !== undefined) this.ending.set(fault, hung);
    }
  }

  onOccasion(process: string, occasion: Occasion, atUs: number): void {
    if (this.isStopped) return;
    const request = this.occasions.get(process) ?? 0;
    this.occasions.set(process, request + 1);
    this.hasBegun ||= typeof occasion !== "string";
    const members = () => membersOf(this.live);
    for (const hung of this.draw({ process, request, occasion, members })) {
      const fault = timedFrom(atUs, hung);
      this.processes.schedule(fault);
      this.timed.set(fault, hung);
    }
  }

  /** Does nothing before the first request: a program may begin with `settle()`. */
  stop(): void {
    if (this.isStopped || !this.hasBegun) return;
    this.isStopped = true;
    const faults = [...this.timed.keys()];
    const ofNodes = faults.filter((fault) => processOf(fault) === undefined);
    for (const fault of [...this.live.cancel(ofNodes), ...this.processes.cancel(faults)]) {
      this.timed.delete(fault);
    }
  }
}

function timedFrom(atUs: number, { fault }: Hung): Fault {
  return { ...fault, atMs: (atUs + usOf(fault.atMs)) / US_PER_MS };
}
