/**
 * Judges from one node's own state whether its repair, scrub or reaping is overdue, and names the
 * cause if the node knows it. The limits are those of `time_bounds.ts`.
 *
 * A bound counts from the node's start, and from the end of the last move of ranges or refill of a
 * disk. An *obstacle*, such as a member that is down, does not stop the clock, because the work
 * falls behind all the same. Once the obstacle is gone, the work gets more time, but at most one
 * more bound. Otherwise a member that keeps failing would hide work that never ends.
 *
 * A bound grows with the work to be done. But what piles up because the work fails buys no time, or
 * under steady writes the bound would grow faster than the clock. For example, if six keys a second
 * could not be copied to a full disk, and each added half a second, repair would never be overdue.
 * Work that is overdue gets no more time until it makes progress.
 */
import type { ReplicaStats } from "../dynamo/counters.ts";
import { sharesOf } from "../dynamo/membership/membership_plan.ts";
import type { Replica } from "../dynamo/replica.ts";
import type { Ring } from "../dynamo/ring/ring.ts";
import { type Micros, MICROS_PER_MS, type NodeId } from "../dynamo/types/ids.ts";
import { KNOBS, type Knobs } from "../dynamo/types/knobs.ts";
import {
  inPastTense,
  objectionIn,
  obstacleTo,
  treeTroubleIn,
  type Work,
  WORKS,
} from "./backlog_causes.ts";
import { type NodeSize, reapingMs, repairMs, scrubMs } from "./time_bounds.ts";

/** Work is never overdue sooner than this, so that short intervals leave time for a restart. */
const ALLOWED_MS_MIN = 60_000;
const FROZEN_MS = 2_000;

/** Work that is overdue. */
export interface Debt {
  readonly work: Work;
  /** For repair, the co-owner with which no comparison has succeeded. */
  readonly peer?: NodeId;
  /** When the work was last done or the node started, or when a grace time ended. */
  readonly owedAt: Micros;
  readonly behindMs: number;
  readonly allowedMs: number;
  /** The causes that the node knows, as clauses such as "anti-entropy is paused". */
  readonly causes: readonly string[];
}

/** How long ago the work was last done, for `/status`. Null stands for "not since the start". */
export interface Upkeep {
  /** For each co-owner. Empty if anti-entropy is off. */
  readonly comparedAgoMs: Readonly<Record<NodeId, number | null>>;
  readonly scrubbedAgoMs: number | null;
  /** Negative while the grace time lasts. Null if there is no tombstone, or no count of the keys. */
  readonly tombstonePastGraceMs: number | null;
}

/** What the backlog needs to know of the node's store. */
interface Store {
  readonly keys: number;
  readonly isFailing: boolean;
}

/** What the bounds need to know of the ring. */
interface Shape {
  readonly ring: Ring;
  readonly ranges: number;
  readonly coOwners: readonly NodeId[];
  /** How many times as many keys as this node the largest member owns. */
  readonly largest: number;
}

/** The state of the comparisons with one co-owner. */
interface Comparison {
  /** When a comparison last succeeded. */
  readonly at: Micros | null;
  /** The differing keys that have delayed the next success. How many are left is unknown. */
  missed: number;
  /** True if a comparison since `at` has gone through all its ranges, but some repairs failed. */
  hasLeftKeys: boolean;
}

export class Backlog {
  upkeep: Upkeep = { comparedAgoMs: {}, scrubbedAgoMs: null, tombstonePastGraceMs: null };
  overdue: readonly Debt[] = [];
  /** The obstacle to each kind of work, whether or not that work is overdue yet. */
  readonly obstacles = new Map<Work, string>();
  /**
   * The time left until reaping is overdue, and what has held the oldest tombstone back since its
   * grace time. Both mean nothing unless a tombstone is to be reaped.
   */
  reaping: { leftMs: number; objection: string | null } = { leftMs: 0, objection: null };
  private shape: Shape | null = null;
  private startedAt: Micros | null = null;
  private updatedAt: Micros = Infinity;
  /** The last time at which ranges were moving or a disk was being refilled, or else the start. */
  private movedAt: Micros = 0;
  private readonly lastObstacles = new Map<Work, { cause: string; beganAt: Micros; at: Micros }>();
  private isStoreFailing = false;
  /** The most keys that the node has had. The bounds must not shrink while tombstones go. */
  private keysMax = 0;
  private compared = new Map<NodeId, Comparison>();
  private keysHandled = 0;
  /** The keys that reaping has had to search since `from`, and the most live keys among them. */
  private toSearch = { from: 0, keys: 0, live: 0 };
  /** The oldest tombstone, and when it last got older, as it does in an import of deleted keys. */
  private oldest = { deleteAt: Infinity, arrivedAt: 0 };

