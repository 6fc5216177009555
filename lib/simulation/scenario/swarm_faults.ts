/** Draws a random fault of a given kind, at a random time of a run. */
import { below, pick, shuffled } from "../../dynamo/types/random.ts";
import { FAULTS } from "../../faults/fault_table.ts";
import { CUT_MODES, type Fault, type FaultKind, type Links } from "../../faults/faults.ts";
import { MESSAGE_LEGS } from "../../random/latency.ts";
import type { SeededRandom } from "../../random/seeded.ts";

/**
 * Everything needed to draw a fault: the random generator, and the nodes and times to choose from.
 */
export interface FaultDice {
  readonly random: SeededRandom;
  readonly nodes: readonly string[];
  /** The endpoints of links that may be cut: the nodes, and sometimes the clients. */
  readonly ends: readonly string[];
  /** The nodes whose copies a fault may destroy. */
  readonly fragile: readonly string[];
  /** The spare nodes, which a fault may make join. */
  readonly spares: readonly string[];
  /**
   * True if faults may make a node leave, be removed or return, or may roll back or unmount its
   * disk. All of these need gossip. Joins and replacements depend on `spares` instead.
   */
  readonly mayChange: boolean;
  /** True if removed nodes keep running, cut off from the others. */
  readonly removesAlive: boolean;
  /** True if damaged records can still be read from their node's cache. */
  readonly cachesDamage: boolean;
  /** True if a machine is switched off once its node has left. */
  readonly switchesOff: boolean;
  readonly horizonMs: number;
}

/**
 * Returns options for drawing faults that destroy no copy and change no membership. A caller can
 * override fields to allow those.
 */
export function plainDice(
  random: SeededRandom,
  nodes: readonly string[],
  horizonMs: number,
): FaultDice {
  const never = { mayChange: false, removesAlive: false, switchesOff: false, cachesDamage: false };
  return { random, nodes, ends: nodes, fragile: [], spares: [], ...never, horizonMs };
}

/**
 * Draws changes of members and disks, and a few faults of other kinds. Ranges move during only a
 * small part of a run, which faults at random times mostly miss. So most of these faults begin
 * shortly after an earlier one.
 */
export function drawChurn(kinds: readonly FaultKind[], dice: FaultDice): Fault[] {
  const { random } = dice;
  const shareOf = (kind: FaultKind): number => FAULTS[kind].drawn.scattered === "churn" ? 0.7 : 0.2;
  const chosen = kinds.filter((kind) => random.float() < shareOf(kind))
    .flatMap((kind) => Array<FaultKind>(integer(random, 1, 3)).fill(kind));
  const faults: Fault[] = [];
  for (const kind of shuffled(random, chosen)) {
    const atMs = faults.length === 0 || random.float() < 0.15
      ? integer(random, 0, dice.horizonMs / 2)
      : pick(random, faults).atMs + integer(random, 0, pick(random, [10, 80, 300]));
    const horizonMs = pick(random, [40, 400, dice.horizonMs]);
    faults.push(...drawFault(kind, { ...dice, horizonMs }, atMs));
  }
  return faults;
}

/**
 * Draws one fault of this kind, with any other faults that it needs. Returns nothing if the kind is
 * impossible here, for example a wipe without a fragile node.
 */
