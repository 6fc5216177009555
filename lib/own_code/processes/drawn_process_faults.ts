/**
 * The faults that `fuzz` draws for processes. Others can tell where a process has stopped only by its
 * messages, so each fault hangs on one: it comes just before the message passes, or a little later.
 */
import { pick } from "../../dynamo/types/random.ts";
import { DURATION_MS_MAX, type Fault, type FaultKind } from "../../faults/faults.ts";
import { US_PER_MS } from "../../faults/link_rules.ts";
import { SeededRandom } from "../../random/seeded.ts";
import { chance, integer } from "../../simulation/scenario/swarm_faults.ts";
import { processId } from "./process_faults.ts";
import type { Occasion } from "./processes.ts";

/** `atMs` of the fault counts from the occasion. */
export type ProcessDraw = (occasion: Occasion, members: () => readonly string[]) => Fault | null;

const LONGEST_MS = [10, 400, 5_000, 30_000];
/** A pause matters when it outlasts a lease or a timeout. */
const LONGEST_PAUSES_MS = [2_000, 30_000, 120_000, 120_000, 120_000];
/** The chance of a fault at the first write, and after how many messages it has fallen to a half. */
const PACES = [[0.6, 3], [0.3, 8], [0.15, 20], [0.04, 100]] as const;
/** Of that chance, the share at a read. Some processes crash at none, so that they live to make their writes. */
const AT_READS = 0.5;
/** The share at the very first message. A process has done nothing by then, so a fault mostly delays its start. */
const AT_FIRST = 0.25;
/** The weight just before a write, for a process that does not crash. A pause there makes the write stale. */
const BEFORE_WRITES = 1.4;
const WRONG_CLOCKS = 0.5;
/** A process has one of these sets, as one kind hides another: a crash ends what a pause has held up. */
const MIXES: readonly (readonly FaultKind[])[] = [
  ["crash"],
  ["crash", "restart"],
  ["pause"],
  ["pause"],
  ["pause", "partition"],
  ["crash", "restart", "pause", "partition"],
];

export function drawingFor(name: string, seed: number, kinds: readonly FaultKind[]): ProcessDraw {
  const node = processId(name);
  const random = SeededRandom.from(seed).child(`drawn faults of ${node}`);
  const mixes = MIXES.map((mix) => mix.filter((kind) => kinds.includes(kind))).filter((mix) =>
    mix.length > 0
  );
  const chosen = mixes.length === 0 ? [] : pick(random, mixes);
  const [first, half] = pick(random, PACES);
  const atReads = chosen.includes("crash") ? pick(random, [0, AT_READS]) : AT_READS;
  // Apart, so that polls do not use up the faults of the writes that follow.
  let [writes, reads] = [0, 0];
  const upTo = (longest: readonly number[]): number => integer(random, 1, pick(random, longest));
  return (occasion, members) => {
    if (typeof occasion === "string") {
      if (!kinds.includes("clock-skew") || !chance(random, WRONG_CLOCKS)) return null;
      // A clock that may have been read is not turned back.
      const byMs = upTo(LONGEST_MS) * (occasion === "new" ? pick(random, [-1, 1]) : 1);
      return { kind: "clock-skew", atMs: 0, forMs: DURATION_MS_MAX, node, byMs };
    }
    const share = occasion.isWrite ? half / (half + writes++) : half / (half + reads++) * atReads;
    const makesStale = occasion.isWrite && occasion.isLeaving && !chosen.includes("crash");
    const weight = writes + reads === 1 ? AT_FIRST : makesStale ? BEFORE_WRITES : 1;
    if (chosen.length === 0 || !chance(random, first * share * weight)) return null;
    // A microsecond after an answer, the process has decided by it, and has sent nothing yet.
    const nearUs = occasion.isLeaving ? 0 : pick(random, [0, 1]);
    const atMs = (chance(random, 0.85) ? nearUs : upTo([3_000, 300_000])) / US_PER_MS;
    const kind = pick(random, chosen);
    if (kind === "crash") return { kind, atMs, node, downMs: upTo(LONGEST_MS) };
    if (kind === "restart") return { kind, atMs, node };
    if (kind === "pause") return { kind, atMs, forMs: upTo(LONGEST_PAUSES_MS), node };
    const some = chance(random, 0.5) ? members().filter(() => chance(random, 0.5)) : [];
    const groups = [[node], some.length > 0 ? some : members()];
    const how = pick(random, ["refuse", "drop"] as const);
    return { kind: "partition", atMs, forMs: upTo(LONGEST_MS), groups, how };
  };
}
