/** Enforces the limits on the number and the total size of a key's siblings. */
import type { DynamoError } from "../types/errors.ts";
import { valueBytes } from "../versions/value_bytes.ts";
import { contextOf, type Siblings, type Written } from "../versions/versions.ts";

export interface SiblingBounds {
  readonly siblingsMax: number;
  readonly siblingBytesMax: number;
}

/**
 * Returns the error for a write that exceeds a limit on siblings; null if the write is allowed. A
 * write exceeds a limit only if it also raises that number or size above its value `before`. So a
 * client can reconcile a key step by step, even if merges have taken the key past a limit.
 */
export function siblingRefusal(
  { siblingsMax, siblingBytesMax }: SiblingBounds,
  key: string,
  before: Siblings,
  { siblings }: Written,
): DynamoError | null {
  // The limits on siblings do not apply to a write that leaves a single version.
  if (siblings.length === 1) return null;
  const isCrowded = siblings.length > siblingsMax && siblings.length > before.length;
  const bytes = valueBytes(siblings);
  const isHeavy = bytes > siblingBytesMax && bytes > valueBytes(before);
  if (!isCrowded && !isHeavy) return null;
  const bound = isCrowded
    ? `a key may have ${siblingsMax}, and this would be number ${siblings.length}`
    : `together they may have ${siblingBytesMax} bytes, and this would make ${bytes}`;
  return {
    code: "too-many-siblings",
    message:
      `Too many siblings of '${key}': ${bound}. Read the key, merge its values, and put the result with the context of that read`,
    definite: true,
    context: contextOf(before),
  };
}
