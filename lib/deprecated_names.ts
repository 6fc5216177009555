/**
 * All deprecated names. Each was part of a release, so it keeps working beside the name that
 * replaces it. Help texts do not show them, and the rest of the code uses only the current names.
 *
 * Each table maps a current name to its deprecated one.
 */

/** The deprecated flags of the `node` command, without their leading dashes. */
export const DEPRECATED_NODE_FLAGS = { "initial-config": "founding" } as const;

/**
 * The deprecated flags of the commands that start or simulate a cluster, keyed by the name of the
 * setting.
 */
export const DEPRECATED_SETTING_FLAGS: Readonly<Record<string, string>> = {
  tokensPerNode: "tokens",
};

/** The deprecated names of JSON fields (in responses, events and output) and of metric labels. */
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

/** The deprecated event types. A subscriber receives each such event under both its types. */
export const DEPRECATED_EVENTS: Readonly<Record<string, string>> = {
  "recovering": "wiped",
  "caught-up": "proven",
};

export const DEPRECATED_METRICS: Readonly<Record<string, string>> = {
  dynamo_orphans_dropped_total: "dynamo_leftovers_dropped_total",
};

/** The deprecated name of the RPC method `initial-config`. */
export const DEPRECATED_INITIAL_CONFIG_METHOD = "founding";

/**
 * Returns a copy of `fields` in which each renamed field also appears under its deprecated name.
 * Nested objects are left as they are.
 */
export function withDeprecatedFields<T extends object>(fields: T): T {
  return withCopies(fields, (value) => value);
}

/**
 * Returns a copy of an OpenAPI schema's properties in which each renamed property also appears
 * under its deprecated name. `mark` builds the schema of the deprecated property.
 */
export function withDeprecatedProperties<S, T extends Readonly<Record<string, S>>>(
  properties: T,
  mark: (schema: S, note: { deprecated: true; description: string }) => S,
): T {
  return withCopies(
    properties,
    (schema, name) => mark(schema as S, { deprecated: true, description: `Use \`${name}\`` }),
  );
}

/**
 * Applies {@link withDeprecatedFields} to a value and to every object nested in it. This copies the
 * whole value, so use it only for responses that are rarely requested.
 */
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
