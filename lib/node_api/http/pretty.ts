/**
 * `?pretty`, which any request to a JSON API may carry, indents the answer for people who read it
 * in a terminal.
 */
import { isRaw } from "./raw.ts";

/** The name of the query parameter that asks for indented JSON. Every route accepts it. */
export const PRETTY = "pretty";

/** True if the URL has `?pretty`. `?raw` overrides it, as a stored value must keep its bytes. */
export function isPretty(url: string): boolean {
  // Fast path: nearly every request lacks the word, and needs no parsing.
  if (!url.includes(PRETTY)) return false;
  const mark = url.indexOf("?");
  return mark !== -1 && new URLSearchParams(url.slice(mark + 1)).has(PRETTY) && !isRaw(url);
}

/**
 * Returns the response with its JSON indented. A response that is not JSON is returned as it is.
 */
export async function indented(response: Response): Promise<Response> {
  const { status, headers, body } = response;
  if (body === null || !/^application\/(\S+\+)?json\b/.test(headers.get("content-type") ?? "")) {
    return response;
  }
  const text = `${JSON.stringify(await response.json(), null, 2)}\n`;
  const changed = new Headers(headers);
  changed.delete("content-length");
  return new Response(text, { status, headers: changed });
}
