/**
 * Tracks two facts for each range on this disk. `copying.ts` acts on them.
 *
 * The first is which owners the range must still be copied from. One source is not enough: if n1
 * and n2 acknowledged a write and n2 lost its disk, a copy from n3 would miss the write. So n2
 * copies from every other owner, and if n1 is down, waits until n1 is back or removed.
 *
 * The second is whether the range was ever *complete* here. If n1, n2 and n3 all start on empty
 * disks, their copies from each other succeed, and yet they must not call the keys absent. So a
 * range becomes complete by a copy from a disk on which it was complete. Otherwise it is *lost*,
 * until the missing disks hand their records back or an operator accepts the loss.
 */
import type { Membership } from "../membership/membership.ts";
import type { MembershipDocument } from "../membership/membership_state.ts";
import type { Position } from "../ring/position.ts";
import type { Ring } from "../ring/ring.ts";
import type { MissingDisk } from "../types/doubt.ts";
import type { NodeId } from "../types/ids.ts";
import { lifeOfDirectory, removedDisks } from "./lives.ts";

/** In order of precedence: a copy with several reasons gets the first. */
const REASONS = ["refill", "new-owner", "removal", "loss"] as const;

/** One range being copied from all its other owners. */
interface Copy {
  /**
   * Why the range is copied. With the first two reasons, the disk is not trusted for it meanwhile.
   *
   * - `refill`: this disk has replaced another, or is a backup.
   * - `new-owner`: this node became an owner without a transfer, for example when one register
   *   overrode another that its writer had not heard of. Or the range got a new owner before it was
   *   complete here, so an earlier copy may have asked the wrong owners.
   * - `removal`: an owner has gone without a successor, so some writes have one copy fewer.
   * - `loss`: the range was never complete here, and another owner reports that it has the range.
   */
  readonly reason: (typeof REASONS)[number];
  /** The other owners, without removed ones. */
  readonly others: readonly NodeId[];
  /** The owners still to be copied from, in the order in which they are tried. */
  readonly sources: readonly NodeId[];
  /** The disks of the owners that have gone without a successor. */
  readonly removed: readonly MissingDisk[];
  /** The missing disks that other owners have reported. They count towards a doubt. */
  readonly seen: readonly MissingDisk[];
  /** True once the range was copied from a disk on which it was complete. */
  readonly hasCompleteSource: boolean;
}

/** The overlap of a range of the new ring with one range of the previous ring. */
interface Part {
  /** The part's owners in the previous ring. */
  readonly had: readonly NodeId[];
  /** True if this node has become an owner of the part without receiving its data. */
  readonly isUncopied: boolean;
  readonly isIncomplete: boolean;
  readonly copy: Copy | undefined;
}

/**
 * The progress of a refill; `done` also if there is none. In `untold` the node is still catching up
 * with the membership. A removal that is news to it may have been repaired long ago, so the removed
 * disk is not counted as missing.
 */
type Stage = "untold" | "filling" | "done";

type Stored = Pick<MembershipDocument, "neverComplete" | "unreplaced">;

export class Holdings {
  /** By the start of the range, in the order in which they are tried. */
  readonly copies = new Map<Position, Copy>();
  /** The starts of ranges that this node owns or has copied, and that were never complete here. */
  private incomplete: Set<Position>;

  /** `isComplete` decides for a disk with no `neverComplete` list: it has all ranges, or none. */
  constructor(
    private readonly membership: Membership,
    private readonly self: NodeId,
    { neverComplete, unreplaced = [] }: Stored,
    isComplete: boolean,
  ) {
    this.incomplete = new Set(neverComplete ?? (isComplete ? [] : this.owned));
    // Resume the copies after a removal. Their ranges need not be stored: an owner lacks a
    // successor only if every member owns every range, so all ranges are affected.
    if (unreplaced.length === 0) return;
    for (const start of this.owned) this.begin(start, "removal", { removed: unreplaced });
  }

