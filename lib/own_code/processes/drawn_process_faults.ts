/**
 * The faults that `fuzz` draws for the user's processes.
 *
 * The rest of the system can tell where a process stopped only by the messages that it has sent and
 * received. So each fault is anchored to a message, and begins just before that message passes, or
 * a little later.
 */
import { pick } from "../../dynamo/types/random.ts";
import { DURATION_MS_MAX, type Fault, type FaultKind } from "../../faults/faults.ts";
import { US_PER_MS } from "../../faults/link_rules.ts";
import { SeededRandom } from "../../random/seeded.ts";
import { chance, integer } from "../../simulation/scenario/swarm_faults.ts";
import { processId } from "./process_faults.ts";
import type { ProcessEvent } from "./processes.ts";

/** Draws a fault for one event of a process, or null. The fault's `atMs` counts from the event. */
export type ProcessDraw = (event: ProcessEvent, members: () => readonly string[]) => Fault | null;

const LONGEST_MS = [10, 400, 5_000, 30_000];
/** The upper bounds for a pause. Most are long, as a pause must outlast a lease or a timeout. */
const LONGEST_PAUSES_MS = [2_000, 30_000, 120_000, 120_000, 120_000];
/**
 * Each process picks one pair: the probability of a fault at its first write, and the number of
 * messages after which that probability has halved.
 */
const FAULT_RATES = [[0.6, 3], [0.3, 8], [0.15, 20], [0.04, 100]] as const;
/**
 * The probability of a fault at a read, relative to a write. Half of the processes that crash get
 * no faults at reads at all, so that they live long enough to write.
 */
const READ_WEIGHT = 0.5;
/**
 * Scales the probability of a fault at a process's first message. The process has done nothing by
 * then, so a fault would mostly just delay its start.
 */
const FIRST_MESSAGE_WEIGHT = 0.25;
/**
 * Scales the probability of a fault just before a write is sent, for a process that never crashes.
 * A pause at that point makes the write stale.
 */
const STALE_WRITE_WEIGHT = 1.4;
/** The share of processes whose clock is skewed. */
const SKEWED_CLOCK_SHARE = 0.5;
/**
 * Each process draws its faults from one of these sets of kinds. Mixing all kinds would hide bugs:
 * for example, a crash discards the stale write that a pause has held up.
 */
const MIXES: readonly (readonly FaultKind[])[] = [
  ["crash"],
  ["crash", "restart"],
  ["pause"],
  ["pause"],
  ["pause", "partition"],
  ["crash", "restart", "pause", "partition"],
];

export function drawForProcess(
  name: string,
  seed: number,
  kinds: readonly FaultKind[],
): ProcessDraw {
  const node = processId(name);
  const random = SeededRandom.from(seed).child(`drawn faults of ${node}`);
  const mixes = MIXES.map((mix) => mix.filter((kind) => kinds.includes(kind))).filter((mix) =>
    mix.length > 0
  );
  const chosen = mixes.length === 0 ? [] : pick(random, mixes);
  const [first, half] = pick(random, FAULT_RATES);
  const atReads = chosen.includes("crash") ? pick(random, [0, READ_WEIGHT]) : READ_WEIGHT;
  // Reads and writes are counted separately, so that polling does not make faults at later writes
  // unlikely.
  let writes = 0;
  let reads = 0;
  const upTo = (longest: readonly number[]): number => integer(random, 1, pick(random, longest));
  return (event, members) => {
    if (typeof event === "string") {
      if (!kinds.includes("clock-skew") || !chance(random, SKEWED_CLOCK_SHARE)) return null;
      // Only a new process's clock may be set back, as a running process may have read it already.
      const byMs = upTo(LONGEST_MS) * (event === "new" ? pick(random, [-1, 1]) : 1);
      return { kind: "clock-skew", atMs: 0, forMs: DURATION_MS_MAX, node, byMs };
    }
    const share = event.isWrite ? half / (half + writes) : half / (half + reads) * atReads;
    if (event.isWrite) writes++;
    else reads++;
    const makesStale = event.isWrite && event.isOutgoing && !chosen.includes("crash");
    let weight = 1;
    if (writes + reads === 1) weight = FIRST_MESSAGE_WEIGHT;
    else if (makesStale) weight = STALE_WRITE_WEIGHT;
    if (chosen.length === 0 || !chance(random, first * share * weight)) return null;
    // One microsecond after an answer, the process has acted on that answer but sent nothing yet.
    const nearUs = event.isOutgoing ? 0 : pick(random, [0, 1]);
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
