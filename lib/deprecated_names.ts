/**
 * Every deprecated name. A release offered each one, so each keeps working beside the name that
 * replaces it. No help shows them, and the rest of the code uses only the current names.
 *
 * Each table maps a current name to its deprecated one.
 */

/** Flags of `node`, without their dashes. */
export const DEPRECATED_NODE_FLAGS = { "initial-config": "founding" } as const;

/** Flags of the commands that start or simulate a cluster, by the name of the setting. */
export const DEPRECATED_SETTING_FLAGS: Readonly<Record<string, string>> = {
  tokensPerNode: "tokens",
};

/** Fields of JSON answers, events and output, and labels of metrics. */
const FIELDS: Readonly<Record<string, string>> = {
  "memberStatus": "standing",
  "registers": "stretches",
  "orphanedReplicas": "leftovers",
  "orphansDropped": "leftoversDropped",
  "initialConfig": "founding",
  "initialConfigId": "foundingId",
  "fixedConfig": "founded",
  "stderrTail": "lastWords",
  "disk replaced and filled": "wiped disk proven",
};

/** Types of events. A subscriber gets the event under both types. */
export const DEPRECATED_EVENTS: Readonly<Record<string, string>> = {
  "recovering": "wiped",
  "caught-up": "proven",
};

export const DEPRECATED_METRICS: Readonly<Record<string, string>> = {
  dynamo_orphans_dropped_total: "dynamo_leftovers_dropped_total",
};

/** The RPC method that `initial-config` replaces. */
export const DEPRECATED_INITIAL_CONFIG_METHOD = "founding";

/** A copy that has each renamed field under its deprecated name too. Inner objects stay as they are. */
export function withDeprecatedFields<T extends object>(fields: T): T {
  return withCopies(fields, (value) => value);
}

/** The same for the properties of an OpenAPI schema. `mark` returns the schema of a deprecated one. */
export function withDeprecatedProperties<S, T extends Readonly<Record<string, S>>>(
  properties: T,
  mark: (schema: S, note: { deprecated: true; description: string }) => S,
): T {
  return withCopies(
    properties,
    (schema, name) => mark(schema as S, { deprecated: true, description: `Use \`${name}\`` }),
  );
}

/** The same for a value and everything in it. For answers that are rare, as it copies all of them. */
export function withDeprecatedFieldsThroughout<T>(value: T): T {
  if (typeof value !== "object" || value === null) return value;
  if (Array.isArray(value)) return value.map(withDeprecatedFieldsThroughout) as T;
  const inner = Object.entries(value)
    .map(([name, field]) => [name, withDeprecatedFieldsThroughout(field)]);
  return withDeprecatedFields(Object.fromEntries(inner));
}

function withCopies<T extends object>(
  fields: T,
  copy: (value: unknown, name: string) => unknown,
): T {
  const all = { ...fields } as Record<string, unknown>;
  for (const [name, value] of Object.entries(fields)) {
    if (Object.hasOwn(FIELDS, name)) all[FIELDS[name] as string] = copy(value, name);
  }
  return all as T;
}
