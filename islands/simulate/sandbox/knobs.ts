/** The sandbox's knobs, and the scenario that they stand for. */
import { parseLegs } from "../../../lib/random/latency.ts";
import { CLIENTS, type Fault, isLinkFault } from "../../../lib/simulation/faults/faults.ts";
import type { Scenario, ScenarioInput } from "../../../lib/simulation/scenario/scenario.ts";
import { plural } from "../../../lib/text/format.ts";

export interface Knobs {
  readonly nodes: number;
  readonly n: number;
  readonly r: number;
  readonly w: number;
  readonly sloppy: boolean;
  /** The mean time of a message between nodes. */
  readonly latencyMs: number;
}

export const FIRST_KNOBS: Knobs = { nodes: 5, n: 3, r: 2, w: 2, sloppy: true, latencyMs: 10 };
export const DURATION_MS = 8_000;
export const MACHINES_MAX = 12;
const NAME = "sandbox";

/** The knobs after a turn. The others give way, so that R and W are at most N, and N at most the nodes. */
export function turned(knobs: Knobs, turn: Partial<Knobs>): Knobs {
  const n = Math.min(
    turn.n ?? Math.max(knobs.n, turn.r ?? 0, turn.w ?? 0),
    turn.nodes ?? Infinity,
  );
  const { nodes, r, w, ...others } = { ...knobs, ...turn };
  return { ...others, nodes: Math.max(nodes, n), n, r: Math.min(r, n), w: Math.min(w, n) };
}

export function describeKnobs({ nodes, n, r, w, sloppy, latencyMs }: Knobs): string {
  const quorum = sloppy ? "sloppy" : "strict";
  return `${plural(nodes, "node")}, N ${n}, R ${r}, W ${w}, ${quorum}, ${latencyMs} ms`;
}

/** The founders, and then the nodes that join, as far as there is room. */
export function idsOf({ nodes }: Knobs, faults: readonly Fault[]): string[] {
  const joining = faults.flatMap((fault) => fault.kind === "join" ? [fault.node] : []);
  const founders = Array.from({ length: nodes }, (_, i) => `n${i + 1}`);
  return [...new Set([...founders, ...joining])].slice(0, Math.max(nodes, MACHINES_MAX));
}

/** The faults that a cluster of these nodes can have. Nodes that a split does not name join its first side. */
function fitted(faults: readonly Fault[], ids: readonly string[]): Fault[] {
  return faults.flatMap((fault): Fault[] => {
    if (fault.kind !== "partition") {
      const links = isLinkFault(fault) ? [...fault.from ?? [], ...fault.to ?? []] : [];
      const named = "node" in fault ? [fault.node] : links;
      return named.every((id) => id === CLIENTS || ids.includes(id)) ? [fault] : [];
    }
    const others = fault.groups.slice(1).map((group) => group.filter((id) => ids.includes(id)));
    const groups = [ids.filter((id) => !others.flat().includes(id)), ...others]
      .filter((group) => group.length > 0);
    return groups.length > 1 ? [{ ...fault, groups }] : [];
  });
}

/**
 * Clients start 75 gets and updates a second whatever the answers, and always the same ones. They have
 * few keys, so that requests meet. With this seed they do so early.
 */
export function sandboxScenario(knobs: Knobs, faults: readonly Fault[]): ScenarioInput {
  const { nodes, n, r, w, sloppy, latencyMs } = knobs;
  const ids = idsOf(knobs, faults);
  return {
    name: NAME,
    seed: 2,
    nodes,
    spares: ids.slice(nodes).map((id) => ({ id })),
    config: {
      n,
      r,
      w,
      sloppy,
      hintedHandoff: true,
      timeoutMs: 400,
      gossipIntervalMs: 100,
      handoffIntervalMs: 200,
      antiEntropyIntervalMs: 1_000,
    },
    network: { latency: `all=exp(${(1 / latencyMs).toPrecision(3)})`, clients: "2" },
    disk: { store: "exp(0.1)" },
    workload: {
      clients: 6,
      operations: 10_000,
      keys: 4,
      think: "exp(0.0125)",
      openLoop: true,
      acts: { get: 80, update: 20 },
      routing: "balancer",
    },
    durationMs: DURATION_MS,
    endWhenIdle: false,
    faults: fitted(faults, ids),
  };
}

/** Null if the scenario is not one of the sandbox. */
export function knobsOf({ name, nodes, config, network }: Scenario): Knobs | null {
  if (name !== NAME) return null;
  const { n, r, w, sloppy } = config;
  const latencyMs = Math.max(1, Math.round(parseLegs(network.latency).W.mean()));
  return { nodes: nodes.length, n, r, w, sloppy, latencyMs };
}
