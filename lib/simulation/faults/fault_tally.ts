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
  private effective = new Map<number, FaultKind>();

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
  tookEffect(faultNumber: number, as = this.kinds[faultNumber - 1] as FaultKind): void {
    this.effective.set(faultNumber, as);
  }

  /**
   * Records that the fault has kept a process down. Unless it has had another effect, it is counted
   * as a crash or a kill.
   */
  keptDown(faultNumber: number): void {
    const kind = this.kinds[faultNumber - 1] === "kill" ? "kill" : "crash";
    if (!this.effective.has(faultNumber)) this.effective.set(faultNumber, kind);
  }

  /**
   * Returns how many faults of each kind took effect. `rules` has the numbers of the link faults
   * that did.
   */
  counts(rules: ReadonlySet<number>): Partial<Record<FaultKind, number>> {
    const counts: Partial<Record<FaultKind, number>> = {};
    for (const [i, begun] of this.kinds.entries()) {
      const kind = rules.has(i + 1) ? begun : this.effective.get(i + 1);
      if (kind !== undefined) counts[kind] = (counts[kind] ?? 0) + 1;
    }
    return counts;
  }
}
