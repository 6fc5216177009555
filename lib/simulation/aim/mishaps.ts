/**
 * Adds *mishaps* to an aimed run: brief faults and single requests, in the few milliseconds around
 * a step of background work. Some bugs need two rare events in one such window, on one node. For
 * example, a write comes just before a fence, and the store of its last copy fails. A plot draws
 * its faults one by one, so they hardly ever meet like that.
 *
 * Mishaps strike at two kinds of moments:
 *
 * - A node makes a call of its background work (`moments.ts`). Calls are struck often, so that
 *   several steps of one move, handoff, refill or reaping are.
 * - A held message or disk access arrives (`holder.ts`). Its lateness is the first rare event.
 *
 * Mishaps destroy no copy and soon end, so a run can have dozens and still be within its budget.
 */
import type { Effect } from "../../dynamo/types/events.ts";
import { pick, shuffled } from "../../dynamo/types/random.ts";
import type { FaultKind, Held } from "../../faults/faults.ts";
import { US_PER_MS } from "../../faults/link_rules.ts";
import type { SeededRandom } from "../../random/seeded.ts";
import { chance, integer } from "../scenario/swarm_faults.ts";
import type { Span } from "./acts.ts";
import { BACKGROUND_SIGNS, keysOf, signOf } from "./moments.ts";
import { type Disruption, faultKindOf } from "./plot.ts";

/** The director's methods with which mishaps are added to the run's scenario. */
interface Script {
  disrupt(does: Disruption, node: string, span: Span): void;
  touch(key: string, node: string, atUs: number): void;
}

/**
 * The faults of every run with mishaps. A failed store leads, because it leaves the node unsure of
 * its own disk, and nearly every step stores something.
 */
const USUAL_FAULTS: readonly Disruption[] = ["failing-stores", "failing-stores"];
/** A run has only one or two of these faults, because some hide others: a crash ends all work. */
const OTHER_FAULTS: readonly Disruption[] = [
  "failing-loads",
  "failing-loads",
  "disk-full",
  "disk-slow",
  "loss",
  "pause",
  "crash",
  "restart",
];

/** The lengths of a window, in ms: about one message, one exchange, and several exchanges. */
const WINDOWS_MS = [3, 15, 60];
/** The most calls with one sign that are struck in a run, so that the work ends in spite of them. */
const STRIKES_MAX = 12;

export class Mishaps {
  private readonly faults: readonly Disruption[];
  /** The probability that a call is struck. With 0, nothing but late arrivals disturbs the work. */
  private readonly rate: number;
  private readonly strikesLeft = new Map<string, number>(
    BACKGROUND_SIGNS.map((sign) => [sign, STRIKES_MAX]),
  );

  /** `kinds` lists the kinds of faults that may occur. */
  constructor(
    kinds: readonly FaultKind[],
    private readonly keys: readonly string[],
    private readonly script: Script,
    private readonly random: SeededRandom,
  ) {
    const others = shuffled(random, OTHER_FAULTS).slice(0, integer(random, 1, 2));
    this.faults = [...USUAL_FAULTS, ...others].filter((each) => kinds.includes(faultKindOf(each)));
    this.rate = pick(random, [0, 0.1, 0.3, 0.6]);
  }

  stepped(node: string, effects: readonly Effect[], nowUs: number): void {
    const { random } = this;
    for (const effect of effects) {
      if (effect.kind !== "call") continue;
      const sign = signOf(effect);
      const left = this.strikesLeft.get(sign) ?? 0;
      if (left === 0 || !chance(random, this.rate)) continue;
      this.strikesLeft.set(sign, left - 1);
      const keys = keysOf(effect.request, this.keys);
      for (let i = integer(random, 1, 2); i > 0; i--) {
        const target = pick(random, [node, effect.to]);
        const { atUs, forUs } = this.window(nowUs + 1);
        const span = { atUs: atUs + pick(random, [0, integer(random, 0, forUs)]), forUs };
        if (keys.length > 0 && chance(random, 0.5)) {
          this.script.touch(pick(random, keys), target, span.atUs);
        } else this.disrupt(target, span);
      }
    }
  }

  /** Strikes, or spares, the node at which a held message or disk access will arrive at `atUs`. */
  onLate({ node, peer = node, answer }: Held, atUs: number): void {
    if (chance(this.random, 0.8)) this.disrupt(answer ? node : peer, this.window(atUs));
  }

  private window(atUs: number): Span {
    const { random } = this;
    return { atUs, forUs: integer(random, US_PER_MS, pick(random, WINDOWS_MS) * US_PER_MS) };
  }

  private disrupt(node: string, span: Span): void {
    if (this.faults.length > 0) this.script.disrupt(pick(this.random, this.faults), node, span);
  }
}
