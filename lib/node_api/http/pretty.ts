/**
 * `?pretty` in any request to a JSON API: the answer has a field on each line, for people who read it
 * in a terminal.
 */
import { isRaw } from "./raw.ts";

/** The query parameter. It is allowed wherever there are parameters. */
export const PRETTY = "pretty";

/** False with `?raw`, whose answer may be a stored value, which must keep its bytes. */
export function isPretty(url: string): boolean {
  // Nearly every request ends here.
  if (!url.includes(PRETTY)) return false;
  const mark = url.indexOf("?");
  return mark !== -1 && new URLSearchParams(url.slice(mark + 1)).has(PRETTY) && !isRaw(url);
}

/** The same answer, indented if it is JSON. */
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
