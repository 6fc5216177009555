/**
 * A node's log on standard error: one line for each event, as text or as JSON. It uses no library
 * that is loaded on demand, because a node that is short of file descriptors cannot load one, just
 * when it has most to report.
 */
import { printError, setLossFormatter } from "./output.ts";

export { exitAfterOutput, printLine } from "./output.ts";

export const LOG_LEVELS = ["debug", "info", "warn", "error"] as const;
export const LOG_FORMATS = ["text", "json"] as const;
type Level = typeof LOG_LEVELS[number];

interface LogSettings {
  /** The lowest level that is logged. */
  readonly level: Level;
  readonly format: typeof LOG_FORMATS[number];
}

/** Every value of the log's `event` field. A test checks that docs/monitoring.md lists them all. */
export const LOG_EVENTS = [
  ...(["storage", "recovery", "loss", "unconfirmed", "transfers", "siblings", "key-limit"] as const)
    .flatMap((condition) => [`${condition}-began`, `${condition}-ended`] as const),
  "doubt-began",
  "doubt-ended",
  "twins-began",
  "twins-ended",
  "outdated-began",
  "restore-began",
  "restore-ended",
  "restore-missed-began",
  "restore-mixed-began",
  "restored",
  "restore-apart",
  "restore-name-used",
  "loss-accepted",
  "member",
  "old-directory",
  "claimed",
  "withheld",
  "stranger",
  "peer-down",
  "peer-up",
  "slow-connection",
  "unknown-variable",
  "unreachable-began",
  "unreachable-ended",
  "settings-differ",
  "settings-agree",
  "reloaded",
  "reload-failed",
  "certificate-date",
  "request",
  "record-unreadable",
  "record-repaired",
  "record-lost",
  "access-failed",
  "write-failed",
  "file-set-aside",
  "orphans-removed",
  "migrating",
  "migrated",
  "start-failed",
  "defect",
] as const;

/**
 * A line's structured fields, such as `event` and `peer`. The text format shows only `requestId`.
 */
type LogFields = Readonly<Record<string, string | number> & { event?: typeof LOG_EVENTS[number] }>;

export type NodeLog = Readonly<Record<Level, (message: string, fields?: LogFields) => void>>;

const TAGS = { debug: "DBG", info: "INF", warn: "WRN", error: "ERR" };
/** Matches characters that would end a line, control a terminal, or change the text's direction. */
const UNPRINTABLE = /[\p{Cc}\p{Zl}\p{Zp}\p{Bidi_Control}]/gu;

/** The log's settings. They are global, because a process has only one standard error. */
let settings: LogSettings = { level: "info", format: "text" };
/** The id of the node that this process runs, once it is known. */
let ownNode: string | undefined;

export function configureLog(given: LogSettings): void {
  settings = given;
  setLossFormatter((message) => lineOf("warn", ownNode, message));
}

/** True if lines of this level are written. Check it before building a frequent, costly line. */
export function isLogged(level: Level): boolean {
  return level === settings.level || LOG_LEVELS.indexOf(level) > LOG_LEVELS.indexOf(settings.level);
}

export function openLog(node: string): NodeLog {
  ownNode = node;
  const at = (level: Level) => (message: string, fields?: LogFields) => {
    if (isLogged(level)) printError(lineOf(level, node, message, fields));
  };
  return { debug: at("debug"), info: at("info"), warn: at("warn"), error: at("error") };
}

/** Logs an internal error, for code that has no `NodeLog` at hand. */
export function logDefect(what: string, error: unknown): void {
  printError(lineOf("error", ownNode, `${what}: ${Deno.inspect(error)}`, { event: "defect" }));
}

/**
 * Logs why the node cannot start. The text format prints the bare message, as other commands do.
 */
export function logStartError(message: string): void {
  const isText = settings.format === "text";
  printError(isText ? message : lineOf("error", ownNode, message, { event: "start-failed" }));
}

/**
 * Formats a log line. Control characters are escaped, so that keys or peers cannot forge a line.
 */
function lineOf(level: Level, node: string | undefined, message: string, fields?: LogFields) {
  const time = new Date().toISOString();
  const request = fields?.requestId === undefined ? "" : ` (request ${fields.requestId})`;
  const source = node === undefined ? "dynamo" : `dynamo.${node}`;
  const line = settings.format === "json"
    ? JSON.stringify({ time, level, node, message, ...fields })
    : `${time} [${TAGS[level]}] ${source}: ${message}${request}`;
  return line.replace(UNPRINTABLE, escaped);
}

/** Escapes a character in JSON's notation, so that a line of JSON stays valid. */
function escaped(character: string): string {
  if (character === "\n") return "\\n";
  return `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`;
}
