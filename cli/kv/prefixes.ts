/** The verbs of `kv` that list keys: `keys`, and `delete --prefix`. */
import { ClusterError } from "../../cluster/client/cluster_error.ts";
import { readCredential } from "../../cluster/client/credentials.ts";
import type { KeysError } from "../../lib/client/client.ts";
import { commandLine } from "../../lib/text/command.ts";
import { plural } from "../../lib/text/format.ts";
import { isConfirmed, log, printable, report } from "../admin/output.ts";
import { given, writeAll } from "../options.ts";
import { exitCodeFor, summaryOf, type Write, writeMany } from "./bulk.ts";
import type { Connection } from "./connection.ts";
import { failureOf } from "./outcomes.ts";

export interface KeysFlags {
  readonly prefix?: string;
  readonly count?: boolean;
  readonly yes?: boolean;
  readonly secretFile?: string;
}

/** The codes with which a node refuses a listing that the cluster's secret would allow. */
const NEEDS_SECRET = ["listing-not-allowed", "unauthorized"];
/** The characters with which one key would look like two to a script that reads lines. */
const LINE_BREAK = /[\0\n\r]/;

export async function keys(connection: Connection, flags: KeysFlags): Promise<number> {
  const { isJson } = connection;
  if (isJson && !flags.count) {
    const all = await Array.fromAsync(listing(connection, flags));
    report(true, { count: all.length, keys: all }, []);
    return 0;
  }
  const isTerminal = Deno.stdout.isTerminal();
  let count = 0;
  for await (const key of listing(connection, flags)) {
    count++;
    if (flags.count) continue;
    const isSplit = LINE_BREAK.test(key);
    if (isSplit && !isTerminal) log(`warning: '${key}' is listed with escapes; --json is exact`);
    writeAll(Deno.stdout, `${isTerminal || isSplit ? printable(key) : key}\n`);
  }
  if (flags.count) report(isJson, { count }, [`${count}`]);
  return 0;
}

export async function deletePrefix(connection: Connection, flags: KeysFlags): Promise<number> {
  const { isJson } = connection;
  const found = await Array.fromAsync(listing(connection, flags));
  log(`${plural(found.length, "key begins", "keys begin")} with '${flags.prefix}'.`);
  if (found.length > 0 && !flags.yes) {
    if (!Deno.stdin.isTerminal()) {
      const advice = "there is no terminal to ask in: give --yes to delete";
      throw new ClusterError("refused", `nothing was deleted, as ${advice}`);
    }
    if (!await isConfirmed(`Delete ${plural(found.length, "key")}?`)) {
      throw new ClusterError("failed", "cancelled: nothing was deleted");
    }
  }
  const startedAtMs = performance.now();
  const deletes = found.values().map((key): Write => (
    { key, place: "", bytes: 0, send: () => connection.delete(key) }
  ));
  const tally = await writeMany(deletes, found.length, "deleted");
  report(isJson, tally, [summaryOf(tally, "Deleted", performance.now() - startedAtMs).join(" ")]);
  return exitCodeFor(tally);
}

/**
 * Yields the keys with the prefix, and throws {@link ClusterError} if some may be missing. The
 * secret is sent only if the nodes refuse the listing without it.
 */
async function* listing(connection: Connection, flags: KeysFlags): AsyncGenerator<string> {
  const options = given({ prefix: flags.prefix, r: connection.quorums.r });
  let secret: string | undefined;
  try {
    try {
      yield* connection.client.keys(options);
    } catch (error) {
      const { code, after = "" } = error as KeysError;
      secret = NEEDS_SECRET.includes(code) ? readCredential("secret", flags.secretFile) : undefined;
      if (secret === undefined) throw error;
      yield* connection.clientWith(secret).keys({ ...options, after });
    }
  } catch (error) {
    if (!(error instanceof Error && "tried" in error)) throw error;
    throw explained(error as KeysError, secret !== undefined);
  }
}

function explained(error: KeysError, hasSecret: boolean): ClusterError {
  const { code, message } = error;
  const what = "the keys could not all be listed";
  if (hasSecret && NEEDS_SECRET.includes(code)) {
    return new ClusterError("failed", `${what}: the secret is not this cluster's`);
  }
  if (code === "listing-not-allowed") {
    const advice = "start them with --list-keys, or give the cluster's secret with " +
      "--secret-file, DYNAMO_SECRET or DYNAMO_SECRET_FILE";
    return new ClusterError("failed", `the nodes do not list keys: ${advice}`);
  }
  if (code === "in-doubt") {
    const reason = "a range is in doubt, or its owners are full";
    return new ClusterError("failed", `${what}: ${reason}. See \`${commandLine("admin status")}\``);
  }
  // `skip` is a field for programs, which this command does not offer.
  return failureOf(what, { ...error, message: message.replace(/\. With `skip`.*/, "") });
}
