/** Questions about faults, answered from their fields and from the traits in `fault_table.ts`. */
import { FAULTS, type FaultWith } from "./fault_table.ts";
import { type BackupFault, endOf, type Fault, type FaultKind } from "./faults.ts";

type Group = typeof FAULTS[FaultKind]["group"];

/**
 * True if the fault's kind belongs to the group. The fault may lack its times, or be of a kind that
 * only real processes have.
 */
export function isInGroup<F extends { readonly kind: string }, G extends Group>(
  fault: F,
  group: G,
): fault is Extract<F, Pick<FaultWith<{ group: G }>, "kind">> {
  return FAULTS[fault.kind as FaultKind]?.group === group;
}

export function isLinkFault<F extends { readonly kind: string }>(
  fault: F,
): fault is Extract<F, Pick<FaultWith<{ group: "link" }>, "kind">> {
  return isInGroup(fault, "link");
}

export function isMembershipFault(
  fault: Fault,
): fault is Exclude<FaultWith<{ group: "membership" }>, { kind: "accept-loss" }> {
  return isInGroup(fault, "membership") && fault.kind !== "accept-loss";
}

const BACKUP_KINDS: Readonly<Record<BackupFault["kind"], true>> = { restore: true, revert: true };

export function needsBackup(kind: string): kind is BackupFault["kind"] {
  return Object.hasOwn(BACKUP_KINDS, kind);
}

/** True if every fault of this fault's kind may destroy a node's copies. */
export function isDestroying(fault: Fault): fault is FaultWith<{ destroys: true }> {
  return FAULTS[fault.kind].destroys;
}

/** True if the fault may destroy a node's copies: by its kind, or by tearing a write. */
export function mayDestroy(fault: Fault): boolean {
  return isDestroying(fault) || ("torn" in fault && fault.torn > 0);
}

/** True if the fault leaves calls unanswered. A crash does not: its node refuses calls at once. */
export function isSilent(fault: Fault): boolean {
  const { symptom } = FAULTS[fault.kind];
  return (symptom === "cut" || symptom === "no-answer") &&
    !("how" in fault && fault.how === "refuse");
}

/** True if the fault removes a node from the cluster without letting it hand its data over. */
export function isRemoval(
  fault: Fault,
): fault is FaultWith<{ group: "membership"; destroys: true }> {
  return isInGroup(fault, "membership") && isDestroying(fault);
}

/** True if the fault changes the members while every node keeps its data, as a join does. */
export function isOrderlyChange(fault: Fault): boolean {
  return isMembershipFault(fault) && !isRemoval(fault);
}

/** Returns the node that the fault adds to the members, and the node that it takes out, if any. */
export function memberChangeOf(fault: Fault): { readonly comes?: string; readonly goes?: string } {
  if (!isMembershipFault(fault)) return {};
  switch (fault.kind) {
    case "join":
    case "return":
      return { comes: fault.node };
    case "leave":
    case "remove":
      return { goes: fault.node };
    case "replace":
      return { comes: fault.by, goes: fault.node };
  }
}

/** Returns the total amount by which these faults shift clocks, forward or back, in ms. */
export function clocksMs(faults: readonly Fault[]): number {
  const shifts = faults.map((fault) => isInGroup(fault, "clock") ? fault.byMs : 0);
  return shifts.reduce((sum, byMs) => sum + Math.abs(byMs), 0);
}

/** True if these faults keep the node down, frozen or removed at the time `atMs`. */
export function isStopped(faults: readonly Fault[], node: string, atMs: number): boolean {
  const past = faults.filter((each) => "node" in each && each.node === node && each.atMs <= atMs);
  const returnedAtMs = past.findLast(({ kind }) => kind === "return")?.atMs ?? -1;
  return past.some((fault) =>
    isRemoval(fault)
      ? fault.atMs > returnedAtMs
      : ("downMs" in fault || fault.kind === "pause") && atMs < endOf(fault)
  );
}
