/**
 * An *overrun* is a period in which faults have exceeded the fault budget at one point of the ring,
 * so that certain rules may break there. `lines.ts` lists the functions that find overruns.
 */
import type { Position } from "../../dynamo/ring/position.ts";
import type { NodeId } from "../../dynamo/types/ids.ts";
import type { OwnerChange } from "../record/register_log.ts";
import type { Operation } from "../workload/history.ts";

export interface Overrun {
  /** The start of the overrun, in virtual µs. */
  readonly from: number;
  /** The end of the overrun in virtual µs, exclusive. If absent, the overrun never ends. */
  readonly to?: number;
  /**
   * The rules that may break during the overrun: names of checkers, or of single rules of a
   * checker.
   */
  readonly suspends: readonly string[];
  /** If set, the overrun excuses a finding only if this node took part in it. */
  readonly node?: NodeId;
  /**
   * If set, the overrun excuses a finding only if one of the finding's operations passes this test.
   * `r` is the smallest R of the finding's reads, or 0 if the finding has no reads.
   */
  readonly appliesTo?: (operation: Operation, r: number) => boolean;
}

/**
 * A position on the ring, with its changes of owners, the key that lies there, and that key's
 * writes.
 */
export interface RingPoint {
  readonly position: Position;
  readonly changes: readonly OwnerChange[];
  readonly key: string;
  readonly writes: readonly Operation[];
}

/** Rules that can break when a write has fewer copies than its quorum promised. */
export const FRESHNESS_RULES = [
  "quorum-reads",
  "blind-deletes",
  "deleted-stays-deleted",
  "kept-copies",
];

/** Rules that can break when a quorum counts a node that is no longer an owner. */
export const QUORUM_RULES = [...FRESHNESS_RULES, "distinct-copies", "vacancy"];

/** Rules that say which versions must survive to the end of the run. */
export const SURVIVAL_RULES = ["no-lost-write", "exact-siblings"];

/** Rules that test the cluster's claims about its own data: "absent", "Healthy" and doubts. */
export const VERDICT_RULES = [
  "honest-absence",
  "honest-health",
  "lost-range",
  "unfilled",
  "miscounted",
  "doubt",
  "false-doubt",
  "restored",
];

/** Rules that demand that the cluster settles in the end. */
export const SETTLING_RULES = ["convergence", "ownership", "tombstones-go", "bounds"];

/** The time of an event that never happens, such as the end of an overrun that lasts for ever. */
export const NEVER = Infinity;

/** True if the change leaves the range with fewer owners than it had. */
export function isShrink({ before, owners }: OwnerChange): boolean {
  return owners.length < before.length;
}
