/**
 * Turns a step of a plot into concrete operations and faults, once its nodes and its time are
 * known.
 */
import { positionOf } from "../../dynamo/ring/position.ts";
import { ZERO } from "../../dynamo/ring/span.ts";
import type { RequestOptions } from "../../dynamo/types/client_messages.ts";
import { pick } from "../../dynamo/types/random.ts";
import { isLinkFault, needsBackup } from "../../faults/fault_traits.ts";
import type { Fault } from "../../faults/faults.ts";
import { US_PER_MS } from "../../faults/link_rules.ts";
import type { SeededRandom } from "../../random/seeded.ts";
import { chance, drawFault, integer, plainDice } from "../scenario/swarm_faults.ts";
import type { Act, ScriptedOperation } from "../workload/workload_plan.ts";
import type { Disruption } from "./plot.ts";

/** A period that begins at `atUs` and lasts for `forUs`, in virtual µs. */
export interface Span {
  readonly atUs: number;
  readonly forUs: number;
}

/** Describes how the clients of an aimed run behave. */
export interface ClientBehaviour {
  readonly clients: number;
  /**
   * The behaviour for each key. Keys differ, so that one run has both strict and sloppy keys, with
   * and without deletes.
   */
  readonly keys: ReadonlyMap<string, KeyBehaviour>;
}

export interface KeyBehaviour {
  readonly options: RequestOptions;
  readonly writes: readonly Act[];
  /**
   * The share of the read steps and of the write steps that use the key. The run's first key is
   * used by all of them. Every request repairs its key, so damage lasts only on a cold key.
   */
  readonly heat: Readonly<Record<"reads" | "writes", number>>;
  /** True if only the run's first write step writes the key. Later steps may still read it. */
  readonly isArchived?: boolean;
}

/**
 * The patterns of start times for the reads of one key, in µs. Reads start together, because the
 * first to end repairs what the others could have missed. One may follow later.
 */
const READS_US = [[0, 1], [0, 1, 2], [0, 1, 40_000]];
/**
 * The patterns of start times for the writes of one key, in µs: a single write, concurrent writes,
 * or one after the other.
 */
const WRITES_US = [[0], [0], [0], [0, 500], [0, 15_000], [0, 500, 15_000], [0, 15_000, 30_000]];
/**
 * The start times of a long series of writes, in µs. Its later writes meet the background work that
 * its first ones cause.
 */
const STREAM_US = Array.from({ length: 12 }, (_, i) => i * 45_000);

/**
 * Draws the requests of one read or write step. Each key gets its own requests and times, so that
 * one run tries many histories.
 */
export function requestsAt(
  nodes: readonly string[],
  does: "reads" | "writes",
  { atUs, forUs }: Span,
  { clients, keys }: ClientBehaviour,
  random: SeededRandom,
): ScriptedOperation[] {
  const isRead = does === "reads";
  const chosen = [...keys].filter(([, { heat }], i) => i === 0 || chance(random, heat[does]));
  return chosen.flatMap(([key, { options, writes }], i) => {
    const acts = chance(random, 0.4) ? [pick(random, writes)] : writes;
    const firstUs = atUs + integer(random, 0, forUs);
    const isStream = !isRead && i < 2 && chance(random, 0.3);
    return (isStream ? STREAM_US : pick(random, isRead ? READS_US : WRITES_US)).map((laterUs) => ({
      atUs: firstUs + laterUs,
      client: integer(random, 0, clients - 1),
      act: isRead ? "get" : pick(random, acts),
      key,
      node: pick(random, nodes),
      options,
    }));
  }).toSorted((a, b) => a.atUs - b.atUs);
}

/**
 * Draws requests for pages of a listing. Each uses the options of some key, and starts at the
 * beginning of the ring or exactly at that key.
 */
export function listsAt(
  nodes: readonly string[],
  { atUs, forUs }: Span,
  { keys }: ClientBehaviour,
  random: SeededRandom,
): ScriptedOperation[] {
  // The first listing starts at once, before the step's gets can repair anything. A listing itself
  // repairs nothing.
  return [0, integer(random, 0, forUs), integer(random, 0, forUs)].map((laterUs) => {
    const [key, { options }] = pick(random, [...keys]);
    return {
      atUs: atUs + laterUs,
      client: 0,
      act: "list",
      key: pick(random, ["", "", "k", "k1"]),
      page: { start: pick(random, [ZERO, positionOf(key)]), limit: pick(random, [1, 3, 100, 100]) },
      node: pick(random, nodes),
      options,
    };
  });
}