  constructor(private readonly replica: Replica, private readonly knobs: Knobs = KNOBS) {}

  /** Brings the public fields up to date. Call it every second. */
  update(now: Micros, store: Store): this {
    const stats = this.replica.stats();
    this.startedAt ??= now;
    this.keysMax = Math.max(this.keysMax, store.keys);
    this.isStoreFailing = store.isFailing;
    const shape = this.followRing(now);
    this.followWork(now, shape, stats);
    this.followComparisons(shape, stats);
    const agoMs = (at: Micros | null): number | null =>
      at === null ? null : Math.round((now - at) / MICROS_PER_MS);
    this.upkeep = {
      comparedAgoMs: Object.fromEntries([...this.compared].map(([id, { at }]) => [id, agoMs(at)])),
      scrubbedAgoMs: agoMs(stats.antiEntropy.scrubbedAt),
      tombstonePastGraceMs: stats.keys && agoMs(this.graceEnd),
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
    const { keys } = stats;
    // A gap between two updates shows that the node itself was frozen, which is an obstacle too.
    const wasFrozen = now - this.updatedAt > FROZEN_MS * MICROS_PER_MS;
    for (const work of WORKS) {
      const obstacle = obstacleTo(work, this.replica, stats, coOwners);
      const lasting = this.obstacles.has(work) ? this.lastObstacles.get(work) : undefined;
      const beganAt = lasting?.beganAt ?? Math.min(now, this.updatedAt);
      if (obstacle === null) this.obstacles.delete(work);
      else this.obstacles.set(work, obstacle);
      const cause = obstacle ?? (wasFrozen ? "the node is frozen" : null);
      if (cause !== null) this.lastObstacles.set(work, { cause, beganAt, at: now });
    }
    this.updatedAt = now;
    if (keys === null) return;
    const deleteAt = keys.oldestDeleteAt ?? Infinity;
    const arrivedAt = deleteAt < this.oldest.deleteAt ? now : this.oldest.arrivedAt;
    this.oldest = { deleteAt, arrivedAt };
  }

  private followComparisons({ coOwners }: Shape, stats: ReplicaStats): void {
    const { antiEntropy: { last, underWay }, keysHandled, peers } = stats;
    const handled = keysHandled - this.keysHandled;
    this.keysHandled = keysHandled;
    const isOn = this.replica.config.antiEntropyIntervalMs !== 0;
    this.compared = new Map((isOn ? coOwners : []).map((peer) => {
      const { succeededAt: at = null, failure = null, keysFailed = 0 } = last[peer] ?? {};
      const known = this.compared.get(peer);
      const state = known?.at === at ? known : { at, missed: 0, hasLeftKeys: false };
      // The node compares with one co-owner at a time, so the others' differences delay it too.
      const awaitsTurn = failure === null && peers[peer]?.up !== false;
      if (!state.hasLeftKeys && (underWay === peer || awaitsTurn)) state.missed += handled;
      state.hasLeftKeys ||= failure === null && keysFailed > 0;
      return [peer, state];
    }));
  }

  /** When the grace time of the oldest tombstone of the last count ends; null if it found none. */
  private get graceEnd(): Micros | null {
    const { deleteAt } = this.oldest;
    return deleteAt === Infinity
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
      const allowedMs = known?.owedAt === owedAt
        ? known.allowedMs
        : Math.max(ALLOWED_MS_MIN, boundMs);
      const allowedUs = allowedMs * MICROS_PER_MS;
      const deadline = known ? owedAt + allowedUs : this.deadlineOf(work, owedAt, allowedUs);
      if (work === "reaping") {
        const objection = objectionIn(stats, this.since(work, owedAt));
        this.reaping = { leftMs: (deadline - now) / MICROS_PER_MS, objection };
      }
      if (now <= deadline) return;
      debts.push({
        work,
        ...peer && { peer },
        owedAt,
        behindMs: (now - owedAt) / MICROS_PER_MS,
        allowedMs,
        causes: this.causesOf(work, stats, now - allowedUs, owedAt + allowedUs, peer),
      });
    };
    let missedMax = 0;
    for (const [peer, { at, missed: all }] of this.compared) {
      const missed = Math.min(keys, all);
      missedMax = Math.max(missedMax, missed);
      judge("repair", at, repairMs(config, size, knobs, missed), peer);
    }
    if (config.antiEntropyIntervalMs !== 0 && config.scrubIntervalMs !== 0 && ranges > 0) {
      judge("scrub", stats.antiEntropy.scrubbedAt, scrubMs(config, size, knobs));
    }
    // While the keys are counted again, overdue reaping stays so, but no reaping becomes overdue.
    const isKnown = stats.keys !== null || this.overdue.some(({ work }) => work === "reaping");
    const { graceEnd } = this;
    if (config.reapIntervalMs !== 0 && graceEnd !== null && isKnown) {
      // A key's first owner reaps its tombstone, and may have the largest disk to search.
      const reaper = { ...size, keys: this.keysToSearch(now, graceEnd, stats) * largest };
      judge(
        "reaping",
        graceEnd,
        reapingMs({ ...config, tombstoneGraceMs: 0 }, reaper, knobs, missedMax),
      );
    }
    return debts;
  }

