/** Builds the URL path and query of a request for a key. */

export type KeyMethod = "GET" | "PUT" | "DELETE";

type QueryName = "r" | "pr" | "w" | "pw" | "sloppy" | "timeoutMs";

const QUERY_NAMES: Readonly<Record<KeyMethod, readonly QueryName[]>> = {
  GET: ["r", "pr", "sloppy", "timeoutMs"],
  PUT: ["w", "pw", "sloppy", "timeoutMs"],
  DELETE: ["r", "pr", "w", "pw", "sloppy", "timeoutMs"],
};

/**
 * The longest encoded key that is sent. A node's HTTP server refuses a longer URL with an error
 * that does not say that nothing was written.
 */
const SEGMENT_LENGTH_MAX = 65_000;

/**
 * Returns the path and query for a request, or in `wrong` the reason why the key cannot be sent.
 */
export function pathOf(
  method: KeyMethod,
  key: string,
  options: Readonly<Partial<Record<QueryName, number | boolean>>>,
): { readonly path: string; readonly wrong?: undefined } | { readonly wrong: string } {
  if (typeof key !== "string") throw new TypeError(`a key must be a string: it is ${typeof key}`);
  if (key === "") return { wrong: "a key must have at least one character: it is empty" };
  // URL parsers resolve `.` and `..`, even if encoded, so the request would go to another path.
  if (key === "." || key === "..") {
    return { wrong: `a key cannot be '${key}': URLs give it another meaning` };
  }
  if (!key.isWellFormed()) {
    return { wrong: "a key must be valid Unicode text: it has a lone surrogate" };
  }
  const segment = encodeURIComponent(key);
  if (segment.length > SEGMENT_LENGTH_MAX) {
    return { wrong: `a key of ${key.length} characters is too long` };
  }
  let query = "";
  for (const name of QUERY_NAMES[method]) {
    const given = options[name];
    if (given !== undefined) query += `${query ? "&" : "?"}${name}=${encodeURIComponent(given)}`;
  }
  return { path: `/kv/${segment}${query}` };
}
