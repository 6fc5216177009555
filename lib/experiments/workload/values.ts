/** Generates and recognises the values that a load writes. */

export const NOTHING = new Uint8Array(0);
const COMPARED_BYTES = 16;
const encoder = new TextEncoder();
const decoder = new TextDecoder("utf-8", { ignoreBOM: true });

/**
 * Decodes a value as UTF-8. Unlike `Response.text` and a default decoder, it keeps a leading
 * U+FEFF.
 */
export function textOfValue(value: Uint8Array): string {
  return decoder.decode(value);
}

/**
 * Returns a value of `bytes` printable characters: the operation's number, so that values differ,
 * padded with dots.
 */
export function valueOf(index: number, bytes: number): Uint8Array<ArrayBuffer> {
  if (bytes === 0) return NOTHING;
  const value = new Uint8Array(bytes).fill(0x2e);
  value.set(encoder.encode(`${index}`).subarray(0, bytes));
  return value;
}

/**
 * Returns true if a value looks as if a load had written it. The values of `valueOf` and `modified`
 * begin with digits, followed by dots.
 */
export function isLoadValue(value: Uint8Array, bytes: number): boolean {
  const length = Math.min(Math.ceil(bytes / 2), COMPARED_BYTES);
  return value.length >= length && /^(\d+\.*)?$/.test(textOfValue(value.subarray(0, length)));
}

/**
 * Returns the value that a read-modify-write stores. It takes the longest of the siblings that were
 * read, or the greatest of equally long ones, and replaces its first half with that of `fresh`.
 */
export function modified(values: readonly string[], fresh: string): string {
  const [current] = values.toSorted((a, b) => b.length - a.length || (a < b ? 1 : -1));
  if (current === undefined) return fresh;
  const half = Math.ceil(fresh.length / 2);
  return fresh.slice(0, half) + current.slice(half);
}
