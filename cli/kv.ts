/** `deno task kv`: reads and writes keys from a shell. It is a thin layer over the client library. */
import "./refuse_old_runtime.ts";
import { type Command, InvalidArgumentError, Option } from "commander";
import { CA_HELP } from "../cluster/client/trust.ts";
import { NODES_VARIABLE } from "../nodes/config/nodes_variable.ts";
import { urls } from "./admin/access.ts";
import { exitAfter } from "./admin/exit_after.ts";
import { userCommand } from "./dynamo/user_command.ts";
import { Connection, type ConnectionFlags } from "./kv/connection.ts";
import type { LoadFlags } from "./kv/load.ts";
import { deleteKey, get, put, type PutFlags } from "./kv/one_key.ts";
import { deletePrefix, keys, type KeysFlags } from "./kv/prefixes.ts";
import { EXIT_REFUSED, fail, integer, readArguments } from "./options.ts";

const QUORUM_MAX = 64;
const SECRET_HELP = "the cluster's secret, for nodes without --list-keys " +
  "(default: DYNAMO_SECRET or DYNAMO_SECRET_FILE)";

const command = userCommand(
  "kv",
  "Reads and writes keys. Write -- in front of a key or value that begins with a dash.\n" +
    "Exit codes: 0 done, 1 a failure or siblings, 2 bad input, 3 get has found no value.",
)
  .option(
    "--url <urls>",
    `one or more nodes, separated by commas (default: ${NODES_VARIABLE})`,
    urls,
  )
  .option(
    "--r <count>",
    "replies that a read waits for (default: the cluster's)",
    integer(1, QUORUM_MAX),
  )
  .option(
    "--w <count>",
    "acknowledgements that a write waits for (default: the cluster's)",
    integer(1, QUORUM_MAX),
  )
  .option(
    "--kv-token-file <file>",
    "the clients' token (default: DYNAMO_KV_TOKEN or DYNAMO_KV_TOKEN_FILE)",
  )
  .option("--ca <file>", CA_HELP)
  .option("--json", "print the result as JSON")
  .configureHelp({ helpWidth: 100, showGlobalOptions: true }).exitOverride();

/** Runs the chosen verb and returns the exit code. It is called after all arguments are parsed. */
let act = () => Promise.resolve(0);

/** Declares a verb, such as `get <key>`. Returns its command, to which the caller adds flags. */
function verb<Flags>(
  usage: string,
  about: string,
  run: (connection: Connection, flags: Flags, ...args: string[]) => Promise<number>,
): Command {
  const declared = command.command(usage).description(about);
  return declared.action(() => {
    const flags = declared.optsWithGlobals() as Flags & ConnectionFlags;
    act = () => run(new Connection(flags), flags, ...declared.processedArgs);
  });
}

/**
 * Parses a prefix or a column. It must not be empty, or an unset shell variable would select every
 * key.
 */
function oneName(text: string, earlier?: string): string {
  if (earlier !== undefined) throw new InvalidArgumentError("The flag may be given only once.");
  if (text === "") throw new InvalidArgumentError("It must not be empty.");
  return text;
}

verb(
  "get <key>",
  "write a key's value to standard output",
  (connection, _, key) => get(connection, key),
);

const putting: Command = verb<PutFlags>(
  "put <key> [value]",
  "replace a key's value; it may also come from standard input",
  put,
)
  .option("--file <file>", "take the value from this file; - is standard input")
  .option(
    "--content-type <type>",
    "default: text/plain for an argument, else application/octet-stream",
  )
  .option("--context <context>", "replace only the values that this context has seen")
  .addOption(
    new Option("--sibling", "replace nothing: keep the other values").conflicts("context"),
  )
  .hook("preAction", () => {
    // In other programs, this dash means standard input.
    if (putting.args[1] !== "-" || Deno.args.includes("--")) return;
    putting.error(
      "error: to read standard input, leave the value out. To store '-', write -- first",
    );
  });

const deletion: Command = verb<KeysFlags>(
  "delete [key]",
  "delete a key, or all keys with a prefix",
  (connection, flags, key?: string) =>
    key === undefined ? deletePrefix(connection, flags) : deleteKey(connection, key),
)
  .option("--prefix <text>", "delete all keys that begin with this text", oneName)
  .option("--yes", "delete them without asking")
  .option("--secret-file <file>", SECRET_HELP)
  .hook("preAction", () => {
    if ((deletion.args.length === 0) !== (deletion.opts().prefix === undefined)) return;
    deletion.error("error: delete takes either a key or --prefix");
  });

verb<KeysFlags>("keys", "list the keys, in no useful order", keys)
  .option("--prefix <text>", "only keys that begin with this text")
  .option("--count", "print only their number")
  .option("--secret-file <file>", SECRET_HELP);

verb<LoadFlags>(
  "load [file]",
  "store each row of CSV or JSON lines, from a file or standard input, in place of its key's value",
  // The CSV parser is imported on demand, so that the other verbs start sooner.
  async (...args) => await (await import("./kv/load.ts")).load(...args),
)
  .requiredOption("--key <column>", "the column or field that has the key", oneName)
  .option("--value <column>", "store only this column or field, not the row as JSON", oneName)
  .option("--prefix <text>", "put this text in front of each key");

readArguments(command);
// The runtime has replaced an argument's bytes that are not UTF-8 with this character.
if (Deno.args.some((arg) => arg.includes("\ufffd"))) {
  const advice = "Give such a value or file on standard input, and use curl for such a key";
  fail(`an argument is not UTF-8, or has U+FFFD. ${advice}`, EXIT_REFUSED);
}
await exitAfter(act);
