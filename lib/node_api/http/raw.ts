/**
 * `?raw` in a request for a key returns a single value without its JSON envelope, whatever the
 * Accept header says. It is needed because libraries such as axios ask for JSON by default.
 */

/** Parses an on/off query value, or returns null. Case is ignored, because Python writes `True`. */
export function switchIn(value: string): boolean | null {
  if (/^(|true|1)$/i.test(value)) return true;
  return /^(false|0)$/i.test(value) ? false : null;
}

export function isRaw(url: string): boolean {
  const mark = url.indexOf("?");
  const value = mark === -1 ? null : new URLSearchParams(url.slice(mark + 1)).get("raw");
  return value !== null && switchIn(value) === true;
}
