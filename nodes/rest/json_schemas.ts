/** The schemas of the contract (`lib/node_api`) as JSON Schema, for `/openapi.json`. */
import * as z from "zod";
import { SCHEMAS } from "../../lib/node_api/schemas.ts";
import { isObject } from "../codec/guards.ts";
import { PROBLEM_TYPE_PREFIX } from "../../lib/node_api/problem_kinds.ts";
import { PROBLEM_CODES } from "../http/problems.ts";

type JsonSchema = z.core.JSONSchema.BaseSchema;

export const ref = (name: string): JsonSchema => ({ $ref: `#/components/schemas/${name}` });

const Problem = SCHEMAS.Problem.extend({
  type: z.string().describe(`${PROBLEM_TYPE_PREFIX} and one of: ${PROBLEM_CODES.join(", ")}`),
});

const names = z.registry<{ id: string }>();
for (const [id, schema] of Object.entries({ ...SCHEMAS, Problem })) names.add(schema, { id });

const { schemas } = z.toJSONSchema(names, {
  // In "output" mode, Zod would forbid unknown fields in answers, but later releases may add some.
  io: "input",
  uri: (name) => ref(name).$ref as string,
});

export const JSON_SCHEMAS: Readonly<Record<string, JsonSchema>> = JSON.parse(
  JSON.stringify(schemas),
  (key, value) => isObject(value) && key !== "properties" ? simplified(value) : value,
);

/** Removes a schema's keywords that are noise or confuse generators. */
function simplified(
  { $schema: _, $id: __, propertyNames: ___, ...schema }: JsonSchema,
): JsonSchema {
  // `checkedByHandler` makes a union of "anything" and the real schema. Keep only the real one.
  const [first, second] = schema.anyOf ?? [];
  if (first && Object.keys(first).length === 0) return second as JsonSchema;
  if (Array.isArray(schema.type)) {
    schema.anyOf = schema.type.map((type) => ({ type }));
    delete schema.type;
  }
  if (schema.minimum === Number.MIN_SAFE_INTEGER) delete schema.minimum;
  if (schema.maximum === Number.MAX_SAFE_INTEGER) delete schema.maximum;
  if (schema.const !== undefined) schema.enum = [schema.const];
  delete schema.const;
  // Tuples may have extra items: in `vector-clock` mode, a clock's entry has a third one.
  if (schema.prefixItems) {
    for (const key of ["items", "minItems", "maxItems"]) {
      delete schema[key];
    }
  }
  return schema;
}
