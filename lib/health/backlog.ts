/**
 * Judges from one node's own state whether its repair, scrub or reaping is overdue, and names the
 * cause if the node knows it. The limits are those of `time_bounds.ts`.
 *
 * A bound counts from the node's start, and from the end of the last move of ranges or refill of a
 * disk. An *obstacle*, such as a member that is down, does not stop the clock, because the work
 * falls behind all the same. Once the obstacle is gone, the work gets more time, but at most one
 * more bound. Otherwise a member that keeps failing would hide work that never ends.
 *
 * Work that is overdue gets no more time, so its warning lasts until the work has caught up.
 */
import type { ReplicaStats } from "../dynamo/counters.ts";
import { sharesOf } from "../dynamo/membership/membership_plan.ts";
import type { Replica } from "../dynamo/replica.ts";
import type { Ring } from "../dynamo/ring/ring.ts";
import { type Micros, MICROS_PER_MS, type NodeId } from "../dynamo/types/ids.ts";
import { KNOBS, type Knobs } from "../dynamo/types/knobs.ts";
import { causeOf, obstacleTo, type Work, WORKS } from "./backlog_causes.ts";
import { type NodeSize, reapingMs, repairMs, scrubMs } from "./time_bounds.ts";

/** Work is never overdue sooner than this, so that short intervals leave time for a restart. */
const ALLOWED_MS_MIN = 60_000;
const FROZEN_MS = 2_000;

/** Work that is overdue. */
export interface Debt {
  readonly work: Work;
  /** For repair, the co-owner with which no comparison has succeeded. */
  readonly peer?: NodeId;
  /** The time since the work was last done or the node started, or since a grace time ended. */
  readonly behindMs: number;
  readonly allowedMs: number;
  /** The cause as a clause, such as "n3 is down"; null if the node does not know it. */
  readonly cause: string | null;
}

/** How long ago the work was last done, for `/status`. Null stands for "not since the start". */
export interface Upkeep {
  /** For each co-owner. Empty if anti-entropy is off. */
  readonly comparedAgoMs: Readonly<Record<NodeId, number | null>>;
  readonly scrubbedAgoMs: number | null;
  /** Negative while the grace time lasts. Null if there is no tombstone, or no count of the keys. */
  readonly tombstonePastGraceMs: number | null;
}

/** What the bounds need to know of the ring. */
interface Shape {
  readonly ring: Ring;
  readonly ranges: number;
  readonly coOwners: readonly NodeId[];
  /** How many times as many keys as this node the largest member owns. */
  readonly largest: number;
}

export class Backlog {
  upkeep: Upkeep = { comparedAgoMs: {}, scrubbedAgoMs: null, tombstonePastGraceMs: null };
  overdue: readonly Debt[] = [];
  /** The obstacle to each kind of work, whether or not that work is overdue yet. */
  readonly obstacles = new Map<Work, string>();
  /** The time left until reaping is overdue. It means nothing unless a tombstone is to be reaped. */
  reapingLeftMs = 0;
  private shape: Shape | null = null;
  private startedAt: Micros | null = null;
  private updatedAt: Micros = Infinity;
  /** The last time at which ranges were moving or a disk was being refilled, or else the start. */
  private movedAt: Micros = 0;
  private readonly obstructedAt = new Map<Work, Micros>();
  /** The most keys that the node has had. The bounds must not shrink while tombstones go. */
  private keysMax = 0;
  /** For each co-owner: its last good comparison, and the node's `keysDiffering` at that time. */
  private compared = new Map<NodeId, { at: Micros | null; keysDiffering: number }>();
  /** The oldest tombstone, and when it last got older, as it does in an import of deleted keys. */
  private oldest = { deleteAt: Infinity, arrivedAt: 0 };

  constructor(private readonly replica: Replica, private readonly knobs: Knobs = KNOBS) {}

  /** Brings the public fields up to date. Call it every second. `keys` counts the disk's records. */
  update(now: Micros, keys: number): this {
    const stats = this.replica.stats();
    this.startedAt ??= now;
    this.keysMax = Math.max(this.keysMax, keys);
    const shape = this.followRing(now);
    this.followWork(now, shape, stats);
    const agoMs = (at: Micros | null): number | null =>
      at === null ? null : Math.round((now - at) / MICROS_PER_MS);
    this.upkeep = {
      comparedAgoMs: Object.fromEntries([...this.compared].map(([id, { at }]) => [id, agoMs(at)])),
      scrubbedAgoMs: agoMs(stats.antiEntropy.scrubbedAt),
      tombstonePastGraceMs: agoMs(this.graceEndOf(stats)),
    };
    this.overdue = this.debts(now, shape, stats);
    return this;
  }

  private followRing(now: Micros): Shape {
    const { replica } = this;
    const { ring, membership, recovery, self } = replica;
    const isMoving = ring.steps.length > 0 || !membership.isActive(self) ||
      recovery.status !== "settled" || membership.peers.some((id) => replica.isRefilling(id));
    if (isMoving || ring.version !== this.shape?.ring.version) this.movedAt = now;
    if (this.shape?.ring !== ring) this.shape = shapeOf(ring, self);
    return this.shape;
  }

