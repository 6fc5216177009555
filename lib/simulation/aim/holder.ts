/**
 * Delays single messages and disk accesses in a late plot. Most of the core's guards protect
 * against something that arrives late, and a random delay rarely spans the change that makes it
 * dangerous. So the holder waits for that change, called a milestone, and helps to bring it about:
 *
 * 1. It sees n1 send a copy of k3 to n4, and holds that message with a `hold` fault.
 * 2. It has drawn the milestone `reaped`, so it makes a client delete k3.
 * 3. When k3's tombstone is reaped, it ends the fault, and then makes a client read k3.
 *
 * It decides for each *kind* of message or access, when it first sees one. Deciding for each
 * message would hardly ever pick the one hint among a thousand heartbeats.
 */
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
import { isOfReaping, type Milestone, MILESTONES, type Reached, reachedBy } from "./milestones.ts";
import { keysOf, signOf } from "./moments.ts";
import type { HoldOptions } from "./plot.ts";

/** The director's methods with which the holder adds faults and requests to the run's scenario. */
interface Script {
  add<F extends Fault>(fault: F): F;
  release(fault: HoldFault, atUs: number): void;
  ask(act: Act, key: string, atUs: number): void;
  burst(does: "reads" | "writes", span: Span): void;
  provoke(kind: FaultKind, node: string, atUs: number): void;
}

/**
 * How many more messages or accesses of one kind may be held, and the probability of holding each.
 */
interface Quota {
  left: number;
  readonly probability: number;
  /**
   * The probability that a hold comes with a disruption, as long as the step has disruptions left.
   */
  readonly disruptionChance: number;
}

/**
 * The plan for all holds of one key, drawn at its first hold. Holds of many kinds would keep the
 * key from reaching its milestone, and one late copy shows nothing if the next one arrives in time.
 * So each key is a separate experiment.
 */
interface Plan {
  readonly kind: string;
  /** The probability that a message or access of another kind is held too. */
  readonly others: number;
  readonly isAnswer: boolean;
  readonly until: Milestone;
  /**
   * True if only the key's first hold ends at the milestone, and all later messages or accesses of
   * its kind are held past it. A non-owner needs none of them, and they would hide the late one.
   */
  readonly isSole: boolean;
}

interface Hold {
  readonly fault: HoldFault;
  /**
   * The key whose milestone the hold waits for. If undefined, the milestone of any key ends the
   * hold.
   */
  readonly key: string | undefined;
  readonly until: Milestone;
  /**
   * The latest time at which the hold ends. The limit is needed because the milestone may depend on
   * the very message that is held.
   */
  readonly endUs: number;
}

/**
 * The longest that a hold waits for a reaping. For other milestones it waits one of `OTHER_MS`,
 * each just below a request timeout in use.
 */
const REAPING_MS = 4_000;
const OTHER_MS = [150, 800];

export class Holder {
  private readonly quotas = new Map<string, Quota>();
  private readonly plans = new Map<string, Plan>();
  private holds: Hold[] = [];
  private span: Span = { atUs: 0, forUs: 0 };
  private options: HoldOptions = { disruptionsMax: 0, kinds: [], favours: /^$/, until: [] };
  private disruptionsLeft = 0;
  private readonly soles: SeededRandom;

  constructor(
    private readonly world: World,
    private readonly keys: readonly string[],
    private readonly script: Script,
    private readonly random: SeededRandom,
  ) {
    this.soles = random.child("soles");
  }

  get isWatching(): boolean {
    const { now } = this.world;
    return now < this.span.atUs + this.span.forUs || this.holds.some(({ endUs }) => now < endUs);
  }

  /**
   * Starts holding messages and disk accesses that begin during the span. A hold may outlast the
   * span.
   */
  open(span: Span, options: HoldOptions): void {
    this.span = span;
    this.options = options;
    this.disruptionsLeft = options.disruptionsMax;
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
    const isOpen = now >= atUs && now < atUs + forUs;
    for (const effect of effects) this.consider(node, event, effect, isOpen);
  }

  private consider(node: string, event: Event, effect: Effect, isOpen: boolean): void {
    if (effect.kind === "respond" || effect.kind === "timer" || effect.kind === "emit") return;
    const held = effect.kind === "call"
      ? heldCall(node, effect.to, effect.request)
      : heldAccess(node, effect);
    const earlier = held.key === undefined ? undefined : this.plans.get(held.key);
    if (!isOpen && !earlier?.isSole) return;
    const kind = this.kindOf(held, event, effect);
    if (earlier?.isSole && earlier.kind === kind && this.holdPast(held)) return;
    if (!isOpen) return;
    const quota = this.quotas.get(kind) ?? this.drawQuota(kind);
    this.quotas.set(kind, quota);
    if (quota.left === 0) return;
    const key = held.key ?? this.someKeyOf(effect);
    let probability = quota.probability;
    if (earlier !== undefined) probability = earlier.kind === kind ? 0.8 : earlier.others;
    if (!chance(this.random, probability)) return;
    quota.left--;
    const plan = earlier ?? this.drawPlan(kind);
    if (held.key !== undefined) this.plans.set(held.key, plan);
    const late: Held = plan.isAnswer ? { ...held, answer: true } : held;
    if (this.disruptionsLeft > 0 && chance(this.random, quota.disruptionChance)) {
      this.disrupt(late, plan.until);
    }
    if (key !== undefined) this.write(key, plan.until);
    this.hold(late, key, plan.until);
  }

