/** Counts the faults that took effect. One that met no message, process or record has tested nothing. */
import type { FaultKind } from "./faults.ts";

export class FaultTally {
  /** The kinds of the faults that have begun, by their numbers less one. */
  private kinds: FaultKind[] = [];
  private felt = new Set<number>();

  clone(): FaultTally {
    const copy = new FaultTally();
    copy.kinds = [...this.kinds];
    copy.felt = new Set(this.felt);
    return copy;
  }

  /** Returns the number of the fault. */
  begin(kind: FaultKind): number {
    return this.kinds.push(kind);
  }

  tookEffect(act: number): void {
    this.felt.add(act);
  }

  /** `rules`: the numbers of the link faults that took effect. */
  counts(rules: ReadonlySet<number>): Partial<Record<FaultKind, number>> {
    const counts: Partial<Record<FaultKind, number>> = {};
    for (const [i, kind] of this.kinds.entries()) {
      if (this.felt.has(i + 1) || rules.has(i + 1)) counts[kind] = (counts[kind] ?? 0) + 1;
    }
    return counts;
  }
}
