/**
 * `?raw` in a request for a key: a single value comes without its envelope, whatever the client
 * accepts. Libraries such as axios ask for JSON without being told to.
 */

/** What a switch in a query says; null if it is neither on nor off. Python writes `True`. */
export function switchIn(value: string): boolean | null {
  if (/^(|true|1)$/i.test(value)) return true;
  return /^(false|0)$/i.test(value) ? false : null;
}

export function isRaw(url: string): boolean {
  const mark = url.indexOf("?");
  const value = mark === -1 ? null : new URLSearchParams(url.slice(mark + 1)).get("raw");
  return value !== null && switchIn(value) === true;
}
