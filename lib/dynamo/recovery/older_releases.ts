/**
 * Interprets the stores of releases up to 0.3.0, which lack some of the fields that recovery uses.
 */
import { type Boot, SETTLED } from "../types/boot.ts";

export type OlderFields = {
  readonly [Name in "condition" | "wasWhole" | "refilled" | "migrated"]?: Boot[Name] | undefined;
};

/**
 * True if the disk is saved as settled (with no data left to copy back), or an older release
 * recorded that it once was. If such a disk has no `neverComplete` list, all ranges are complete on
 * it.
 */
export function wasEverSettled(
  { condition, wasWhole }: OlderFields,
): boolean {
  return condition === SETTLED || wasWhole === true;
}

/**
 * True if an older release began to copy this node's data back from other owners, and had not yet
 * updated the node's membership entry (`registration.ts`). That copying begins again.
 */
export function isUnregistered({ refilled }: OlderFields): boolean {
  return refilled === true;
}

/** True if the disk was just migrated from store format 1, so no peer remembers its starts. */
export function isUnremembered({ migrated }: OlderFields): boolean {
  return migrated === true;
}
