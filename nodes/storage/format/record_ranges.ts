/** Converts a range of the ring into ranges of addresses: one, or two if it wraps around zero. */
import { type Address, OBJECTS_END, objectsFrom } from "./record_address.ts";
import type { ScanOptions } from "../storage.ts";

/** Addresses from `start` (included) to `end` (excluded). */
interface AddressRange {
  readonly start: Address;
  readonly end: Address;
}

/**
 * Returns the address ranges that a scan still has to read, split where the ring wraps around zero.
 */
export function rangesOf({ from, to, after }: ScanOptions): AddressRange[] {
  const zero = "0".repeat(32);
  const first = from ?? zero;
  const wraps = from !== undefined && to !== undefined && from >= to;
  const end = to === undefined ? OBJECTS_END : objectsFrom(to);
  const start = objectsFrom(after?.position ?? first);
  if (!wraps) return [{ start, end }];
  if (after !== undefined && after.position < first) return [{ start, end }];
  return [{ start, end: OBJECTS_END }, { start: objectsFrom(zero), end }];
}
