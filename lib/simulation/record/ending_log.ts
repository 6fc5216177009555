/**
 * Logs when hints, tombstones and doubts end on the disks. Each of them protects a write until its
 * work is done. If one ends too soon, data is lost only if a further fault follows in time, which
 * happens in few runs. With this log the checkers can judge the early end itself.
 */
import { copyFields } from "../../copy_fields.ts";
import type { MembershipDocument } from "../../dynamo/membership/membership_state.ts";
import type { NodeId } from "../../dynamo/types/ids.ts";
import type { Hint } from "../../dynamo/types/records.ts";
import type { Holding } from "./holding.ts";

/**
 * The number of eras for which a copy in the network is accepted: the era in which it was read, and
 * the next.
 */
const ERAS_ACCEPTED = 2;

interface Ending {
  readonly node: NodeId;
  readonly write: number;
  readonly at: number;
}

export class EndingLog {
  /** The hints that have ended: each time that a node's record with this write lost a hint. */
  readonly hints: (Ending & { readonly hint: Hint })[] = [];
  /**
   * The reapings that came too early: the node reaped the version that replaced the write, and
   * would still have accepted a late copy of the write.
   */
  readonly earlyReapings: Ending[] = [];
  /** The values that were still on a disk when their tombstone was reaped. `holder` is an index. */
  readonly survivors: (Ending & { readonly holder: number })[] = [];
  /** For each doubt, by its id, the first time at which some disk recorded its end. */
  readonly doubts = new Map<string, number>();
  private readonly eras = new Map<NodeId, number>();
  private eraPeak = 0;
  /**
   * For each write, the last era in which a node replaced or dropped it, and so could still have
   * read and sent it. Era 0 is not recorded.
   */
  private readonly readableIn = new Map<number, number>();

  clone(): EndingLog {
    return copyFields<EndingLog>(this, new EndingLog());
  }

  onSaved(node: NodeId, { state: { era = 0 }, doubts }: MembershipDocument, at: number): void {
    // A cluster that has lost all its disks counts its eras from 1 again. The numbers of its
    // earlier eras then say nothing about the time that has passed. A member that stores an era
    // late looks the same, which makes the rule lenient for the writes that were replaced
    // meanwhile.
    if (era > 0 && era !== this.eras.get(node) && era < this.eraPeak) {
      for (const [write, last] of this.readableIn) this.readableIn.set(write, Math.min(last, era));
    }
    this.eraPeak = Math.max(this.eraPeak, era);
    this.eras.set(node, era);
    for (const id of doubts?.ended ?? []) if (!this.doubts.has(id)) this.doubts.set(id, at);
  }

  /**
   * Logs that the node has replaced the record `before` with `after`, or has removed it if `after`
   * is undefined.
   */
  onChanged(node: NodeId, before: Holding, after: Holding | undefined, at: number): void {
    const era = this.eras.get(node) ?? 0;
    if (era === 0 && before.hintFor === undefined) return;
    for (const write of before.descent.writes) {
      if (write === undefined) continue;
      const isGone = !after?.descent.writes.includes(write);
      if (isGone && era > (this.readableIn.get(write) ?? 0)) this.readableIn.set(write, era);
      for (const hint of before.hintFor ?? []) {
        const isKept = after?.hintFor?.some((each) => each.node === hint.node);
        if (!isKept) this.hints.push({ node, hint, write, at });
      }
    }
  }

  /**
   * Logs that the node has reaped the tombstone, or the clock entries, that replaced these writes.
   * `others` has the key's records on the other disks, by node index.
   */
  onReaped(
    node: NodeId,
    replaced: Iterable<number>,
    at: number,
    others?: ReadonlyMap<number, Holding>,
  ): void {
    for (const write of replaced) {
      for (const [holder, { descent }] of others ?? []) {
        if (descent.writes.includes(write)) this.survivors.push({ node, holder, write, at });
      }
      const erasSince = (this.eras.get(node) ?? 0) - (this.readableIn.get(write) ?? -Infinity);
      if (erasSince < ERAS_ACCEPTED) this.earlyReapings.push({ node, write, at });
    }
  }
}
