/**
 * The network: the delay of each message, and the effect of the active rules on it.
 *
 * Delays follow the four legs of WARS. They are drawn for each message on the caller's side, from the
 * caller's own generator, just as `nodes/` injects them.
 */
import { type Distribution, legDelayMs, type Legs, type MessageLeg } from "../random/latency.ts";
import type { SeededRandom } from "../random/seeded.ts";
import {
  BandwidthRule,
  type InTransit,
  type LinkRule,
  PASS,
  usOf,
  type Verdict,
} from "./link_rules.ts";
import type { ZoneLatency } from "../random/zone_latency.ts";

/** The most messages that rules can hold back at once. Further messages are dropped instead. */
const HELD_MAX = 100_000;

interface Held<T> {
  readonly rule: number;
  readonly message: InTransit;
  readonly packet: T;
}

export interface NetworkCounters {
  messages: number;
  dropped: number;
  refused: number;
  held: number;
  /** The number of messages that a fault has delayed. */
  delayed: number;
  duplicated: number;
}

type Zone = string | undefined;

export interface Regions {
  readonly latency: ZoneLatency;
  readonly clientZone: Zone;
}

export class Network<T> {
  readonly counters: NetworkCounters = {
    messages: 0,
    dropped: 0,
    refused: 0,
    held: 0,
    delayed: 0,
    duplicated: 0,
  };
  /** The ids of the rules that have affected at least one message. */
  readonly effectiveRules = new Set<number>();
  private readonly rules = new Map<number, LinkRule>();
  /**
   * The rule for the links' normal bandwidth; null if that is unlimited. It is not a fault, and is
   * never lifted.
   */
  private bandwidth: LinkRule | null = null;
  private held: Held<T>[] = [];

  constructor(
    private readonly legs: Legs,
    private readonly clients: Distribution,
    private readonly regions?: Regions,
  ) {}

  clone(): Network<T> {
    const copy = new Network<T>(this.legs, this.clients, this.regions);
    Object.assign(copy.counters, this.counters);
    for (const [id, rule] of this.rules) copy.rules.set(id, rule.clone());
    for (const id of this.effectiveRules) copy.effectiveRules.add(id);
    copy.bandwidth = this.bandwidth?.clone() ?? null;
    copy.held = [...this.held];
    return copy;
  }

  get heldCount(): number {
    return this.held.length;
  }

  /** Draws the delay of a message between two nodes, in µs. */
  delayUs(leg: MessageLeg, from: Zone, to: Zone, random: SeededRandom): number {
    const regional = this.regions?.latency.between(from, to);
    const isNear = from !== undefined && from === to;
    return usOf(regional?.sample(random) ?? legDelayMs(this.legs, leg, random, isNear));
  }

  /**
   * Draws the delay of a client's request to a node in this zone, or of the node's answer, in µs.
   */
  clientDelayUs(message: "request" | "answer", zone: Zone, random: SeededRandom): number {
    const { latency, clientZone } = this.regions ?? {};
    const regional = message === "request"
      ? latency?.between(clientZone, zone)
      : latency?.between(zone, clientZone);
    return usOf((regional ?? this.clients).sample(random));
  }

  /** True if any rule is active. If none is, every message passes, and callers can skip `judge`. */
  get hasRules(): boolean {
    return this.rules.size > 0 || this.bandwidth !== null;
  }

  /**
   * Applies the rules to the message in turn. Their delays add up, but the first rule that holds,
   * drops or refuses the message decides alone. A held message is kept until its rule is lifted.
   */
  judge(message: InTransit, now: number, packet: T): Verdict {
    let laterUs = 0;
    let copyAfterUs: number | undefined;
    for (const [id, rule] of this.rules) {
      const verdict = rule.judge(message, now);
      if (verdict.kind === "pass") continue;
      this.effectiveRules.add(id);
      switch (verdict.kind) {
        case "deliver":
          laterUs += verdict.laterUs;
          copyAfterUs ??= verdict.copyAfterUs;
          break;
        case "hold":
          return this.hold({ rule: id, message, packet });
        case "drop":
          this.counters.dropped++;
          return verdict;
        case "refuse":
          this.counters.refused++;
          return verdict;
      }
    }
    if (laterUs > 0) this.counters.delayed++;
    // The bandwidth comes last, so that a message which a fault holds back uses its link only once.
    const carried = this.bandwidth?.judge(message, now) ?? PASS;
    if (carried.kind === "drop") {
      this.counters.dropped++;
      return carried;
    }
    if (carried.kind === "deliver") laterUs += carried.laterUs;
    if (copyAfterUs !== undefined) {
      this.counters.duplicated++;
      return { kind: "deliver", laterUs, copyAfterUs };
    }
    return laterUs === 0 ? PASS : { kind: "deliver", laterUs };
  }

  /** Limits the bandwidth of each link between two nodes, in each direction, from now on. */
  limitBandwidth(bytesPerSecond: number): void {
    this.bandwidth = new BandwidthRule({}, bytesPerSecond);
  }

  addRule(id: number, rule: LinkRule): void {
    this.rules.set(id, rule);
  }

  /** Removes the rule. Returns the messages that it held back, in order. */
  liftRule(id: number): { readonly message: InTransit; readonly packet: T }[] {
    this.rules.delete(id);
    const released = this.held.filter((held) => held.rule === id);
    this.held = this.held.filter((held) => held.rule !== id);
    return released;
  }

  private hold(held: Held<T>): Verdict {
    if (this.held.length >= HELD_MAX) {
      this.counters.dropped++;
      return { kind: "drop" };
    }
    this.counters.held++;
    this.held.push(held);
    return { kind: "hold" };
  }
}
