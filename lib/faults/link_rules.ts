/**
 * Network faults as rules. A rule judges every message, with one of a few verdicts: pass, deliver later
 * (perhaps with a copy), hold until the rule is lifted, drop, or refuse and tell the sender (turmoil-net,
 * `rule.rs`).
 */
import { type Distribution, type MessageLeg, parseDistribution } from "../random/latency.ts";
import type { SeededRandom } from "../random/seeded.ts";
import { CLIENTS, type CutMode, type LinkFault, type Links } from "./faults.ts";
import { copyFields } from "../copy_fields.ts";
import { sizeOf } from "./message_size.ts";

export const US_PER_MS = 1_000;

/**
 * Converts a scenario's ms to the simulator's µs. The result is rounded, because floating-point
 * multiplication can be slightly off.
 */
export function usOf(ms: number): number {
  return Math.round(ms * US_PER_MS);
}

/** The parts of a message that a rule may use. `from` and `to` are node ids or `clients`. */
export interface InTransit {
  readonly from: string;
  readonly to: string;
  readonly leg: MessageLeg;
  /** The content of the message. Rules use only its size. */
  readonly content: unknown;
  /**
   * The time at which the message would arrive if no rule applied, in virtual µs. Set only in the
   * simulator.
   */
  readonly dueAt?: number;
}

export type Verdict =
  | { readonly kind: "pass" }
  | { readonly kind: "deliver"; readonly laterUs: number; readonly copyAfterUs?: number }
  | { readonly kind: "hold" }
  | { readonly kind: "drop" }
  | { readonly kind: "refuse" };

export const PASS: Verdict = { kind: "pass" };
const HOLD: Verdict = { kind: "hold" };
const DROP: Verdict = { kind: "drop" };
const REFUSE: Verdict = { kind: "refuse" };
const CUT_VERDICTS: Readonly<Record<CutMode, Verdict>> = { drop: DROP, hold: HOLD, refuse: REFUSE };

export interface LinkRule {
  judge(message: InTransit, now: number): Verdict;
  clone(): LinkRule;
}

/**
 * The longest that a link with limited bandwidth may delay a message, in µs: its wait in the queue
 * plus its own transmission. A message that would take longer is dropped.
 */
const QUEUE_US_MAX = 60_000_000;

/**
 * Returns the rule for a link fault that begins at `now` (virtual µs). The rule must be the only
 * user of `random`.
 */
export function ruleOf(fault: LinkFault, now: number, random: SeededRandom): LinkRule {
  switch (fault.kind) {
    case "loss":
      return new ChanceRule(fault, random, fault.probability, () => DROP);
    case "duplicate":
      return new ChanceRule(fault, random, fault.probability, (draw) => ({
        kind: "deliver",
        laterUs: 0,
        copyAfterUs: upTo(fault.withinMs, draw),
      }));
    case "reorder":
      return new ChanceRule(fault, random, fault.probability, (draw) => ({
        kind: "deliver",
        laterUs: upTo(fault.byMs, draw),
      }));
    case "delay":
      return new DelayRule(fault, random, parseDistribution(fault.latency));
    case "priorities":
      return new PriorityRule(fault, random, now);
    case "bandwidth":
      return new BandwidthRule(fault, fault.bytesPerSecond);
    case "clog":
      return new CutRule((message) => applies(fault, message), "hold");
    case "partition": {
      const groupOf = new Map(fault.groups.flatMap((group, i) => group.map((end) => [end, i])));
      return new CutRule(({ from, to }) => {
        const a = groupOf.get(from);
        const b = groupOf.get(to);
        return a !== undefined && b !== undefined && a !== b;
      }, fault.how);
    }
    case "partition-oneway":
      return new CutRule(
        ({ from, to }) => fault.from.includes(from) && fault.to.includes(to),
        fault.how,
      );
    case "flapping": {
      const period = fault.periodMs * US_PER_MS;
      const down = fault.downMs * US_PER_MS;
      return new CutRule(
        (message, at) => applies(fault, message) && (at - now) % period < down,
        fault.how,
      );
    }
  }
}

function upTo(ms: number, draw: number): number {
  return Math.floor(draw * ms * US_PER_MS);
}

/**
 * True if the fault applies to the message. Messages to or from clients match only if the fault
 * names the clients.
 */
function applies({ from, to, legs }: Links, message: InTransit): boolean {
  return includes(from, message.from) && includes(to, message.to) &&
    (legs === undefined || legs.includes(message.leg));
}

function includes(ends: readonly string[] | undefined, end: string): boolean {
  return ends === undefined ? end !== CLIENTS : ends.includes(end);
}

/**
 * A rule that affects each message with a given probability. It always draws two random numbers, so
 * that changing the probability does not shift later draws.
 */
