/**
 * Makes single messages and disk accesses late. Most guards are against something late, and a random
 * delay rarely spans the right change. So the holder waits for that change, and helps it along:
 *
 * 1. It sees n1 send a copy of k3 to n4, and holds that message with a fault `hold`.
 * 2. It has drawn the milestone `reaped`, so it has a client delete k3.
 * 3. When k3's tombstone is reaped, it ends the fault, and then has k3 read.
 *
 * It draws for each *kind* of message or access, when it first sees one. Drawing for each message
 * would hardly ever pick the one hint among a thousand heartbeats.
 */
import { isWithin } from "../../dynamo/ring/ownership.ts";
import { positionOf } from "../../dynamo/ring/position.ts";
import type { Effect, Event } from "../../dynamo/types/events.ts";
import { pick } from "../../dynamo/types/random.ts";
import type { Fault, FaultKind, Held, HoldFault } from "../../faults/faults.ts";
import { US_PER_MS, usOf } from "../../faults/link_rules.ts";
import type { SeededRandom } from "../../random/seeded.ts";
import { heldAccess, heldCall } from "../faults/holds.ts";
import { chance, integer } from "../scenario/swarm_faults.ts";
import type { Act } from "../workload/workload_plan.ts";
import type { World } from "../world/world.ts";
import type { Span } from "./acts.ts";
import { type Milestone, MILESTONES, type Reached, reachedBy } from "./milestones.ts";
import { signOf } from "./moments.ts";
import type { Holding } from "./plot.ts";

/** Adds to the scenario of the run. */
interface Script {
  add<F extends Fault>(fault: F): F;
  release(fault: HoldFault, atUs: number): void;
  ask(act: Act, key: string, atUs: number): void;
  burst(does: "reads" | "writes", span: Span): void;
  provoke(harm: FaultKind, node: string, atUs: number): void;
}

/** How many more things of one kind are held, and with what probability each. */
interface Quota {
  left: number;
  readonly probability: number;
}

/**
 * A key's first hold decides on its others. Holds of many kinds would keep the key from its milestone,
 * and one late copy shows nothing if the next one arrives in time. So each key is a trial of its own.
 */
interface Plan {
  readonly kind: string;
  /** The probability that a thing of another kind is held too. */
  readonly others: number;
  readonly isAnswer: boolean;
  readonly until: Milestone;
}

interface Hold {
  readonly fault: HoldFault;
  /** Whose milestone it waits for; without a key, that of any. */
  readonly key: string | undefined;
  readonly until: Milestone;
  /** It ends then at the latest, as its milestone may need the very thing that is held. */
  readonly endUs: number;
}

/** Within a request; past a timeout; past a reaping. */
const LONGEST_MS = { short: 150, medium: 800, long: 4_000 };

export class Holder {
  private readonly quotas = new Map<string, Quota>();
  private readonly plans = new Map<string, Plan>();
  private holds: Hold[] = [];
  private span: Span = { atUs: 0, forUs: 0 };
  private holding: Holding = { harmsMax: 0, kinds: [], favours: /^$/, until: [] };
  private harmsLeft = 0;

  constructor(
    private readonly world: World,
    private readonly keys: readonly string[],
    private readonly script: Script,
    private readonly random: SeededRandom,
  ) {}

  get isWatching(): boolean {
    const { now } = this.world;
    return now < this.span.atUs + this.span.forUs || this.holds.some(({ endUs }) => now < endUs);
  }

  /** Things are held during the span, and may stay so beyond it. */
  open(span: Span, holding: Holding): void {
    this.span = span;
    this.holding = holding;
    this.harmsLeft = holding.harmsMax;
    this.quotas.clear();
    this.plans.clear();
  }

  /** True if a hold waits for the key's reaping, which a further write would prevent. */
  awaitsReaping(key: string): boolean {
    return this.holds.some(({ fault, until, endUs }) =>
      fault.key === key && isOfReaping(until) && this.world.now < endUs
    );
  }

  stepped(node: string, event: Event, effects: readonly Effect[]): void {
    const { world: { now }, span: { atUs, forUs } } = this;
    for (const sign of this.holds.length === 0 ? [] : [event, ...effects]) {
      const reached = reachedBy(sign);
      if (reached !== null) this.onReached(node, reached);
    }
    if (now < atUs || now >= atUs + forUs) return;
    for (const effect of effects) this.consider(node, effect);
  }

  private consider(node: string, effect: Effect): void {
    if (effect.kind === "respond" || effect.kind === "timer" || effect.kind === "emit") return;
    const held = effect.kind === "call"
      ? heldCall(node, effect.to, effect.request)
      : heldAccess(node, effect);
    // What a stand-in or a former owner is asked or stores is a kind of its own.
    const isForeign = held.key !== undefined &&
      !this.world.ring.primariesOfKey(held.key).includes(held.peer ?? node);
    const kind = signOf(effect) + (isForeign ? " foreign" : "");
    const quota = this.quotas.get(kind) ?? this.drawQuota(kind);
    this.quotas.set(kind, quota);
    if (quota.left === 0) return;
    const key = held.key ?? this.someKeyOf(effect);
    const earlier = held.key === undefined ? undefined : this.plans.get(held.key);
    const probability = earlier === undefined
      ? quota.probability
      : earlier.kind === kind
      ? 0.8
      : earlier.others;
    if (!chance(this.random, probability)) return;
    quota.left--;
    const plan = earlier ?? this.drawPlan(kind);
    if (held.key !== undefined) this.plans.set(held.key, plan);
    this.hold(plan.isAnswer ? { ...held, answer: true } : held, key, plan.until);
  }

