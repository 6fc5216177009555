/**
 * The faults that `fuzz` draws. Nobody knows how long a program runs, or when it matters. So each fault
 * hangs on a request: it begins with that request or just after it, and stays with it when others go.
 */
import { pick } from "../dynamo/types/random.ts";
import { SeededRandom } from "../random/seeded.ts";
import {
  CLIENTS,
  type Fault,
  FAULT_KINDS,
  type FaultKind,
  FAULTS,
} from "../simulation/faults/faults.ts";
import { US_PER_MS, usOf } from "../simulation/faults/link_rules.ts";
import { drawFault, integer, plainDice } from "../simulation/scenario/swarm_faults.ts";
import type { LiveRun } from "./live_run.ts";

/** `atMs` of the fault counts from the request with this index. */
export interface Hung {
  readonly request: number;
  readonly fault: Fault;
}

/** The faults that hang on a request, for a cluster with these members. */
export type Draw = (request: number, members: () => readonly string[]) => Hung[];

/** The faults that destroy no copy and that `heal()` can end. The program decides on the members. */
export const HARMLESS_KINDS: readonly FaultKind[] = FAULT_KINDS.filter((kind) =>
  !FAULTS[kind].destroys && FAULTS[kind].group !== "membership" && kind !== "priorities"
);
export const DRAWABLE_KINDS: readonly FaultKind[] = [...HARMLESS_KINDS, "wipe"];

/** What breaks most programs comes more often than the rest. */
const COMMON_KINDS: readonly FaultKind[] = ["partition", "crash", "pause"];
/** Twice the longest duration: within a request, past a node's patience, past its timeout, past gossip. */
const HORIZONS_MS = [20, 800, 10_000, 60_000];
/** The chance of a fault falls with the number of its request, so long programs get few more. */
const INTENSITIES = [0.5, 1.5, 4];
const CHANCE_MAX = 0.6;

/** Each seed has only some kinds, so that they do not hide each other (swarm testing). */
export function drawing(seed: number, kinds: readonly FaultKind[]): Draw {
  const random = SeededRandom.from(seed).child("drawn faults");
  const some = kinds.filter((kind) => random.float() < (COMMON_KINDS.includes(kind) ? 0.6 : 0.15));
  const chosen = some.length > 0 ? some : kinds;
  const intensity = pick(random, INTENSITIES);
  const clients = random.float() < 0.25 ? [CLIENTS] : [];
  return (request, members) => {
    const hung: Hung[] = [];
    while (chosen.length > 0 && random.float() < Math.min(CHANCE_MAX, intensity / (request + 2))) {
      const [kind, nodes] = [pick(random, chosen), members()];
      const dice = {
        ...plainDice(random, nodes, pick(random, HORIZONS_MS)),
        ends: [...nodes, ...clients],
        // With one such node, no range loses all its copies.
        fragile: kind === "wipe" ? nodes.slice(0, 1) : [],
      };
      const delayMs = pick(random, [0, integer(random, 1, 5_000) / US_PER_MS]);
      hung.push(...drawFault(kind, dice, delayMs).map((fault) => ({ request, fault })));
    }
    return hung;
  };
}

/** Brings drawn faults into a run. */
export class DrawnFaults {
  /** Each drawn fault with its time in the run. */
  readonly timed = new Map<Fault, Hung>();
  private state: "before" | "drawing" | "stopped" = "before";

  constructor(private readonly live: LiveRun, draw: Draw, members: () => readonly string[]) {
    live.beforeRequest = (index, atUs) => {
      if (this.state === "stopped") return;
      this.state = "drawing";
      for (const hung of draw(index, members)) {
        const atMs = (atUs + usOf(hung.fault.atMs)) / US_PER_MS;
        this.timed.set(live.schedule({ ...hung.fault, atMs }), hung);
      }
    };
  }

  /** Does nothing before the first request: a program may begin with `settle()`. */
  stop(): void {
    if (this.state !== "drawing") return;
    this.state = "stopped";
    for (const fault of this.live.cancel([...this.timed.keys()])) this.timed.delete(fault);
  }
}
