/**
 * Returns a deep copy of a value, such as a replica's whole state, so that a simulation can be
 * forked, rewound and compared.
 *
 * Unlike `structuredClone`, this function keeps prototypes. An object with a `clone` method copies
 * itself. An object that is referenced from several places is copied only once.
 */
export function deepClone<T>(value: T, seen: Map<object, object> = new Map()): T {
  if (typeof value !== "object" || value === null) return value;
  const known = seen.get(value);
  if (known !== undefined) return known as T;
  const copy = copyOf(value, seen);
  seen.set(value, copy);
  return copy as T;
}

function copyOf(value: object & { clone?: unknown }, seen: Map<object, object>): object {
  if (typeof value.clone === "function") return value.clone() as object;
  if (ArrayBuffer.isView(value)) return structuredClone(value);
  const shell: object = Array.isArray(value)
    ? []
    : value instanceof Map
    ? new Map()
    : value instanceof Set
    ? new Set()
    : Object.create(Object.getPrototypeOf(value));
  // Register the copy before filling it, because the object's contents may refer back to it.
  seen.set(value, shell);
  if (shell instanceof Map) {
    for (const [key, item] of value as Map<unknown, unknown>) {
      shell.set(deepClone(key, seen), deepClone(item, seen));
    }
  } else if (shell instanceof Set) {
    for (const item of value as Set<unknown>) shell.add(deepClone(item, seen));
  } else {
    for (const name in value) {
      const item = (value as Record<string, unknown>)[name];
      (shell as Record<string, unknown>)[name] = deepClone(item, seen);
    }
  }
  return shell;
}
