/** Interprets a client's Accept header (RFC 9110, section 12.5.1). */
import { parseAccept } from "hono/utils/accept";

/**
 * True if the header names this media type explicitly, and gives no other type a higher weight. A
 * wildcard does not count as naming it.
 */
export function prefers(accept: string | null, type: string): boolean {
  // Fast path: most requests have no Accept header, or one that does not mention the type.
  if (accept === null || !accept.toLowerCase().includes(type)) return false;
  const ranges = parseAccept(accept);
  const named = ranges.filter((range) => range.type.toLowerCase() === type);
  const weight = Math.max(0, ...named.map(({ q }) => q));
  return weight > 0 && ranges.every(({ q }) => q <= weight);
}

/** True if the header has the wildcard for all media types, with a weight above zero. */
export function acceptsAnything(accept: string | null): boolean {
  if (accept === null || !accept.includes("*/*")) return false;
  return parseAccept(accept).some(({ type, q }) => type === "*/*" && q > 0);
}
