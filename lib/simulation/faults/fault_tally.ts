/** Counts the faults that took effect. One that met no message, process or record has tested nothing. */
import type { FaultKind } from "../../faults/faults.ts";
import { copyFields } from "../../copy_fields.ts";

export class FaultTally {
  /** The kinds of the faults that have begun, by their numbers less one. */
  private kinds: FaultKind[] = [];
  /** What each fault that took effect has amounted to, by its number. */
  private felt = new Map<number, FaultKind>();

  clone(): FaultTally {
    return copyFields<FaultTally>(this, new FaultTally());
  }

  /** Returns the number of the fault. */
  begin(kind: FaultKind): number {
    return this.kinds.push(kind);
  }

  /** `as`: the kind that it has amounted to so far, such as a crash for a restore that undid nothing. */
  tookEffect(act: number, as = this.kinds[act - 1] as FaultKind): void {
    this.felt.set(act, as);
  }

  /** The fault has kept a process down. */
  keptDown(act: number): void {
    const kind = this.kinds[act - 1] === "kill" ? "kill" : "crash";
    if (!this.felt.has(act)) this.felt.set(act, kind);
  }

  /** `rules`: the numbers of the link faults that took effect. */
  counts(rules: ReadonlySet<number>): Partial<Record<FaultKind, number>> {
    const counts: Partial<Record<FaultKind, number>> = {};
    for (const [i, begun] of this.kinds.entries()) {
      const kind = rules.has(i + 1) ? begun : this.felt.get(i + 1);
      if (kind !== undefined) counts[kind] = (counts[kind] ?? 0) + 1;
    }
    return counts;
  }
}
