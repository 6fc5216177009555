/** `kv load`: stores each row of a CSV file, or each line of JSON, in place of its key's value. */
import { asFailure, ClusterError } from "../../cluster/client/cluster_error.ts";
import { pathOf } from "../../lib/client/key_path.ts";
import { JSON_TYPE } from "../../lib/client/values.ts";
import { utf8Length, validateKey } from "../../lib/dynamo/requests/request_options.ts";
import { VALUE_BYTES_MAX } from "../../lib/dynamo/types/config.ts";
import { plural } from "../../lib/text/format.ts";
import { EXIT_UNWELL } from "../admin/access.ts";
import { log, report } from "../admin/output.ts";
import { showProgress } from "../progress.ts";
import { exitCodeFor, summaryOf, type Write, writeMany } from "./bulk.ts";
import type { Connection } from "./connection.ts";
import { findHeader } from "./csv_header.ts";
import { csvRows } from "./csv_rows.ts";
import { textOf } from "./encoding.ts";
import { nameOfInput, readInput } from "./input.ts";
import { jsonRows } from "./json_rows.ts";
import type { Columns, Entry, Row, RowReader } from "./rows.ts";

export interface LoadFlags extends Columns {
  readonly prefix?: string;
}

/** The rows to send, and the number of those that are left out. */
interface Plan {
  /** The last good row of each key, by the key without the prefix. */
  readonly rows: ReadonlyMap<string, Row>;
  readonly bad: number;
  /** The number of rows whose key a later row has too. */
  readonly superseded: number;
}

export async function load(
  connection: Connection,
  flags: LoadFlags,
  file?: string,
): Promise<number> {
  const { client, quorums, isJson } = connection;
  const { prefix = "" } = flags;
  const startedAtMs = performance.now();
  const reader = readerOfInput(file, flags);
  showProgress("Checking the rows");
  const { rows, bad, superseded } = planOf(reader, prefix);
  const puts = rows.values().map((row): Write => {
    const entry = reader.entryAt(row);
    const key = prefix + entry.key;
    const options = { ...quorums, replace: true, ...entry.isJson && { contentType: JSON_TYPE } };
    const send = () => client.put(key, entry.value, options);
    return { key, place: `line ${row.line}: `, bytes: entry.value.length, send };
  });
  const tally = await writeMany(puts, rows.size, "stored");
  const sentences = [
    ...summaryOf(tally, "Stored", performance.now() - startedAtMs),
    ...bad > 0 ? [`${plural(bad, "bad row was", "bad rows were")} left out.`] : [],
    ...superseded > 0
      ? [`${plural(superseded, "row")} gave way to a later row with the same key.`]
      : [],
  ];
  report(isJson, { ...tally, bad, superseded }, [sentences.join(" ")]);
  return exitCodeFor(tally) || (bad > 0 ? EXIT_UNWELL : 0);
}

function readerOfInput(file: string | undefined, columns: Columns): RowReader {
  const bytes = readInput(file, "table");
  try {
    return readerOf(textOf(bytes, log), columns, log);
  } catch (error) {
    const reason = asFailure(error).message;
    throw new ClusterError("refused", `cannot load ${nameOfInput(file)}: ${reason}`);
  }
}

/** Tells CSV from JSON lines by what comes first: a header, or a line that opens a JSON object. */
export function readerOf(text: string, columns: Columns, note: (text: string) => void): RowReader {
  if (/^\s*(\[\s*\{|\{\s*[\r\n])/.test(text)) {
    const advice = "jq -c '.[]' turns a list into JSON lines, and jq -c . indented objects";
    throw new ClusterError("refused", `its JSON must have one object on each line: ${advice}`);
  }
  const header = findHeader(text, columns.key);
  const hasKey = header?.names.includes(columns.key);
  const jsonStart = text.slice(0, hasKey ? header?.end : text.length).search(/^[ \t]*\{[ \t]*"/m);
  if (jsonStart !== -1) return jsonRows(text, columns);
  if (header === null) throw new ClusterError("refused", "it has no rows");
  if (!hasKey && header.names.some((name) => name.includes("\0"))) {
    const reason = "it has NUL characters, so it is binary or in an encoding such as UTF-32";
    throw new ClusterError("refused", `${reason}. Save the file as CSV or JSON lines in UTF-8`);
  }
  return csvRows(text, header, columns, note);
}

/** Checks all rows before any is sent, and names the bad ones. */
function planOf(reader: RowReader, prefix: string): Plan {
  const rows = new Map<string, Row>();
  let bad = 0;
  let good = 0;
  let hasPaddedKey = false;
  reader.scan((row, entry) => {
    const reason = typeof entry === "string" ? entry : whyUnfit(entry, prefix);
    if (typeof entry === "string" || reason !== null) {
      bad++;
      return log(`error: line ${row.line} is left out: ${reason}`);
    }
    good++;
    rows.set(entry.key, row);
    if (hasPaddedKey || entry.key === entry.key.trim()) return;
    hasPaddedKey = true;
    log(`warning: line ${row.line}: keys keep their white space, as in '${entry.key}'`);
  });
  return { rows, bad, superseded: good - rows.size };
}

/** Returns why the store would refuse or change an entry; null if it takes the entry as it is. */
function whyUnfit({ key, value }: Entry, prefix: string): string | null {
  if (key.trim() === "") return "its key is empty";
  if (key.includes("\0")) return "its key has a NUL character, as if this part were UTF-16";
  if (!value.isWellFormed()) return "its value is not valid Unicode text: it has a lone surrogate";
  const bytes = utf8Length(value);
  if (bytes > VALUE_BYTES_MAX) {
    return `its value must have at most ${VALUE_BYTES_MAX} bytes: it has ${bytes}`;
  }
  return validateKey(prefix + key) ?? pathOf("PUT", prefix + key, {}).wrong ?? null;
}
