/**
 * Holds reaping back while the members' clocks differ. One node dates a tombstone and another judges
 * its age, so a clock that is a day behind would cut a day off the grace time.
 *
 * Callers tell their time in gossip, in boot checks and in `reap.ask`. A node that hears a time more
 * than an hour from its own lets no tombstone go for one grace time. By then even the last tombstone
 * with a wrong date is old enough. So no node needs to know whose clock is wrong.
 */
import type { MembershipDocument } from "../membership/membership_state.ts";
import type { Registry } from "../membership/registry.ts";
import type { Boot } from "../types/boot.ts";
import type { ClusterConfig } from "../types/config.ts";
import { type Micros, MICROS_PER_MS, type NodeId } from "../types/ids.ts";
import type { Knobs } from "../types/knobs.ts";

interface WatchingNode {
  readonly boot: Boot;
  readonly config: ClusterConfig;
  readonly knobs: Knobs;
  readonly membership: { isActive(id: NodeId): boolean };
  readonly out: { readonly now: Micros };
  readonly registry: Registry;
}

/** The saved end of the wait may be this much too early, so that not each call causes a save. */
const UNSAVED_MS_MAX = 60_000;

export class ClockWatch {
  /** How far each peer's clock was ahead of this node's when it last called, in ms. */
  private readonly offsetsMs = new Map<NodeId, number>();
  /** When a clock last differed; null if that is over a grace time ago. */
  private differedAt: Micros | null = null;

  constructor(private readonly node: WatchingNode) {
    this.resume();
  }

  /** Goes on with the saved wait. The node calls this again at its start, when it knows the time. */
  resume(): void {
    const { boot, out } = this.node;
    const agreedMs = boot.membership?.clocksAgreedMs;
    if (agreedMs !== undefined) this.differedAt = out.now - agreedMs * MICROS_PER_MS;
  }

  onTimeOf(peer: NodeId, time: Micros | undefined): void {
    const { knobs, membership, out, registry } = this.node;
    if (time === undefined || !membership.isActive(peer)) return;
    const offsetMs = (time - out.now) / MICROS_PER_MS;
    this.offsetsMs.set(peer, offsetMs);
    if (Math.abs(offsetMs) <= knobs.clockOffsetMsMax) return;
    const isNews = this.agreedMs(out.now) > UNSAVED_MS_MAX;
    this.differedAt = out.now;
    if (isNews) registry.save();
  }

  /** Saves how long the clocks have agreed, so that a restart does not begin the wait anew. */
  onTick(): void {
    const { out, registry } = this.node;
    if (this.differedAt === null) return;
    if (!this.holdsReapingBack(out.now)) this.differedAt = null;
    registry.save();
  }

  holdsReapingBack(now: Micros): boolean {
    return this.agreedMs(now) <= this.node.config.tombstoneGraceMs;
  }

  /** The offset of each member whose time this node has heard. */
  get offsets(): [peer: NodeId, aheadMs: number][] {
    return [...this.offsetsMs];
  }

  keepOnly(peers: ReadonlySet<NodeId>): void {
    for (const peer of this.offsetsMs.keys()) if (!peers.has(peer)) this.offsetsMs.delete(peer);
  }

  /** A duration is saved, and not a time, because the next start may be with a corrected clock. */
  document(): Pick<MembershipDocument, "clocksAgreedMs"> {
    return this.differedAt === null ? {} : { clocksAgreedMs: this.agreedMs(this.node.out.now) };
  }

  private agreedMs(now: Micros): number {
    return Math.floor(Math.abs(now - (this.differedAt ?? Infinity)) / MICROS_PER_MS);
  }
}
