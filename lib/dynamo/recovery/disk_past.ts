/**
 * For which of its ranges this disk has ever been complete. Empty disks that copy from each other
 * prove nothing: a disk becomes complete only by copying from one that was, or because an operator
 * accepts the loss (`lost_ranges.ts`).
 *
 * A founder's first disk is complete, and so is a disk that was once `whole`. Any other lists its
 * exceptions in the membership document, so that they are durable together with the ring.
 */
import type { Membership } from "../membership/membership.ts";
import type { MembershipDocument } from "../membership/membership_state.ts";
import type { Interval } from "../ring/ownership.ts";
import type { Position } from "../ring/position.ts";
import type { Ring } from "../ring/ring.ts";
import type { Boot } from "../types/boot.ts";
import type { Micros } from "../types/ids.ts";
import type { InitialClusterConfig } from "../types/initial_config.ts";

/** What a start finds on the disk. */
type Found =
  & Pick<Boot, "self" | "dataId">
  & { readonly [Name in "condition" | "wasWhole" | "membership"]?: Boot[Name] | undefined };

export class DiskPast {
  /** The starts of ranges that this node owns or has copied, and that were never complete here. */
  private starts: Set<Position>;
  /** False if a document without the list would mean that no range was ever complete. */
  wasWhole: boolean;
  /** Only the initial configuration says that this is a founder's first disk. Peers may know better. */
  isPresumedFirst: boolean;
  /**
   * True for a new disk in a member's place until it has met a member that knows the cluster's era.
   * Its own era says nothing about its age: see `disk_age.ts`.
   */
  isBlank: boolean;
  /** When this start last found that another disk of this node may have writes that no member has. */
  foundAt: Micros = -Infinity;
  private readonly wasMember: boolean;

  constructor(
    private readonly boot: Found,
    { members }: InitialClusterConfig,
    private readonly membership: Membership,
  ) {
    const { self, dataId, condition, wasWhole, membership: stored } = boot;
    const listed = stored?.neverComplete;
    const isKnownWhole = condition === "whole" || wasWhole === true;
    // An initial configuration that was written by hand names no directories.
    const entries = [members.find(({ id }) => id === self), membership.entry(self)?.member];
    this.isPresumedFirst = !isKnownWhole && listed === undefined &&
      entries.every((member) => member !== undefined && (member.dataId ?? dataId) === dataId);
    this.wasWhole = isKnownWhole || this.isPresumedFirst;
    this.starts = new Set(listed ?? (this.wasWhole ? [] : this.ownedStarts()));
    this.isBlank = stored === undefined ? !this.wasWhole : stored.blank === true;
    this.wasMember = membership.isActive(self);
  }

  private ownedStarts(): Position[] {
    const { ring } = this.membership;
    return ring.rangesOf(this.boot.self).map((range) => ring.range(range).start);
  }

  /** The starts of the ranges that this node owns and that were never complete on this disk. */
  get neverComplete(): Position[] {
    return this.starts.size === 0 ? [] : this.ownedStarts().filter((start) => this.lacks(start));
  }

  get isEmpty(): boolean {
    return this.starts.size === 0;
  }

  /** True if the range that starts there was never complete on this disk. */
  lacks(start: Position): boolean {
    return this.starts.has(start);
  }

  /** The disk has all of the range from one that was complete. True if that is news. */
  onComplete(start: Position): boolean {
    return this.starts.delete(start);
  }

  /** The node takes the range over from disks of which none was ever complete. */
  onTakenIncomplete(start: Position): void {
    this.starts.add(start);
  }

  /** Peers have known an earlier disk of this node. True if that is news. */
  onNotFirst(): boolean {
    if (!this.isPresumedFirst) return false;
    this.isPresumedFirst = this.wasWhole = false;
    this.starts = new Set(this.ownedStarts());
    return true;
  }

  /** A range that has become this node's own without a transfer was never complete here. */
  onRing(before: Ring, after: Ring): void {
    const { membership, boot: { self } } = this;
    // Only a member can have told this node that it is one.
    if (!this.wasMember && membership.isActive(self)) this.isBlank = false;
    const lacks = (part: Interval, isOwned: boolean): boolean => {
      const former = before.rangeAt(part.start);
      const wasLacking = this.lacks(before.range(former).start);
      return before.primaries(former).includes(self)
        ? isOwned && wasLacking
        : wasLacking || (isOwned && !membership.isFilled(part));
    };
    const ranges = this.isEmpty ? after.rangesOf(self) : [...after.ranges];
    const lacking = ranges.filter((range) => {
      const isOwned = after.primaries(range).includes(self);
      return before.partsOf(after.range(range)).some((part) => lacks(part, isOwned));
    });
    this.starts = new Set(lacking.map((range) => after.range(range).start));
  }

  /** This part of the membership document. */
  document(): Pick<MembershipDocument, "neverComplete" | "blank"> {
    return {
      ...(this.wasWhole && this.isEmpty ? {} : { neverComplete: [...this.starts].toSorted() }),
      ...(this.isBlank && this.membership.era === 0 ? { blank: true } : {}),
    };
  }
}
