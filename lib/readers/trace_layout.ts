/**
 * Finds the header of a trace and the role of each column, and maps the trace's names for
 * operations to ours.
 */
import { isQuantity, wordsOf } from "../tables/cells.ts";
import { SEPARATORS, trialCells } from "./text_rows.ts";

/** The number of lines at the start of a trace that are searched for its header. */
export const PROBED = 100;
export const WORDS: Readonly<Record<string, string>> = {
  get: "get gets gat read r select lookup fetch head getitem hget hgetall",
  put: "put set add replace cas write w update insert upsert create post putitem setex setnx hset",
  delete: "delete del d remove unlink deleteitem",
  update: "incr decr incrby decrby increment decrement append prepend rmw readmodifywrite",
};
const ACTS: ReadonlyMap<string, string> = new Map(
  Object.entries(WORDS).flatMap(([act, words]) => words.split(" ").map((word) => [word, act])),
);
/**
 * For each role, the patterns of its column's heading, from the most to the least certain. The
 * order matters: next to a column "key", a column "id" is only a row number.
 */
const HEADS = {
  time: [
    /^(timestamp|ts|datetime)$/,
    /^(time|t|)$/,
    /^(start|event|arrival|req|request|op)(time(stamp)?|ts)$/,
    /^(date|when|(created)?at|start|offset|elapsed)$/,
  ],
  key: [
    /^key$/,
    /^(anonymi[sz]ed|cache|row|object|partition)?key(name|id)?$/,
    /^(obj|object|item|record)(id)?$/,
    /^(k|id|path|url)$/,
  ],
  operation: [
    /^(op|operation|cmd|command)(type|name|code)?$/,
    /^(method|verb|act|action)$/,
    /^((req|request|event)?type|request|event|kind|rw)$/,
  ],
  size: [
    /^(value|val|obj|object|payload)(size|len|length|bytes)(bytes|b)?$/,
    /^(size|bytes|length)(bytes|b)?$/,
  ],
  date: [/^(date|day)$/],
} as const;
export const TWITTER_HEADS = [
  "time (s)",
  "key",
  "key size",
  "value size",
  "client id",
  "operation",
  "TTL",
];

/** The index of the column that has each role, or -1 if the trace has no such column. */
type Columns = Readonly<Record<keyof typeof HEADS, number>>;

export interface Layout {
  readonly separator: string;
  readonly heads: readonly string[];
  readonly at: Columns;
  /** The lines above the first row of data, including the header. */
  readonly above: readonly string[];
}

export function actOf(word: string): string | undefined {
  return ACTS.get(word) ?? ACTS.get(word.normalize("NFKC").toLowerCase().replace(/[-_. ]/g, ""));
}

function columnsOf(heads: readonly string[]): Columns {
  // A heading such as "epoch_ms" is reduced to an empty name, which means time. A heading without
  // any letter must not mean that too, so it becomes "?".
  const names = heads.map((head) =>
    /\p{L}/u.test(head) ? wordsOf(head).replace(/\b(in|utc|unix|epoch)\b| /g, "") : "?"
  );
  const find = (role: keyof Columns): number =>
    HEADS[role].map((head) => names.findIndex((name) => head.test(name))).find((i) => i >= 0) ?? -1;
  return {
    time: find("time"),
    key: find("key"),
    operation: find("operation"),
    size: find("size"),
    date: find("date"),
  };
}

/**
 * Returns true if a row has the form of Twitter's cache traces. Columns are counted from the end,
 * because the key may contain the separator.
 */
function isTwitterRow(row: readonly string[]): boolean {
  const cells = row.slice(0, row.findLastIndex(Boolean) + 1);
  const hasNumbers = [0, -5, -4, -1].every((at) =>
    isQuantity(cells.at(at)?.normalize("NFKC") ?? "")
  );
  return cells.length >= 7 && hasNumbers && actOf(cells.at(-2) ?? "") !== undefined;
}

/** A header that names only two of time, key and operation. */
interface Incomplete {
  readonly line: number;
  readonly missing: string;
}

export function findLayout(text: string): Layout | Incomplete | null {
  const lines = text.slice(0, 1_000 * PROBED).split("\n", PROBED);
  let incomplete: Incomplete | null = null;
  for (const [i, line] of lines.entries()) {
    // Stop at JSON, whose lines may contain the same words as a header.
    if (/^[\s[]*\{/.test(line)) break;
    for (const separator of SEPARATORS.filter((separator) => separator !== "  ")) {
      const heads = trialCells(line.replace(/^# +/, ""), separator);
      if (isTwitterRow(heads)) {
        return {
          separator,
          heads: TWITTER_HEADS,
          at: columnsOf(TWITTER_HEADS),
          above: lines.slice(0, i),
        };
      }
      const at = columnsOf(heads);
      const missing = (["time", "key", "operation"] as const).filter((role) => at[role] === -1);
      // A title may contain the words time, key and operation too, but it does not split into as
      // many cells as the rows do.
      const fits = (row: string): boolean => trialCells(row, separator).length === heads.length;
      if (missing.length === 1 && fits(lines[i + 1] ?? "")) {
        incomplete = { line: i + 1, missing: missing.join() };
      }
      if (missing.length > 0 || separator === " " && !lines.slice(i + 1).some(fits)) continue;
      return { separator, heads, at, above: lines.slice(0, i + 1) };
    }
  }
  return incomplete;
}

export function layoutOf(text: string): Layout {
  const found = findLayout(text);
  if (found !== null && "heads" in found) return found;
  const why = found === null ? "" : `, as line ${found.line} names no ${found.missing}`;
  throw new RangeError(
    `the format is unknown${why}: a trace is a table with the header time,key,operation and rows such as ` +
      "0.25,cart:7,get, or has the seven columns of Twitter's cache traces",
  );
}
