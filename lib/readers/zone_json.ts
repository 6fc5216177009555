/**
 * Finds a matrix of latencies in JSON. It has the form `{ from: { to: ms } }`, at the top level or
 * inside a field such as `data`.
 */
import { isQuantity } from "../tables/cells.ts";
import { someOf } from "./file_fields.ts";
import { type Pair, refuseUnknown } from "./zone_table.ts";

type JsonObject = Readonly<Record<string, unknown>>;

/** Parses the text if it is a JSON object or array. Returns undefined for any other text. */
export function jsonIn(text: string): JsonObject | undefined {
  try {
    return /^\s*[{[]/.test(text) ? JSON.parse(text.trim()) : undefined;
  } catch {
    return undefined;
  }
}

const isObject = (value: unknown): value is JsonObject =>
  typeof value === "object" && value !== null && !Array.isArray(value);

const objectsIn = (json: JsonObject): [string, JsonObject][] =>
  Object.entries(json).filter((entry): entry is [string, JsonObject] => isObject(entry[1]));

const textOf = (value: unknown): string =>
  typeof value === "string" ? value.trim() : JSON.stringify(value);

function pairsIn(matrix: JsonObject, head: string): Pair[] {
  return objectsIn(matrix).flatMap(([from, row]) =>
    Object.entries(row).map(([to, ms]) => ({ line: 1, from, to, text: textOf(ms ?? ""), head }))
  );
}

/**
 * Returns true if the object is a matrix of latencies. The sign is a name that occurs both as a
 * source and as a destination. A single pair also counts, because two regions need no more.
 */
function isMatrix(json: JsonObject): boolean {
  const pairs = pairsIn(json, "");
  const isSingle = pairs.length === 1 && Object.keys(json).length === 1;
  return pairs.some(({ to, text }) => isQuantity(text) && (isSingle || isObject(json[to])));
}

/**
 * Returns the matrices in a JSON object, each with the name of the field that holds it. The name is
 * "" if the whole object is the matrix.
 */
export function matricesIn(json: JsonObject): [string, JsonObject][] {
  if (Array.isArray(json)) return [];
  // A single row is accepted although it lacks some pairs, because the scenario's reader then names
  // the missing ones.
  const cells = Object.keys(json).length === 1 ? pairsIn(json, "") : [];
  const isOneRow = cells.length > 0 && cells.every(({ text }) => isQuantity(text));
  return isOneRow || isMatrix(json)
    ? [["", json]]
    : objectsIn(json).filter(([, inner]) => isMatrix(inner));
}

/**
 * Returns the latencies of the one matrix in a JSON file. `prose` has the text of the other fields,
 * which may give the unit, or say whether these are round trips. Throws {@link RangeError} unless
 * there is exactly one matrix.
 */
export function zoneJson(json: JsonObject): { pairs: Pair[]; prose: string[] } {
  const all = matricesIn(json);
  const [head, matrix] = all[0] ?? refuseUnknown();
  if (all.length > 1) {
    throw new RangeError(`${someOf(all.map(([name]) => name))} each hold a matrix: keep only one`);
  }
  const others = [
    ...matrix === json ? [] : Object.entries(json).filter(([name]) => name !== head),
    ...Object.entries(matrix).filter(([, row]) => !isObject(row)),
  ];
  // Fields that are false or null are dropped, so that "oneWay": false is not read as saying one
  // way.
  const prose = others.map(([name, value]) =>
    `"${name}":${textOf(value)}`.replace(/"[^"]*":"?(false|null)|"/g, "")
  );
  return { pairs: pairsIn(matrix, head), prose };
}
