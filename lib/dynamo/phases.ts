/**
 * The *phase* of a periodic work is the share of its interval, above 0 and up to 1, that passes
 * between a node's start and the work's next round. A real node waits the whole interval. So nodes
 * that start together have their rounds at the same times, and a simulated fault would meet them at
 * the same point with every seed.
 */
import type { Boot } from "./types/boot.ts";
import { type Micros, MICROS_PER_MS } from "./types/ids.ts";
import { below, type Random } from "./types/random.ts";

/** `turn` is the number of anti-entropy exchanges that count as made, which picks the next peer. */
type Phases = Record<"gossip" | "handoff" | "antiEntropy" | "scrub" | "reap" | "turn", number>;

const STEPS = 1_000_000;

/** Draws every phase, also of work that is off, so that one setting does not shift the others. */
export function phasesOf({ hasRandomPhases }: Boot, random: Random): Phases {
  const draw = (): number => hasRandomPhases ? 1 - below(random, STEPS) / STEPS : 1;
  return {
    gossip: draw(),
    handoff: draw(),
    antiEntropy: draw(),
    scrub: draw(),
    reap: draw(),
    turn: hasRandomPhases ? below(random, STEPS) : 0,
  };
}

export function intervalUsOf(intervalMs: number, phase: number): Micros {
  return Math.ceil(phase * intervalMs * MICROS_PER_MS);
}
