/** Parts of JSON Schema, so that the schemas of the API read like their bodies. */
import { withDeprecatedProperties } from "../../lib/deprecated_names.ts";
import { ID_CHARACTERS_MAX } from "../codec/validation.ts";

export type Schema = Readonly<Record<string, unknown>>;
export type Fields = Readonly<Record<string, Schema>>;

const ofType = (type: string) => (description?: string, example?: unknown): Schema => (
  { type, description, example }
);
export const text = ofType("string");
export const number = ofType("number");
export const integer = ofType("integer");
export const flag = ofType("boolean");

/** If present, it is true. */
export const onlyTrue = (description?: string): Schema => ({ ...flag(description), enum: [true] });
export const oneOf = (values: readonly string[], description?: string): Schema => ({
  ...text(description),
  enum: values,
});
export const list = (items: Schema, description?: string, example?: unknown): Schema => ({
  ...ofType("array")(description, example),
  items,
});
export const tuple = (
  items: readonly Schema[],
  description?: string,
  example?: unknown,
): Schema => ({
  ...ofType("array")(description, example),
  prefixItems: items,
});
/** An object with any names. */
export const map = (values: Schema, description?: string): Schema => ({
  ...ofType("object")(description),
  additionalProperties: values,
});
export const object = (required: Fields, optional: Fields = {}, description?: string): Schema => ({
  ...ofType("object")(description),
  properties: withDeprecatedProperties(
    { ...required, ...optional },
    (schema: Schema, note) => ({ ...schema, ...note }),
  ),
  required: Object.keys(required),
});
/** The body of a request, which may have no other fields. */
export const request = (required: Fields, optional: Fields = {}): Schema => ({
  ...object(required, optional),
  additionalProperties: false,
});
export const within = (schema: Schema, minimum: number, maximum: number): Schema => ({
  ...schema,
  minimum,
  maximum,
});
export const orNull = (schema: Schema, description?: string): Schema => ({
  description,
  anyOf: [schema, { type: "null" }],
});
export const ref = (name: string): Schema => ({ $ref: `#/components/schemas/${name}` });

export const probability = (description?: string) => within(number(description), 0, 1);
export const nodeId = text(undefined, "n1");
export const nodeIds = (description?: string) => list(nodeId, description);
/** In requests. */
export const givenId: Schema = { ...nodeId, minLength: 1, maxLength: ID_CHARACTERS_MAX };
export const givenIds = (description?: string): Schema => ({
  ...list(givenId, description),
  minItems: 1,
  uniqueItems: true,
});
