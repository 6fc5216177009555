/**
 * The other names that the commands and the dashboard accept for faults, each with the kinds that
 * it means. A scenario file accepts only the kinds.
 */
import { FAULT_KINDS } from "./fault_table.ts";
import type { FaultKind } from "./faults.ts";

const FAULT_ALIASES = {
  "cut": ["partition"],
  "lossy": ["loss", "duplicate", "delay"],
  "disk": ["disk-slow", "disk-failing"],
  "slow-disk": ["disk-slow"],
  "failing-disk": ["disk-failing"],
  "full-disk": ["disk-full"],
} as const satisfies Record<string, readonly FaultKind[]>;

type FaultAlias = keyof typeof FAULT_ALIASES;
export type FaultName = FaultKind | FaultAlias;
export const FAULT_NAMES = [...FAULT_KINDS, ...Object.keys(FAULT_ALIASES)] as readonly FaultName[];

/** Returns the kinds of faults that a name means. The name is a kind or an alias. */
export function kindsNamed(name: FaultName): readonly FaultKind[] {
  return name in FAULT_ALIASES ? FAULT_ALIASES[name as FaultAlias] : [name as FaultKind];
}