  private get owned(): Position[] {
    const { ring } = this.membership;
    return ring.rangesOf(this.self).map((range) => ring.range(range).start);
  }

  /** The other owners of the range, without removed ones. */
  othersAt(start: Position): NodeId[] {
    const { membership, self } = this;
    return membership.ring.primaries(membership.ring.rangeAt(start))
      .filter((id) => id !== self && !membership.isGone(id));
  }

  /** The starts of the ranges that this node owns and that were never complete on this disk. */
  get neverComplete(): Position[] {
    return this.isAllComplete ? [] : this.owned.filter((start) => this.wasNeverComplete(start));
  }

  get isAllComplete(): boolean {
    return this.incomplete.size === 0;
  }

  wasNeverComplete(start: Position): boolean {
    return this.incomplete.has(start);
  }

  setComplete(start: Position, isComplete: boolean): void {
    if (isComplete) this.incomplete.delete(start);
    else this.incomplete.add(start);
  }

  /** Marks all owned ranges as never complete: the disk was mistaken for a founder's first. */
  forget(): void {
    this.incomplete = new Set(this.owned);
  }

  /** True if the disk must not be trusted for the range until its copy has ended. */
  isFilling(start: Position): boolean {
    const reason = this.copies.get(start)?.reason;
    return reason === "refill" || reason === "new-owner";
  }

  hasCopyFor(...reasons: readonly Copy["reason"][]): boolean {
    for (const { reason } of this.copies.values()) if (reasons.includes(reason)) return true;
    return false;
  }

  /**
   * Begins to copy all owned ranges. `missingWith` gives the missing disks that an owner reported
   * when it copied from this disk: see `Copying.copiers`.
   */
  refill(missingWith: (owner: NodeId) => readonly MissingDisk[]): void {
    this.membership.forgetFilled();
    for (const start of this.owned) {
      this.begin(start, "refill", { seen: this.othersAt(start).flatMap(missingWith) });
    }
  }

  begin(start: Position, reason: Copy["reason"], known: Partial<Copy> = {}): void {
    const fresh = {
      sources: this.othersAt(start),
      removed: [],
      seen: [],
      hasCompleteSource: false,
    };
    this.copies.set(start, { ...fresh, ...known, others: fresh.sources, reason });
  }

  /** Everything that the owner held of the range is on this disk. */
  onMerged(
    start: Position,
    owner: NodeId,
    isComplete: boolean,
    seen: readonly MissingDisk[],
  ): void {
    const copy = this.copies.get(start);
    if (copy === undefined) return;
    // A refill marks the range complete at once, because the source may lose its own disk before
    // the refill ends, and then needs a complete disk to copy from. That is safe for reads, which
    // `isFilling` still blocks. A `loss` copy has no such block, and must wait for `end`.
    if (isComplete && copy.reason === "refill") this.setComplete(start, true);
    this.copies.set(start, {
      ...copy,
      sources: copy.sources.filter((id) => id !== owner),
      seen: [...copy.seen, ...seen],
      hasCompleteSource: copy.hasCompleteSource || isComplete,
    });
  }

  /** Copying from the owner has failed: other ranges and other owners are tried first. */
  onFailed(start: Position, owner: NodeId): void {
    const copy = this.copies.get(start);
    if (copy === undefined || !copy.sources.includes(owner)) return;
    const others = copy.sources.filter((id) => id !== owner);
    this.copies.delete(start);
    this.copies.set(start, { ...copy, sources: [...others, owner] });
  }

  /** Ends a copy that has no source left. */
  end(start: Position): void {
    if (this.copies.get(start)?.hasCompleteSource === true) this.setComplete(start, true);
    this.copies.delete(start);
  }