/**
 * How long a node that is removed while running gets no gossip, and so cannot hear of its removal.
 */
const DEAF_MS = 3_000;

/**
 * Returns the faults that carry out a disruption at this node. A fault with a probability is
 * usually drawn at full strength.
 */
export function faultsAt(
  node: string,
  disruption: Disruption,
  { atUs, forUs }: Span,
  scenario: Record<"nodes" | "spares", readonly { readonly id: string }[]>,
  random: SeededRandom,
): Fault[] {
  const atMs = atUs / US_PER_MS;
  const forMs = forUs / US_PER_MS;
  const copiesLost = { kind: "loss", atMs, forMs, legs: ["W"] } as const;
  if (disruption === "lag") return [{ ...copiesLost, to: [node], probability: 1 }];
  if (disruption === "thin") return [{ ...copiesLost, probability: 0.4 }];
  const rare = { atMs, forMs, probability: pick(random, [0.03, 0.1, 0.2]) };
  if (disruption === "flaky-link") return [{ kind: "loss", ...rare, to: [node] }];
  if (disruption === "flaky-disk") {
    return [{ kind: "disk-failing", ...rare, node, operations: "both" }];
  }
  if (disruption === "failing-stores" || disruption === "failing-loads") {
    const operations = disruption === "failing-stores" ? "stores" : "loads";
    return [{ kind: "disk-failing", atMs, forMs, node, operations, probability: 1 }];
  }
  if (disruption === "crash-loop") {
    const restart = (): Fault => ({
      kind: "restart",
      atMs: atMs + integer(random, 0, Math.floor(forMs)),
      node,
    });
    return Array.from({ length: forMs / pick(random, [400, 1_500]) }, restart);
  }
  if (disruption === "join") return [{ kind: disruption, atMs, node }];
  if (needsBackup(disruption)) {
    const back = { atMs: (atUs + forUs) / US_PER_MS, node, agoMs: forMs };
    if (disruption === "revert") return [{ kind: disruption, ...back }];
    return [{ kind: disruption, ...back, downMs: pick(random, [0, 20, 300]) }];
  }
  const spares = scenario.spares.map(({ id }) => id).filter((id) => id !== node);
  const others = [...scenario.nodes.map(({ id }) => id).filter((id) => id !== node), ...spares];
  if (disruption === "ousted") {
    const deaf = { kind: "loss", atMs, forMs: DEAF_MS, legs: ["other"], probability: 1 } as const;
    return [
      // The partition is needed because only a node that is believed down can be removed.
      { kind: "partition", atMs, forMs, groups: [[node], others], how: "refuse" },
      { ...deaf, to: [node] },
      { ...deaf, from: [node] },
      { kind: "remove", atMs, node, alive: true },
    ];
  }
  const dice = {
    ...plainDice(random, [node], 2 * forMs),
    ends: [node, ...others],
    fragile: [node],
    spares,
    mayChange: true,
    removesAlive: chance(random, 0.25),
    switchesOff: chance(random, 0.4),
    cachesDamage: chance(random, 0.3),
  };
  const links = pick(random, [{ from: [node], to: others }, { from: others, to: [node] }]);
  return drawFault(disruption, dice, atMs).map((fault) => ({
    ...fault,
    ..."forMs" in fault && { forMs },
    ...!("forMs" in fault) && "downMs" in fault && { downMs: forMs },
    ..."groups" in fault && { groups: [[node], others] },
    ...!("groups" in fault) && isLinkFault(fault) && links,
    ..."probability" in fault && chance(random, 0.6) && { probability: 1 },
    ..."records" in fault && { records: fault.records * 5 },
    ...fault.kind === "remove" && chance(random, 0.4) && { force: true },
    ...fault.kind === "return" && chance(random, 0.5) && { rebuilt: true },
  } as Fault));
}
