/**
 * Copies the fields of `original` into `copy`, except those named in `except`, and returns `copy`.
 * A field that has a `clone` method is cloned, and an array, map or set is copied shallowly. Their
 * items and all other objects are shared between the two, so they must be immutable.
 */
export function copyFields<T extends object>(original: T, copy: T, except: string[] = []): T {
  for (const name in original) {
    if (!except.includes(name)) copy[name] = copyOf(original[name]) as T[typeof name];
  }
  return copy;
}

function copyOf(value: unknown): unknown {
  if (Array.isArray(value)) return value.slice();
  if (value instanceof Map) return new Map(value);
  if (value instanceof Set) return new Set(value);
  return (value as { clone?(): unknown } | null)?.clone?.() ?? value;
}
