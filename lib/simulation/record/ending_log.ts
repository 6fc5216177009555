/**
 * When hints, tombstones and doubts have ended on the disks. Each protects a write until its work is
 * done. One that ends too soon does harm only if a further fault follows in time, which few runs draw.
 * With this log the checkers judge the end itself.
 */
import { copyFields } from "../../copy_fields.ts";
import type { MembershipDocument } from "../../dynamo/membership/membership_state.ts";
import type { NodeId } from "../../dynamo/types/ids.ts";
import type { Holding } from "./holding.ts";

/** A copy is accepted in the era in which it was read, and in the next. */
const ERAS_ACCEPTED = 2;

interface Ending {
  readonly node: NodeId;
  readonly write: number;
  readonly at: number;
}

export class EndingLog {
  /** The node's record had the write and a hint for `target`, and has lost the hint. */
  readonly hints: (Ending & { readonly target: NodeId })[] = [];
  /** The node has reaped what replaced the write, and would still have accepted a late copy of it. */
  readonly earlyReapings: Ending[] = [];
  /** By its id, when each doubt had first ended on some disk. */
  readonly doubts = new Map<string, number>();
  private readonly eras = new Map<NodeId, number>();
  private eraPeak = 0;
  /** The last era above 0 in which a node replaced or dropped each write, and so could still read it. */
  private readonly readableIn = new Map<number, number>();

  clone(): EndingLog {
    return copyFields<EndingLog>(this, new EndingLog());
  }

  onSaved(node: NodeId, { state: { era = 0 }, doubts }: MembershipDocument, at: number): void {
    // A cluster that has lost all its disks counts its eras from 1 again. The numbers of its earlier
    // eras then say nothing about the time that has passed. A member that stores an era late
    // looks the same, which makes the rule lenient for the writes that were replaced meanwhile.
    if (era > 0 && era !== this.eras.get(node) && era < this.eraPeak) {
      for (const [write, last] of this.readableIn) this.readableIn.set(write, Math.min(last, era));
    }
    this.eraPeak = Math.max(this.eraPeak, era);
    this.eras.set(node, era);
    for (const id of doubts?.ended ?? []) if (!this.doubts.has(id)) this.doubts.set(id, at);
  }

  /** The node has replaced its record, or removed it if there is none `after`. */
  onChanged(node: NodeId, before: Holding, after: Holding | undefined, at: number): void {
    const era = this.eras.get(node) ?? 0;
    if (era === 0 && before.hintFor === undefined) return;
    for (const write of before.descent.writes) {
      if (write === undefined) continue;
      const isGone = !after?.descent.writes.includes(write);
      if (isGone && era > (this.readableIn.get(write) ?? 0)) this.readableIn.set(write, era);
      for (const { node: target } of before.hintFor ?? []) {
        const isKept = after?.hintFor?.some((hint) => hint.node === target);
        if (!isKept) this.hints.push({ node, target, write, at });
      }
    }
  }

  /** The node has dropped the tombstone, or the clock entries, that replaced these writes. */
  onReaped(node: NodeId, replaced: Iterable<number>, at: number): void {
    for (const write of replaced) {
      const erasSince = (this.eras.get(node) ?? 0) - (this.readableIn.get(write) ?? -Infinity);
      if (erasSince < ERAS_ACCEPTED) this.earlyReapings.push({ node, write, at });
    }
  }
}