  private followWork(now: Micros, { coOwners }: Shape, stats: ReplicaStats): void {
    const { antiEntropy, keysDiffering, keys } = stats;
    // A gap between two updates shows that the node itself was frozen, which is an obstacle too.
    const wasFrozen = now - this.updatedAt > FROZEN_MS * MICROS_PER_MS;
    this.updatedAt = now;
    for (const work of WORKS) {
      const obstacle = obstacleTo(work, this.replica, stats, coOwners);
      if (obstacle === null) this.obstacles.delete(work);
      else this.obstacles.set(work, obstacle);
      if (obstacle !== null || wasFrozen) this.obstructedAt.set(work, now);
    }
    const isOn = this.replica.config.antiEntropyIntervalMs !== 0;
    this.compared = new Map((isOn ? coOwners : []).map((peer) => {
      const at = antiEntropy.last[peer]?.succeededAt ?? null;
      const known = this.compared.get(peer);
      return [peer, known?.at === at ? known : { at, keysDiffering }];
    }));
    if (keys === null) return;
    const deleteAt = keys.oldestDeleteAt ?? Infinity;
    const arrivedAt = deleteAt < this.oldest.deleteAt ? now : this.oldest.arrivedAt;
    this.oldest = { deleteAt, arrivedAt };
  }

  /** Returns when the grace time of the oldest tombstone ends; null if none is known. */
  private graceEndOf({ keys }: ReplicaStats): Micros | null {
    const deleteAt = keys?.oldestDeleteAt ?? null;
    return deleteAt === null
      ? null
      : deleteAt + this.replica.config.tombstoneGraceMs * MICROS_PER_MS;
  }

  private debts(now: Micros, { ranges, coOwners, largest }: Shape, stats: ReplicaStats): Debt[] {
    const { knobs, keysMax: keys, replica: { config, membership } } = this;
    const size: NodeSize = {
      keys,
      ranges,
      coOwners: coOwners.length,
      peers: membership.peers.length,
    };
    const debts: Debt[] = [];
    const judge = (work: Work, doneAt: Micros | null, boundMs: number, peer?: NodeId): void => {
      const owedAt = doneAt ?? this.startedAt ?? now;
      const known = this.overdue.find((debt) => debt.work === work && debt.peer === peer);
      const allowedMs = known?.allowedMs ?? Math.max(ALLOWED_MS_MIN, boundMs);
      const allowedUs = allowedMs * MICROS_PER_MS;
      const deadline = known ? owedAt + allowedUs : this.deadlineOf(work, owedAt, allowedUs);
      if (work === "reaping") this.reapingLeftMs = (deadline - now) / MICROS_PER_MS;
      if (now <= deadline) return;
      const cause = causeOf(work, this.replica, stats, { peer, recentAt: now - allowedUs });
      debts.push({
        work,
        ...peer && { peer },
        behindMs: (now - owedAt) / MICROS_PER_MS,
        allowedMs,
        cause,
      });
    };
    // The node cannot know how many copies are missing. What delays its comparisons are the
    // differences that they have found.
    let missedMax = 0;
    for (const [peer, { at, keysDiffering }] of this.compared) {
      const missed = Math.min(keys, stats.keysDiffering - keysDiffering);
      missedMax = Math.max(missedMax, missed);
      judge("repair", at, repairMs(config, size, knobs, missed), peer);
    }
    if (config.antiEntropyIntervalMs !== 0 && config.scrubIntervalMs !== 0 && ranges > 0) {
      judge("scrub", stats.antiEntropy.scrubbedAt, scrubMs(config, size, knobs));
    }
    const graceEnd = this.graceEndOf(stats);
    if (config.reapIntervalMs !== 0 && graceEnd !== null) {
      // A key's first owner reaps its tombstone, and may have the largest disk to search.
      const reaper = { ...size, keys: keys * largest };
      judge(
        "reaping",
        graceEnd,
        reapingMs({ ...config, tombstoneGraceMs: 0 }, reaper, knobs, missedMax),
      );
    }
    return debts;
  }

  private deadlineOf(work: Work, owedAt: Micros, allowedUs: Micros): Micros {
    const from = Math.max(owedAt, this.movedAt, work === "reaping" ? this.oldest.arrivedAt : 0);
    const clearedAt = this.obstacles.has(work) ? from : this.obstructedAt.get(work) ?? from;
    return Math.min(Math.max(from, clearedAt), from + allowedUs) + allowedUs;
  }
}

function shapeOf(ring: Ring, self: NodeId): Shape {
  const shares = sharesOf(ring);
  const { ranges = 0, share = 0 } = shares[self] ?? {};
  const most = Math.max(...Object.values(shares).map((each) => each.share));
  const largest = ranges === 0 ? 1 : most / share;
  return { ring, ranges, coOwners: ring.coOwnersOf(self).sort(), largest };
}
