/** Reads JSON lines for `kv load`. A line is stored as it is written. */
import type { Columns, Entry, RowReader } from "./rows.ts";

/** `JSON` with the parts that keep a number's text, which TypeScript's library lacks. */
const EXACT_JSON = JSON as unknown as {
  parse(
    text: string,
    reviver: (name: string, value: unknown, of: { source: string }) => unknown,
  ): unknown;
  rawJSON(text: string): object;
  isRawJSON(value: unknown): boolean;
};

export function jsonRows(text: string, columns: Columns): RowReader {
  return {
    scan(visit) {
      let line = 0;
      for (const { 1: content = "", index: start } of text.matchAll(/([^\r\n]*)(?:\r*\n|\r|$)/g)) {
        line++;
        if (content.trim() === "") continue;
        visit({ line, start, end: start + content.length }, entryOf(content, columns));
      }
    },
    entryAt: ({ start, end }) => entryOf(text.slice(start, end), columns) as Entry,
  };
}

function entryOf(line: string, columns: Columns): Entry | string {
  if (!line.trimStart().startsWith("{")) return "it is not a JSON object";
  let fields: Record<string, unknown>;
  try {
    // Numbers keep their text. As a JavaScript number, an id above 2^53 would become another key.
    fields = EXACT_JSON.parse(
      line,
      (_, value, { source }) => typeof value === "number" ? EXACT_JSON.rawJSON(source) : value,
    ) as typeof fields;
  } catch (error) {
    return `it is not a JSON object: ${(error as Error).message}`;
  }
  for (const name of [columns.key, columns.value ?? columns.key]) {
    if (!Object.hasOwn(fields, name)) return `it has no field '${name}'`;
  }
  const id = fields[columns.key];
  const key = EXACT_JSON.isRawJSON(id) ? JSON.stringify(id) : id;
  if (typeof key !== "string") return `its field '${columns.key}' is not a string or a number`;
  if (columns.value === undefined) return { key, value: line, isJson: true };
  const value = fields[columns.value];
  return typeof value === "string"
    ? { key, value, isJson: false }
    : { key, value: JSON.stringify(value), isJson: true };
}