  /**
   * Carries the state over to a new ring, in which ranges may be split, joined or owned by others.
   * A new range inherits from the old ranges that it overlaps: it is incomplete if any part was, or
   * if this node got any part without a transfer.
   */
  onRing(before: Ring, after: Ring, stage: Stage): void {
    const { membership, self, incomplete } = this;
    const copies = new Map(this.copies);
    this.copies.clear();
    this.incomplete = new Set();
    for (const range of incomplete.size === 0 ? after.rangesOf(self) : after.ranges) {
      const isOwned = after.primaries(range).includes(self);
      const parts = before.partsOf(after.range(range)).map((part): Part => {
        const former = before.rangeAt(part.start);
        const [had, { start }] = [before.primaries(former), before.range(former)];
        const isUncopied = isOwned && !had.includes(self) && !membership.isFilled(part);
        const wasGivenUp = !isOwned && had.includes(self);
        const isIncomplete = isUncopied || (incomplete.has(start) && !wasGivenUp);
        return { had, isUncopied, isIncomplete, copy: copies.get(start) };
      });
      const { start } = after.range(range);
      if (parts.some(({ isIncomplete }) => isIncomplete)) this.incomplete.add(start);
      if (isOwned) this.copyAfter(parts, start, after.primaries(range), stage);
    }
  }

  /** Begins the copy that a range with these parts needs, if any. */
  private copyAfter(
    parts: readonly Part[],
    start: Position,
    owners: readonly NodeId[],
    stage: Stage,
  ): void {
    const { membership, self } = this;
    const isFilling = stage !== "done";
    // An owner that leaves may fail to hand its copies over. So the others copy as after a removal.
    const diskOf = (id: NodeId): MissingDisk =>
      removedDisks(membership, [id])[0] ??
        { id, ...lifeOfDirectory(membership.entry(id)?.member.dataId) };
    // A node that has just received the range copies it too, if the same register also drops
    // another owner without a successor.
    const removedFrom = ({ had, isUncopied, copy }: Part): MissingDisk[] => [
      ...copy?.removed ?? [],
      ...!isUncopied && had.length > owners.length
        ? had.filter((id) => !owners.includes(id)).map(diskOf)
        : [],
    ];
    const needs: Record<Copy["reason"], (part: Part) => boolean> = {
      "refill": ({ isUncopied }) => isUncopied && isFilling,
      "new-owner": ({ had, isUncopied, isIncomplete }) =>
        isUncopied ||
        ((isFilling || isIncomplete) && had.includes(self) &&
          owners.some((id) => !had.includes(id))),
      "removal": (part) => removedFrom(part).length > 0,
      "loss": () => false,
    };
    const reason = REASONS
      .find((each) => parts.some((part) => part.copy?.reason === each || needs[each](part)));
    if (reason === undefined) return;
    // A new owner may hold more than the one before it, so only an unchanged range keeps its
    // progress.
    const [{ had, copy }] = parts as [Part];
    // Equal lists of owners are not enough:
    // 1. n1 refills. n2 is removed, so n1 drops it as a source and counts its disk as missing.
    // 2. n2 is admitted again on an empty disk before the range has moved.
    // 3. n2 no longer counts as removed. Unless n1 asks n2 again, n1 overlooks that missing disk.
    const isSame = had.join() === owners.join() &&
      this.othersAt(start).every((id) => copy?.others.includes(id));
    const kept = parts.length === 1 && isSame ? copy : undefined;
    const sources = (kept?.sources ?? this.othersAt(start)).filter((id) => !membership.isGone(id));
    const removed = stage === "untold" ? [] : parts.flatMap(removedFrom);
    this.begin(start, reason, { ...kept, sources, removed });
  }

  document(): Stored {
    const removed = [...this.copies.values()].flatMap((copy) => copy.removed);
    const unreplaced = [...new Map(removed.map((disk) => [disk.id, disk])).values()];
    const neverComplete = [...this.incomplete].toSorted();
    return unreplaced.length === 0 ? { neverComplete } : { neverComplete, unreplaced };
  }
}
