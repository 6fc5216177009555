/** Finds the cells of a matrix in JSON: `{ from: { to: ms } }`, also inside a field such as `data`. */
import { isQuantity } from "../tables/cells.ts";
import { someOf } from "./file_fields.ts";
import { type Pair, refuseUnknown } from "./zone_table.ts";

type JsonObject = Readonly<Record<string, unknown>>;

/** Undefined unless the text is an object or a list in JSON. */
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

/** As in a table, a name on both sides shows that these are regions. Two regions need only one pair. */
function isMatrix(json: JsonObject): boolean {
  const pairs = pairsIn(json, "");
  const isSingle = pairs.length === 1 && Object.keys(json).length === 1;
  return pairs.some(({ to, text }) => isQuantity(text) && (isSingle || isObject(json[to])));
}

/** Each with the name of its field, which is empty for the whole file. */
export function matricesIn(json: JsonObject): [string, JsonObject][] {
  if (Array.isArray(json)) return [];
  // A file with one row lacks pairs, and the reader of the scenario names them.
  const cells = Object.keys(json).length === 1 ? pairsIn(json, "") : [];
  const isOneRow = cells.length > 0 && cells.every(({ text }) => isQuantity(text));
  return isOneRow || isMatrix(json)
    ? [["", json]]
    : objectsIn(json).filter(([, inner]) => isMatrix(inner));
}

/** `prose` has the other fields, which may name the unit and the kind. Throws {@link RangeError}. */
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
  // "oneWay": false must not count as naming that kind.
  const prose = others.map(([name, value]) =>
    `"${name}":${textOf(value)}`.replace(/"[^"]*":"?(false|null)|"/g, "")
  );
  return { pairs: pairsIn(matrix, head), prose };
}
