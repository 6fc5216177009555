/**
 * What this disk holds of each range: whether it was ever complete here, and which owners it still has to
 * be copied from. An owner that cannot be reached may hold the only other copy of something, so a copy
 * waits until that owner is back or removed.
 *
 * Empty disks that copy from each other prove nothing. A range becomes complete only by a copy from a disk
 * on which it was, or because an operator accepts the loss.
 */
import type { Membership } from "../membership/membership.ts";
import type { MembershipDocument } from "../membership/membership_state.ts";
import type { Position } from "../ring/position.ts";
import type { Ring } from "../ring/ring.ts";
import type { MissingDisk } from "../types/doubt.ts";
import type { NodeId } from "../types/ids.ts";
import { lifeOfDirectory, removedDisks } from "./lives.ts";

/** The gravest first. */
const REASONS = ["refill", "new-owner", "removal", "loss"] as const;

/** One range being copied from all its other owners. */
interface Copy {
  /**
   * - `refill`: this disk has taken the place of another, and counts for no read of the range.
   * - `new-owner`: a register has made this node an owner without a transfer, as when it has won over an
   *   unheard one. Or the range has got another owner before it was complete here, so an earlier copy may
   *   have run under an outdated ring. It counts for no read either.
   * - `removal`: an owner has gone without a successor, so some writes have one copy less.
   * - `loss`: the range was never complete here, and another owner has it.
   */
  readonly reason: (typeof REASONS)[number];
  /** The other owners, without removed ones. */
  readonly others: readonly NodeId[];
  /** The owners that are left, the next one first. */
  readonly sources: readonly NodeId[];
  /** The disks of owners without a successor that it makes up for. */
  readonly removed: readonly MissingDisk[];
  /** The disks that other owners were making up for when they were copied from. */
  readonly seen: readonly MissingDisk[];
  readonly hasCompleteSource: boolean;
}

/** A piece of a range, as it was under the ring before. */
interface Part {
  /** Its owners. */
  readonly had: readonly NodeId[];
  /** It has become this node's own without a transfer. */
  readonly isUncopied: boolean;
  readonly isIncomplete: boolean;
  readonly copy: Copy | undefined;
}

/** How far a refill is. While the disk is `untold`, a ring may show removals that were made up for long ago. */
type Stage = "untold" | "filling" | "done";

type Stored = Pick<MembershipDocument, "neverComplete" | "unreplaced">;

export class Holdings {
  /** By the start of the range, in the order in which they are tried. */
  readonly copies = new Map<Position, Copy>();
  /** The starts of ranges that this node owns or has copied, and that were never complete here. */
  private incomplete: Set<Position>;

  /** `isComplete`: whether the disk has its ranges if it lists none. */
  constructor(
    private readonly membership: Membership,
    private readonly self: NodeId,
    { neverComplete, unreplaced = [] }: Stored,
    isComplete: boolean,
  ) {
    this.incomplete = new Set(neverComplete ?? (isComplete ? [] : this.owned));
    // Owners go without a successor only where every member owns every range.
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

  /** What was taken for this disk's own was another one's. */
  forget(): void {
    this.incomplete = new Set(this.owned);
  }

  /** Whether a copy keeps the range from reads. */
  isFilling(start: Position): boolean {
    const reason = this.copies.get(start)?.reason;
    return reason === "refill" || reason === "new-owner";
  }

  hasCopyFor(...reasons: readonly Copy["reason"][]): boolean {
    for (const { reason } of this.copies.values()) if (reasons.includes(reason)) return true;
    return false;
  }

  /** `missingWith`: the missing disks that an owner is known to have made up for from this one. */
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
    // A refill keeps the range from reads by itself. Others may still lose their disks before it ends.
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
   * Ranges have changed owners, were cut or were joined. Each new one gets what its parts had. What this
   * node has taken over is complete, and what it owns in any other way lacks everything.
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
    const removedFrom = ({ had, copy }: Part): MissingDisk[] => [
      ...copy?.removed ?? [],
      ...had.includes(self) && had.length > owners.length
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
    // A new owner may hold more than the one before it, so only an unchanged range keeps its progress.
    const [{ had, copy }] = parts as [Part];
    // A removed owner that is admitted again is a new one: only it can still tell of its missing disk.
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
