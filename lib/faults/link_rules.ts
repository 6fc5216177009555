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

/** A scenario's time as the simulator has it. A product of fractions may be off by a hair. */
export function usOf(ms: number): number {
  return Math.round(ms * US_PER_MS);
}

/** The parts of a message that a rule may use. `from` and `to` are node ids or `clients`. */
export interface InTransit {
  readonly from: string;
  readonly to: string;
  readonly leg: MessageLeg;
  /** The content; only its size is used. */
  readonly content: unknown;
  /** In the simulator: when it would arrive without any rule, µs. */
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

export interface LinkRule {
  judge(message: InTransit, now: number): Verdict;
  clone(): LinkRule;
}

/** The longest queue of a link with limited bandwidth, in µs of its time. Further messages are dropped. */
const QUEUE_US_MAX = 60_000_000;

/** The rule of a fault that begins at `now` (virtual µs). Only this rule may use `random`. */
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

/** Whether the fault applies to the message. Clients are included only if they are named. */
function applies({ from, to, legs }: Links, message: InTransit): boolean {
  return includes(from, message.from) && includes(to, message.to) &&
    (legs === undefined || legs.includes(message.leg));
}

function includes(ends: readonly string[] | undefined, end: string): boolean {
  return ends === undefined ? end !== CLIENTS : ends.includes(end);
}

/** Affects each message with a probability. Always draws twice, so a probability shifts no later draw. */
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

/** The number of priorities that a link can have at first. Each one waits four times as long. */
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
      priorities.set(link, priority = random.uint32() % PRIORITIES);
    }
    // The link that sends next is the one that changes: it has something to fall behind with.
    if ((changesAt.at(-1) ?? Infinity) <= now) {
      changesAt.pop();
      priorities.set(link, priority = PRIORITIES);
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

/** The messages of a link wait for each other. A queue that is too long drops further ones. */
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
    this.verdict = how === "drop" ? DROP : how === "hold" ? HOLD : REFUSE;
  }

  judge(message: InTransit, now: number): Verdict {
    return this.cuts(message, now) ? this.verdict : PASS;
  }

  /** It has no state. */
  clone(): CutRule {
    return this;
  }
}
