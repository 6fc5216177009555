/** Measures values. A value is a base64 string in the core, but limits count its decoded bytes. */
import type { Siblings } from "./versions.ts";

export function base64Bytes(base64: string): number {
  const padding = base64.endsWith("==") ? 2 : base64.endsWith("=") ? 1 : 0;
  return base64.length / 4 * 3 - padding;
}

/** Returns the total size of the siblings' values in bytes. A tombstone counts as 0. */
export function valueBytes(siblings: Siblings): number {
  let bytes = 0;
  for (const { value } of siblings) if (value !== null) bytes += base64Bytes(value);
  return bytes;
}
