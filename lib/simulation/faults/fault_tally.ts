/**
 * Counts the faults that took effect. A fault that affected no message, process or record has
 * tested nothing.
 */
import type { FaultKind } from "../../faults/faults.ts";
import { copyFields } from "../../copy_fields.ts";

export class FaultTally {
  /**
   * The kind of each fault that has begun. Fault numbers start at 1, so fault n is at index n - 1.
   */
  private kinds: FaultKind[] = [];
  /** For each fault that took effect, by its number, the kind under which it is counted. */
  private felt = new Map<number, FaultKind>();

  clone(): FaultTally {
    return copyFields<FaultTally>(this, new FaultTally());
  }

  /** Records that a fault of this kind begins, and returns the number that identifies it. */
  begin(kind: FaultKind): number {
    this.kinds.push(kind);
    return this.kinds.length;
  }

  /**
   * Records that the fault took effect. `as` is the kind under which it is counted, if that differs
   * from its own: a removal that has so far only destroyed a disk is a `wipe`.
   */
  tookEffect(act: number, as = this.kinds[act - 1] as FaultKind): void {
    this.felt.set(act, as);
  }

  /**
   * Records that the fault has kept a process down. Unless it has had another effect, it is counted
   * as a crash or a kill.
   */
  keptDown(act: number): void {
    const kind = this.kinds[act - 1] === "kill" ? "kill" : "crash";
    if (!this.felt.has(act)) this.felt.set(act, kind);
  }

  /**
   * Returns how many faults of each kind took effect. `rules` has the numbers of the link faults
   * that did.
   */
  counts(rules: ReadonlySet<number>): Partial<Record<FaultKind, number>> {
    const counts: Partial<Record<FaultKind, number>> = {};
    for (const [i, begun] of this.kinds.entries()) {
      const kind = rules.has(i + 1) ? begun : this.felt.get(i + 1);
      if (kind !== undefined) counts[kind] = (counts[kind] ?? 0) + 1;
    }
    return counts;
  }
}