class ChanceRule implements LinkRule {
  constructor(
    private readonly links: Links,
    private readonly random: SeededRandom,
    private readonly probability: number,
    private readonly effect: (draw: number) => Verdict,
  ) {}

  judge(message: InTransit): Verdict {
    if (!applies(this.links, message)) return PASS;
    const isAffected = this.random.float() < this.probability;
    const draw = this.random.float();
    return isAffected ? this.effect(draw) : PASS;
  }

  clone(): ChanceRule {
    return new ChanceRule(this.links, this.random.clone(), this.probability, this.effect);
  }
}

class DelayRule implements LinkRule {
  constructor(
    private readonly links: Links,
    private readonly random: SeededRandom,
    private readonly latency: Distribution,
  ) {}

  judge(message: InTransit): Verdict {
    if (!applies(this.links, message)) return PASS;
    const laterUs = usOf(this.latency.sample(this.random));
    return { kind: "deliver", laterUs };
  }

  clone(): DelayRule {
    return new DelayRule(this.links, this.random.clone(), this.latency);
  }
}

/**
 * The number of priorities from which a link's first one is drawn. The highest priority does not
 * wait, and the second waits `stepMs`. Each lower one waits `SPREAD` times as long as the one
 * above.
 */
const PRIORITIES = 4;
const SPREAD = 4;

/**
 * Probabilistic concurrency testing (Burckhardt et al., ASPLOS 2010): a bug that needs d events in a
 * certain order is found with a known probability if the order follows random priorities with d - 1
 * changes. Uniform delays rarely let one link fall behind by many messages. In virtual time a strict
 * priority would wait for ever, as nodes are never idle, so the delays grow exponentially instead:
 * links of a high priority can exchange several messages while one of a low priority is on its way.
 */
class PriorityRule implements LinkRule {
  private readonly priorities = new Map<string, number>();
  private readonly changesAt: number[] = [];

  constructor(
    private readonly fault: Extract<LinkFault, { kind: "priorities" }>,
    private readonly random: SeededRandom,
    now: number,
  ) {
    for (let i = 0; i < fault.changes; i++) {
      this.changesAt.push(now + Math.floor(random.float() * fault.forMs * US_PER_MS));
    }
    this.changesAt.sort((a, b) => b - a);
  }

  judge(message: InTransit, now: number): Verdict {
    const { fault, priorities, random, changesAt } = this;
    if (!applies(fault, message)) return PASS;
    const link = `${message.from}>${message.to}`;
    let priority = priorities.get(link);
    if (priority === undefined) {
      priority = random.uint32() % PRIORITIES;
      priorities.set(link, priority);
    }
    // When a change is due, the link that sends next is demoted, because it certainly has a message
    // to delay.
    if ((changesAt.at(-1) ?? Infinity) <= now) {
      changesAt.pop();
      priority = PRIORITIES;
      priorities.set(link, priority);
    }
    if (priority === 0) return PASS;
    const laterUs = Math.round(fault.stepMs * US_PER_MS * SPREAD ** (priority - 1));
    return { kind: "deliver", laterUs };
  }

  clone(): PriorityRule {
    const copy = new PriorityRule({ ...this.fault, changes: 0 }, this.random.clone(), 0);
    return copyFields<PriorityRule>(this, copy);
  }
}

/**
 * A rule that makes the messages of each link queue for its bandwidth. If the queue is too long,
 * further messages are dropped.
 */
export class BandwidthRule implements LinkRule {
  private readonly freeAt = new Map<string, number>();

  constructor(private readonly links: Links, private readonly bytesPerSecond: number) {}

  judge(message: InTransit, now: number): Verdict {
    if (!applies(this.links, message)) return PASS;
    const link = `${message.from}>${message.to}`;
    const bytes = sizeOf(message.content);
    const startAt = Math.max(now, this.freeAt.get(link) ?? 0);
    const endAt = startAt + Math.ceil(bytes * 1_000_000 / this.bytesPerSecond);
    if (endAt - now > QUEUE_US_MAX) return DROP;
    this.freeAt.set(link, endAt);
    return { kind: "deliver", laterUs: endAt - now };
  }

  clone(): BandwidthRule {
    return copyFields<BandwidthRule>(this, new BandwidthRule(this.links, this.bytesPerSecond));
  }
}

class CutRule implements LinkRule {
  private readonly verdict: Verdict;

  constructor(
    private readonly cuts: (message: InTransit, now: number) => boolean,
    how: CutMode,
  ) {
    this.verdict = CUT_VERDICTS[how];
  }

  judge(message: InTransit, now: number): Verdict {
    return this.cuts(message, now) ? this.verdict : PASS;
  }

  /** Returns this same rule, because it has no state to copy. */
  clone(): CutRule {
    return this;
  }
}
