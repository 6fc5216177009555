/**
 * Gives `copy` the state of `original`, but for the fields in `except`. A field with a `clone` method is
 * cloned, and a collection gets the same items. Items and other objects are shared, so they must not change.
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
