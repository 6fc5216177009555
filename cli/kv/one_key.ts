/** The verbs of `kv` for one key: `get`, `put` and `delete`. */
import { ClusterError } from "../../cluster/client/cluster_error.ts";
import type { Sibling } from "../../lib/client/client.ts";
import { charactersOf, textIn } from "../../lib/text/bytes.ts";
import { commandLine } from "../../lib/text/command.ts";
import { formatBytes, shorten } from "../../lib/text/format.ts";
import { operatingSystem } from "../../nodes/system/operating_system.ts";
import { EXIT_UNWELL } from "../admin/access.ts";
import { log, printable, report } from "../admin/output.ts";
import { given, writeAll } from "../options.ts";
import type { Connection } from "./connection.ts";
import { readValue } from "./input.ts";
import { failureOf, fateOf, warningOf, type WriteResult } from "./outcomes.ts";

const EXIT_ABSENT = 3;
const SIBLING_CHARACTERS_MAX = 500;

export interface PutFlags {
  readonly file?: string;
  readonly contentType?: string;
  readonly context?: string;
  readonly sibling?: boolean;
}

/** Without `--json`, standard output gets the key's only value, or nothing at all. */
export async function get(connection: Connection, key: string): Promise<number> {
  const { client, quorums, isJson } = connection;
  const read = await client.get(key, quorums);
  if (read.outcome !== "ok") {
    report(isJson, { key, ...read }, []);
    throw failureOf(`'${key}' could not be read`, read.error);
  }
  const { outcome, found, context } = read;
  const result = { key, outcome, found, context };
  if (read.found === false) {
    report(isJson, result, []);
    log(`'${key}' has no value`);
    return EXIT_ABSENT;
  }
  if (read.found === "siblings") {
    report(isJson, { ...result, siblings: read.siblings.map(fieldsOf) }, []);
    log(
      `error: '${key}' has ${read.siblings.length} siblings, which were written concurrently:`,
      ...read.siblings.map((each) => `  ${summaryOf(each)}`),
      "Choose or merge them, and store the result in place of VALUE:",
      `  ${resolvingCommand(connection, key, read)}`,
    );
    return EXIT_UNWELL;
  }
  if (isJson) report(true, { ...result, ...fieldsOf(read) }, []);
  else writeAll(Deno.stdout, Deno.stdout.isTerminal() ? forTerminal(read.value) : read.value);
  return 0;
}

export async function put(
  connection: Connection,
  { file, contentType, context, sibling = false }: PutFlags,
  key: string,
  argument?: string,
): Promise<number> {
  if (argument !== undefined && file !== undefined) {
    throw new ClusterError("refused", "put takes either a value or --file");
  }
  const value = argument ?? readValue(file);
  const replace = !sibling && context === undefined;
  const options = { ...connection.quorums, ...given({ contentType, context }), replace };
  return conclude(connection, key, "stored", await connection.client.put(key, value, options));
}

export async function deleteKey(connection: Connection, key: string): Promise<number> {
  const deleted = await connection.delete(key);
  if (deleted.outcome === "ok" && deleted.found === false) log(`'${key}' had no value`);
  return conclude(connection, key, "deleted", deleted);
}

/** Reports the result of a write, and returns the exit code. Throws unless the write succeeded. */
function conclude(
  { isJson }: Connection,
  key: string,
  done: string,
  written: WriteResult,
): number {
  report(isJson, { key, ...written }, []);
  if (written.outcome !== "ok") throw failureOf(fateOf(key, done, written.outcome), written.error);
  const warning = warningOf(key, written);
  if (warning !== null) log(`warning: ${warning}`);
  return 0;
}

/** Returns a value with the same fields as in the JSON answers of a node. */
function fieldsOf({ value, contentType }: Sibling): object {
  const text = textIn(value);
  return text === null
    ? { contentType, valueBase64: value.toBase64() }
    : { contentType, value: text };
}

/** Returns a value as text. If it is not UTF-8, each byte beyond ASCII is written as `\xNN`. */
function textOf(value: Uint8Array): string {
  return textIn(value) ??
    charactersOf(value).replace(
      /[^\p{ASCII}]/gu,
      (byte) => `\\x${byte.charCodeAt(0).toString(16)}`,
    );
}

/** Escapes a value's control characters, except tabs and line feeds, and ends its last line. */
function forTerminal(value: Uint8Array): string {
  const text = textOf(value).replace(/[^\t\n]+/g, printable);
  return text.endsWith("\n") ? text : `${text}\n`;
}

function summaryOf({ value }: Sibling): string {
  const text = textOf(value);
  if (text.length > SIBLING_CHARACTERS_MAX) {
    const size = formatBytes(value.length);
    return `${shorten(text, SIBLING_CHARACTERS_MAX)} (${size}; --json shows all of it)`;
  }
  return text === "" ? "(empty)" : text;
}

/** Returns the command that replaces the siblings of `context`, and no value written since. */
function resolvingCommand(
  { flags }: Connection,
  key: string,
  { context, siblings }: { readonly context: string; readonly siblings: readonly Sibling[] },
): string {
  const { shellWord } = operatingSystem();
  // The message escapes control characters, and only a word in $'…' turns them back.
  const word = (text: string): string =>
    printable(text) === text ? shellWord(text) : `$'${text.replace(/['\\]/g, "\\$&")}'`;
  const types = [...new Set(siblings.map(({ contentType }) => contentType))];
  const words = [
    ...flags,
    "--context",
    context,
    ...types.length === 1 ? ["--content-type", ...types] : [],
    ...key.startsWith("-") ? ["--"] : [],
    key,
  ];
  return `${commandLine("kv put")} ${words.map(word).join(" ")} VALUE`;
}