  /**
   * Returns the keys that the node had when the bound of reaping began, and the live keys that have
   * come since, unless reaping is held.
   */
  private keysToSearch(now: Micros, graceEnd: Micros, stats: ReplicaStats): number {
    const from = this.startOf("reaping", graceEnd);
    const live = stats.keys?.live ?? this.toSearch.live;
    const isHeld = this.obstacles.has("reaping") || this.reaping.objection !== null;
    if (from >= now || from !== this.toSearch.from) {
      this.toSearch = { from, keys: this.keysMax, live };
    } else if (live > this.toSearch.live && !isHeld) {
      this.toSearch = { from, keys: this.toSearch.keys + live - this.toSearch.live, live };
    }
    return this.toSearch.keys;
  }

  /**
   * Returns what explains overdue work. What happened before `from` explains nothing, and neither
   * does a past obstacle that began after the work was due, at `dueAt`.
   */
  private causesOf(
    work: Work,
    stats: ReplicaStats,
    from: Micros,
    dueAt: Micros,
    peer?: NodeId,
  ): string[] {
    const obstacle = obstacleTo(work, this.replica, stats, peer === undefined ? [] : [peer]);
    if (obstacle !== null) return [obstacle];
    const last = this.lastObstacles.get(work);
    const isCatchingUp = !this.obstacles.has(work) && last !== undefined && last.at >= from &&
      last.beganAt < dueAt;
    const symptom = work === "reaping"
      ? objectionIn(stats, this.since(work, from))
      : treeTroubleIn(stats, peer);
    return [
      symptom ?? (isCatchingUp && inPastTense(last.cause)),
      this.isStoreFailing && "the node's disk fails or is full",
      stats.isDiskSlow && "the node's disk is slow",
    ].filter((cause) => cause !== false);
  }

  /** Returns `from`, or the end of the last obstacle to the work if that is later. */
  private since(work: Work, from: Micros): Micros {
    return Math.max(from, this.lastObstacles.get(work)?.at ?? from);
  }

  /** Returns the time from which the bound of the work counts. */
  private startOf(work: Work, owedAt: Micros): Micros {
    return Math.max(owedAt, this.movedAt, work === "reaping" ? this.oldest.arrivedAt : 0);
  }

  private deadlineOf(work: Work, owedAt: Micros, allowedUs: Micros): Micros {
    const from = this.startOf(work, owedAt);
    const clearedAt = this.obstacles.has(work) ? from : this.since(work, from);
    return Math.min(clearedAt, from + allowedUs) + allowedUs;
  }
}

function shapeOf(ring: Ring, self: NodeId): Shape {
  const shares = sharesOf(ring);
  const { ranges = 0, share = 0 } = shares[self] ?? {};
  const most = Math.max(...Object.values(shares).map((each) => each.share));
  const largest = ranges === 0 ? 1 : most / share;
  return { ring, ranges, coOwners: ring.coOwnersOf(self).toSorted(), largest };
}