  private drawPlan(kind: string): Plan {
    // The answer to a copy says little, and the copy itself much.
    const isAnswer = chance(this.random, kind.startsWith("replica.put replicate") ? 0.15 : 0.5);
    const until = pick(this.random, this.holding.until);
    return {
      kind,
      others: isOfReaping(until) ? 0.05 : pick(this.random, [0.05, 0.6]),
      isAnswer,
      until,
    };
  }

  /** One of the keys that a call is about, by its list of keys or its range. */
  private someKeyOf(effect: Effect): string | undefined {
    if (effect.kind !== "call") return undefined;
    const { request } = effect;
    const keys = "keys" in request
      ? request.keys.map(([key]) => key)
      : this.keys.filter((key) =>
        "epoch" in request && isWithin(positionOf(key), request.start, request.end)
      );
    return keys.length === 0 ? undefined : pick(this.random, keys);
  }

  private drawQuota(kind: string): Quota {
    const { random } = this;
    if (this.holding.favours.test(kind)) {
      return {
        left: 24,
        probability: pick(random, kind.endsWith("foreign") ? [0.5, 1] : [0.15, 0.4, 0.7]),
      };
    }
    return { left: chance(random, 0.1) ? 2 : 0, probability: 0.3 };
  }

  private hold(held: Held, key: string | undefined, until: Milestone): void {
    const { random, script } = this;
    const atUs = this.world.now + 1;
    const causes = MILESTONES[until];
    const isLong = held.key !== undefined && isOfReaping(until);
    if ("harms" in causes) this.harm(held, pick(random, causes.harms), atUs + this.lagUs());
    else if (isLong) this.reap(held, atUs + this.lagUs());
    else if (key !== undefined) {
      script.ask(pick(random, causes.acts), key, atUs + this.lagUs());
    }
    const { short, medium, long } = LONGEST_MS;
    const forMs = isLong ? long : pick(random, [short, medium]);
    const fault = script.add<HoldFault>({ kind: "hold", atMs: atUs / US_PER_MS, forMs, ...held });
    this.holds.push({ fault, key, until, endUs: atUs + usOf(forMs) });
  }

  private reap({ node, what, key = "" }: Held, atUs: number): void {
    const { script, span } = this;
    // A tombstone must reach every owner, so the delete waits until nothing more is held.
    if (!this.awaitsReaping(key)) {
      script.ask("delete-blind", key, span.atUs + span.forUs + 1);
    }
    // No read outlasts a reaping, unless its node's clock is set back, which puts its timeout off.
    if (what !== "replica.get" || !this.mayHarm("clock-skew")) return;
    const { long } = LONGEST_MS;
    script.add({ kind: "clock-skew", atMs: atUs / US_PER_MS, forMs: long, node, byMs: -long });
  }

  private harm({ key, node, peer = node, answer }: Held, kind: FaultKind, atUs: number): void {
    const { random, script, world: { machines, ring } } = this;
    if (!this.mayHarm(kind)) return;
    const sender = answer ? peer : node;
    const third = ring.steps[0]?.sender ?? pick(random, machines).id;
    script.provoke(kind, pick(random, [sender, sender, peer, third]), atUs);
    // A write shows a broken promise, but only a read finds damage.
    const does = kind === "disk-corrupt" ? "reads" : "writes";
    if (key !== undefined || does === "writes") script.burst(does, { atUs, forUs: this.lagUs() });
  }

  /** A span has few harms, as more would leave little to check. They fall on any of its holds. */
  private mayHarm(kind: FaultKind): boolean {
    const isDue = this.harmsLeft > 0 && this.holding.kinds.includes(kind) &&
      chance(this.random, 0.2);
    if (isDue) this.harmsLeft--;
    return isDue;
  }

  private onReached(by: string, { milestone, keys, range }: Reached): void {
    const { now, ring } = this.world;
    const isMeant = ({ node, peer }: Held, key: string | undefined): boolean =>
      milestone === "restarted" || milestone === "refilled"
        ? by === node || by === peer
        : key === undefined ||
          (keys?.includes(key) ?? (range ?? ring.rangeOfKey(key)) === ring.rangeOfKey(key));
    this.holds = this.holds.filter(({ fault, key, until, endUs }) => {
      if (until !== milestone || now < usOf(fault.atMs) || !isMeant(fault, key)) return now < endUs;
      const atUs = now + 1 + this.lagUs();
      if (atUs < endUs) this.script.release(fault, atUs);
      if (key !== undefined) this.script.ask("get", key, atUs + this.lagUs());
      return false;
    });
  }

  private lagUs(): number {
    return integer(this.random, 0, pick(this.random, [1, 20, 20, 200]) * US_PER_MS);
  }
}

function isOfReaping(milestone: Milestone): boolean {
  return MILESTONES[milestone] === MILESTONES.reaped;
}