  /**
   * Names the kind of a message or access, such as `replica.put handoff` or `load for get`. The
   * name ends with `foreign` if the node that is called, or that uses its disk, does not own the
   * key.
   */
  private kindOf({ key, node, peer = node }: Held, event: Event, effect: Effect): string {
    const cause = effect.kind !== "call" && "request" in event
      ? ` for ${event.request.method}`
      : "";
    const isForeign = key !== undefined && !this.world.ring.primariesOfKey(key).includes(peer);
    return signOf(effect) + cause + (isForeign ? " foreign" : "");
  }

  private drawPlan(kind: string): Plan {
    // For a replicated write the request itself is usually held, because a late copy is more
    // dangerous than a late acknowledgement.
    const isAnswer = chance(this.random, kind.startsWith("replica.put replicate") ? 0.15 : 0.5);
    const until = pick(this.random, this.options.until);
    return {
      kind,
      others: isOfReaping(until) ? 0.05 : pick(this.random, [0.05, 0.6]),
      isAnswer,
      until,
      isSole: kind.endsWith("foreign") && chance(this.soles, 0.7),
    };
  }

  /** Picks one of the keys that a call is about, from its list of keys or from its range. */
  private someKeyOf(effect: Effect): string | undefined {
    const keys = effect.kind === "call" ? keysOf(effect.request, this.keys) : [];
    return keys.length === 0 ? undefined : pick(this.random, keys);
  }

  private drawQuota(kind: string): Quota {
    const { random } = this;
    if (this.options.favours.test(kind)) {
      return {
        left: Math.max(24, this.keys.length),
        disruptionChance: pick(random, [0.15, 0.6]),
        probability: pick(random, kind.endsWith("foreign") ? [0.5, 1] : [0.15, 0.4, 0.7]),
      };
    }
    return { left: chance(random, 0.1) ? 1 : 0, probability: 0.3, disruptionChance: 0.03 };
  }

  private hold(held: Held, key: string | undefined, until: Milestone): void {
    const { random, script } = this;
    const atUs = this.world.now + 1;
    const forMs = held.key !== undefined && isOfReaping(until)
      ? REAPING_MS
      : pick(random, OTHER_MS);
    const fault = script.add<HoldFault>({ kind: "hold", atMs: atUs / US_PER_MS, forMs, ...held });
    this.holds.push({ fault, key, until, endUs: atUs + usOf(forMs) });
  }

  /** Holds a message or access for as long as the key's hold may last. False if it has no hold. */
  private holdPast(held: Held): boolean {
    const { now } = this.world;
    const first = this.holds.find(({ fault, endUs }) => fault.key === held.key && now < endUs);
    if (first === undefined) return false;
    this.script.add({
      kind: "hold",
      atMs: (now + 1) / US_PER_MS,
      forMs: first.fault.forMs,
      ...held,
    });
    return true;
  }

  /** Schedules a put or delete of the key, if the milestone is one that a write brings about. */
  private write(key: string, until: Milestone): void {
    const causes = MILESTONES[until];
    if (!("acts" in causes) || this.awaitsReaping(key)) return;
    // A tombstone must reach every owner to be reaped, so the delete waits until the span ends and
    // no more messages are caught.
    const atUs = isOfReaping(until)
      ? this.span.atUs + this.span.forUs
      : this.soonAfter(this.world.now);
    this.script.ask(pick(this.random, causes.acts), key, atUs);
  }

  /**
   * Disrupts a node, if the milestone is one that a fault brings about. If a read is held until a
   * step of reaping, sets the reading node's clock back instead.
   */
  private disrupt({ what, key, node, peer = node, answer }: Held, until: Milestone): void {
    const { random, script, world: { machines, now, ring } } = this;
    const causes = MILESTONES[until];
    const atUs = this.soonAfter(now);
    if ("faults" in causes) {
      const kind = pick(random, causes.faults);
      if (!this.options.kinds.includes(kind)) return;
      const sender = answer ? peer : node;
      const third = ring.steps[0]?.sender ?? pick(random, machines).id;
      script.provoke(kind, pick(random, [sender, sender, peer, third]), atUs);
      // Writes follow the fault, to test whether the node keeps its promises. After damage, reads
      // follow instead, because only a read finds it.
      const span = { atUs, forUs: this.soonAfter(0) };
      if (kind !== "disk-corrupt") script.burst("writes", span);
      else if (key !== undefined) script.burst("reads", span);
      this.disruptionsLeft--;
    } else if (
      isOfReaping(until) && what === "replica.get" && this.options.kinds.includes("clock-skew")
    ) {
      // A read outlasts a reaping only if its node's clock is set back, which postpones its
      // timeout.
      script.add({
        kind: "clock-skew",
        atMs: atUs / US_PER_MS,
        forMs: REAPING_MS,
        node,
        byMs: -REAPING_MS,
      });
      this.disruptionsLeft--;
    }
  }

  private onReached(by: string, { milestone, keys, range }: Reached): void {
    const { now, ring } = this.world;
    const isMeant = ({ node, peer }: Held, key: string | undefined): boolean => {
      if (milestone === "restarted" || milestone === "refilled") return by === node || by === peer;
      if (milestone === "watched" && by !== (peer ?? node)) return false;
      if (key === undefined) return true;
      if (keys !== undefined) return keys.includes(key);
      return range === undefined || range === ring.rangeOfKey(key);
    };
    this.holds = this.holds.filter(({ fault, key, until, endUs }) => {
      if (until !== milestone || now < usOf(fault.atMs) || !isMeant(fault, key)) return now < endUs;
      const atUs = this.soonAfter(now);
      if (atUs < endUs) this.script.release(fault, atUs);
      if (key !== undefined) this.script.ask("get", key, this.soonAfter(atUs));
      return false;
    });
  }

  private soonAfter(atUs: number): number {
    return atUs + integer(this.random, 1, pick(this.random, [1, 20, 20, 200]) * US_PER_MS);
  }
}
