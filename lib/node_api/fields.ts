/**
 * Schema helpers and fields that several bodies of a node's API share.
 *
 * In the schema of a request, the error message is just the requirement, such as "true or false".
 * `parse_body.ts` makes a sentence of it, with the field's name and the given value.
 */
import * as z from "zod";
import type { Member as CoreMember } from "../dynamo/types/ids.ts";
import { ID_CHARACTERS_MAX, POSITION } from "./limits.ts";

/** The type `T`, made readonly at every depth. */
export type Frozen<T> = T extends object ? { readonly [K in keyof T]: Frozen<T[K]> } : T;

/** Use with `satisfies` to require exactly one schema for each field of the core's type `T`. */
export type FieldsOf<T> = { readonly [K in keyof T]-?: z.ZodType<T[K]> };

const described = <S extends z.ZodType>(schema: S) => (description?: string): S =>
  description === undefined ? schema : schema.describe(description);

export const text = described(z.string());
export const number = described(z.number());
export const integer = described(z.int());
export const flag = described(z.boolean("true or false"));

/** Returns the schema of an object with arbitrary property names, whose values match `values`. */
export const map = <S extends z.ZodType>(values: S, description?: string) =>
  described(z.record(z.string(), values))(description);

export const oneOf = <const T extends string>(values: readonly T[]) =>
  z.enum(values, `one of ${values.join(", ")}`);

export const wholeNumber = (min: number, max: number) =>
  z.int(`a whole number from ${min} to ${max}`).min(min).max(max);

export const probability = described(z.number("a probability, a number from 0 to 1").min(0).max(1));

/** Returns the schema of an object in a request. Unknown fields are refused. */
export function request<Shape extends z.ZodRawShape>(shape: Shape, allowed = Object.keys(shape)) {
  const names = allowed.join(", ");
  return z.strictObject(shape, {
    error: ({ code }) =>
      code === "unrecognized_keys" ? `allowed are ${names}` : `an object with some of ${names}`,
  });
}

/**
 * Returns the schema of a list that may be long. Zod allocates hundreds of bytes for each invalid
 * item, so the list is cut off after the first invalid one before Zod validates it.
 */
export function longList<S extends z.ZodArray<z.ZodType>>(
  list: S,
): z.ZodType<z.output<S>, z.input<S>> {
  const upToFirstWrong = (given: unknown): unknown => {
    if (!Array.isArray(given)) return given;
    const wrong = given.findIndex((item) => !list.element.safeParse(item).success);
    return wrong === -1 ? given : given.slice(0, wrong + 1);
  };
  return z.preprocess(upToFirstWrong, list) as z.ZodType as z.ZodType<z.output<S>, z.input<S>>;
}

/**
 * Returns a schema that accepts any value, for fields that the handler validates itself. `schema`
 * only documents the field and gives callers its type.
 */
export function checkedByHandler<S extends z.ZodType>(schema: S): z.ZodType<unknown, z.input<S>> {
  return z.unknown().or(schema) as z.ZodType<unknown, z.input<S>>;
}

export const nodeId = z.string().meta({ example: "n1" });
export const nodeIds = described(z.array(nodeId));
export const givenId = z.string("a node's id").min(1).max(ID_CHARACTERS_MAX).meta({
  example: "n1",
});

export const position = z.string("a position on the ring, as in /ring").regex(POSITION).meta({
  description: "A position on the ring: 32 hex digits",
  example: "699e0311097c48b46019dcfc07c772a1",
});

export const Member = z.object(
  {
    id: nodeId,
    url: text(),
    weight: number(),
    zone: text().exactOptional(),
    dataId: text("The id of the member's data directory").exactOptional(),
  } satisfies FieldsOf<CoreMember>,
);

export const memberStatus = oneOf(["member", "leaving", "left", "removed"])
  .describe("`leaving`: still serves while it hands its data over; `removed`: was dead");

export const members = described(z.array(Member.extend({ memberStatus })));
