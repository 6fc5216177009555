/** Counts the operations of a run by their outcomes. */
import type { History, OperationOutcome } from "./history.ts";

/** The number of operations by outcome. */
export type OutcomeCounts = Readonly<Record<Exclude<OperationOutcome, "pending">, number>>;

export interface OperationCounts {
  /** The counts for the operations of the workload's clients. */
  readonly operations:
    & OutcomeCounts
    & { readonly total: number; readonly byKind: Readonly<Record<string, OutcomeCounts>> };
  /**
   * The counts for the reads of the healing phase. There are no such reads if the cluster must heal
   * without them.
   */
  readonly healingReads: OutcomeCounts & { readonly total: number };
}

export function operationCountsOf(history: History): OperationCounts {
  const clients = zeroCounts();
  const healing = zeroCounts();
  const byKind: Record<string, ReturnType<typeof zeroCounts>> = {};
  for (const { kind, outcome, healing: isHealing } of history.operations) {
    const ended = outcome === "pending" ? "indeterminate" : outcome;
    if (isHealing) {
      healing[ended]++;
      continue;
    }
    const counts = byKind[kind] ??= zeroCounts();
    counts[ended]++;
    clients[ended]++;
  }
  return {
    operations: { total: sumOf(clients), ...clients, byKind },
    healingReads: { total: sumOf(healing), ...healing },
  };
}

function zeroCounts() {
  return { ok: 0, failed: 0, indeterminate: 0 };
}

function sumOf({ ok, failed, indeterminate }: OutcomeCounts): number {
  return ok + failed + indeterminate;
}