export function drawFault(
  kind: FaultKind,
  dice: FaultDice,
  atMs = integer(dice.random, 0, dice.horizonMs),
): Fault[] {
  const { random, nodes, fragile, spares } = dice;
  const lasts = { atMs, forMs: integer(random, 1, dice.horizonMs / 2) };
  const down = { downMs: integer(random, 0, dice.horizonMs / 2) };
  const node = pick(random, nodes);
  const how = pick(random, CUT_MODES);
  switch (kind) {
    case "loss":
      return [{ kind, ...lasts, ...drawLinks(dice), probability: probability(random, 0.5) }];
    case "duplicate": {
      const withinMs = integer(random, 0, dice.horizonMs);
      return [{
        kind,
        ...lasts,
        ...drawLinks(dice),
        probability: probability(random, 0.7),
        withinMs,
      }];
    }
    case "reorder": {
      const byMs = integer(random, 1, 100);
      return [{ kind, ...lasts, ...drawLinks(dice), probability: probability(random, 0.7), byMs }];
    }
    case "delay": {
      const latency = pick(random, ["20", "exp(0.02)", "uniform(0,200)", "pareto(2,1.2)"]);
      return [{ kind, ...lasts, ...drawLinks(dice), latency }];
    }
    case "priorities": {
      const stepMs = pick(random, [0.5, 2, 10]);
      return [{ kind, ...lasts, ...drawLinks(dice), stepMs, changes: integer(random, 0, 4) }];
    }
    case "bandwidth": {
      const bytesPerSecond = pick(random, [2_000, 20_000, 200_000]);
      return [{ kind, ...lasts, ...drawLinks(dice), bytesPerSecond }];
    }
    case "clog":
      return [{ kind, ...lasts, ...drawLinks(dice) }];
    case "partition":
      return drawGroups(dice).map((groups) => ({ kind, ...lasts, groups, how }));
    case "partition-oneway":
      return drawGroups(dice).map(([from, to]) => ({ kind, ...lasts, from, to, how }));
    case "flapping": {
      const periodMs = integer(random, 2, 200);
      const downMs = integer(random, 1, periodMs);
      return [{ kind, ...lasts, ...drawLinks(dice), periodMs, downMs, how }];
    }
    case "crash":
      return integer(random, 1, OUTAGE_EVERY) > 1 ? [{ kind, atMs, node, ...down }] : nodes.map(
        (each) => ({ kind, atMs, node: each, downMs: integer(random, 0, dice.horizonMs / 2) }),
      );
    case "kill":
      return [{
        kind,
        atMs,
        node,
        ...down,
        torn: fragile.includes(node) ? probability(random, 1) : 0,
      }];
    case "hold": {
      const what = pick(random, ["replica.put", "replica.get", "load", "store"] as const);
      return [{ kind, ...lasts, node, what, ...chance(random, 0.5) && { answer: true } }];
    }
    case "restart":
    case "repair":
      return [{ kind, atMs, node }];
    case "pause":
    case "disk-full":
    case "key-limit":
      return [{ kind, ...lasts, node }];
    case "unmount":
      if (fragile.length === 0 || !dice.mayChange) return [];
      return [{ kind, ...lasts, node: pick(random, fragile) }];
    case "accept-loss":
      return [{ kind, atMs }];
    case "slow-node":
      return [{ kind, ...lasts, node, stepMs: pick(random, [0.1, 1, 10]) }];
    case "wipe":
      return fragile.length === 0 ? [] : [{ kind, atMs, node: pick(random, fragile), ...down }];
    case "restore":
    case "revert": {
      if (fragile.length === 0 || !dice.mayChange) return [];
      const agoMs = integer(random, 0, atMs);
      const back = { atMs, node: pick(random, fragile), agoMs };
      return [kind === "restore" ? { kind, ...back, ...down } : { kind, ...back }];
    }
    case "disk-slow":
      return [{ kind, ...lasts, node, factor: pick(random, [10, 1_000, 20_000]) }];
    case "disk-failing": {
      const operations = pick(random, ["loads", "stores", "both"] as const);
      return [{ kind, ...lasts, node, probability: probability(random, 0.9), operations }];
    }
    case "disk-corrupt": {
      if (fragile.length === 0) return [];
      const cached = dice.cachesDamage ? { cached: true } as const : {};
      return [{
        kind,
        atMs,
        node: pick(random, fragile),
        records: integer(random, 1, 4),
        ...cached,
      }];
    }
    case "clock-skew":
      return [{ kind, ...lasts, node, byMs: drawOffset(random) }];
    case "clock-jump":
      return [{ kind, atMs, node, byMs: drawOffset(random) }];
    case "join":
      return spares.length === 0 ? [] : [{ kind, atMs, node: pick(random, spares) }];
    case "leave":
      if (!dice.mayChange) return [];
      return [{ kind, atMs, node, ...(dice.switchesOff ? { ends: true } : {}) }];
    case "remove": {
      if (fragile.length === 0 || !dice.mayChange) return [];
      const removed = pick(random, fragile);
      if (!dice.removesAlive) return [{ kind, atMs, node: removed }];
      const groups = [[removed], nodes.filter((each) => each !== removed)];
      return [
        // The partition refuses calls, which soon makes the other nodes believe that the removed
        // node is down.
        { kind: "partition", ...lasts, groups, how: "refuse" },
        { kind, atMs, node: removed, alive: true },
      ];
    }
    case "return":
      return fragile.length === 0 || !dice.mayChange
        ? []
        : [{ kind, atMs, node: pick(random, fragile) }];
    case "replace": {
      if (fragile.length === 0 || spares.length === 0) return [];
      const dead = pick(random, fragile);
      const by = pick(random, spares);
      return dead === by ? [] : [{ kind, atMs, node: dead, by }];
    }
  }
}

/** One crash in this many stops all nodes at once. The nodes start again in a random order. */
const OUTAGE_EVERY = 8;

export function drawDisk(random: SeededRandom): Record<"load" | "store", string> {
  return {
    load: pick(random, ["0", "0.05", "exp(5)", "uniform(0,2)"]),
    store: pick(random, ["0.01", "0.2", "exp(1)", "uniform(0,5)"]),
  };
}

export function chance(random: SeededRandom, probability: number): boolean {
  return random.float() < probability;
}

/** Draws a random integer from `min` to `max`, inclusive. */
export function integer(random: SeededRandom, min: number, max: number): number {
  return Math.ceil(min) + below(random, Math.max(1, Math.floor(max - min + 1)));
}

/** Draws a probability from 0.01 to `max`, in whole hundredths. */
function probability(random: SeededRandom, max: number): number {
  return integer(random, 1, max * 100) / 100;
}

function drawOffset(random: SeededRandom): number {
  const size = pick(random, [1, 50, 1_000, 30_000]);
  return integer(random, 0, 1) === 0 ? size : -size;
}

/**
 * Draws the links and messages that a fault affects: all links or those from or to some endpoints,
 * and all messages or those of some legs.
 */
function drawLinks(dice: FaultDice): Links {
  const { random } = dice;
  const some = () => shuffled(random, dice.ends).slice(0, integer(random, 1, dice.ends.length));
  const from = integer(random, 0, 2) === 0 ? { from: some() } : {};
  const to = integer(random, 0, 2) === 0 ? { to: some() } : {};
  const legs = integer(random, 0, 3) === 0
    ? { legs: shuffled(random, MESSAGE_LEGS).slice(0, integer(random, 1, 3)) }
    : {};
  return { ...from, ...to, ...legs };
}

/** Divides all endpoints into two random groups. Returns nothing if there is only one endpoint. */
function drawGroups({ random, ends }: FaultDice): [string[], string[]][] {
  if (ends.length < 2) return [];
  const mixed = shuffled(random, ends);
  const cut = integer(random, 1, ends.length - 1);
  return [[mixed.slice(0, cut), mixed.slice(cut)]];
}
