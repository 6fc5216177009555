/** Maps route files to URLs: `./clusters/[id]/end.ts` is served at `/clusters/:id/end`. */

/** Returns the segments of a route file's URL. A parameter appears as `[name]`. */
function segmentsOf(file: string): string[] {
  const segments = file.replace(/^\.\//, "").replace(/\.tsx?$/, "").split("/");
  return segments.at(-1) === "index" ? segments.slice(0, -1) : segments;
}

/**
 * Returns a route file's path in Hono's syntax, such as `/clusters/:id`. `[...name]` matches the
 * rest of a URL's path.
 */
export function patternOf(file: string): string {
  return `/${segmentsOf(file).join("/")}`
    .replace(/\[(\w+)\]/g, ":$1").replace(/\[\.\.\.(\w+)\]$/, ":$1{.+}");
}

/** Returns a route file's path in OpenAPI's syntax, such as `/clusters/{id}`. */
export function openApiPathOf(file: string): string {
  return `/${segmentsOf(file).map((each) => each.replace(/^\[(\w+)\]$/, "{$1}")).join("/")}`;
}

/** Returns `_app`, `_error` or `_middleware` for a special file, and null for a route. */
export function specialNameOf(file: string): string | null {
  return /\/(_\w+)\.tsx?$/.exec(file)?.[1] ?? null;
}

/**
 * Compares route files for sorting, so that a literal segment comes before a parameter in the same
 * place.
 */
export function byPath(a: string, b: string): number {
  const left = segmentsOf(a);
  const right = segmentsOf(b);
  for (const [i, segment] of left.entries()) {
    const other = right[i];
    if (other === undefined) return 1;
    if (segment === other) continue;
    const isParameter = segment.startsWith("[");
    const otherIsParameter = other.startsWith("[");
    if (isParameter !== otherIsParameter) return isParameter ? 1 : -1;
    return segment < other ? -1 : 1;
  }
  return left.length - right.length;
}
