/** Reads what `kv` stores, from a file or from standard input. */
import { ClusterError } from "../../cluster/client/cluster_error.ts";
import type { FileKind } from "../../lib/file_text.ts";
import { readUserBytes } from "../../nodes/system/user_file.ts";

function isStandardInput(path: string | undefined): path is undefined | "-" {
  return path === undefined || path === "-";
}

/** Returns the name of the input for messages. */
export function nameOfInput(path: string | undefined): string {
  return isStandardInput(path) ? "standard input" : `'${path}'`;
}

/** Returns all bytes of the input. Throws {@link ClusterError} if they cannot be read. */
export function readInput(path: string | undefined, kind: FileKind): Uint8Array {
  if (path === undefined && Deno.stdin.isTerminal()) {
    throw new ClusterError("refused", `no ${kind} was given, as an argument, a file or a pipe`);
  }
  try {
    return readUserBytes(isStandardInput(path) ? null : path, kind);
  } catch (error) {
    const reason = (error as Error).message;
    throw new ClusterError("refused", `cannot read ${nameOfInput(path)}: ${reason}`);
  }
}

/**
 * Returns the value for a put. Only a regular file may be empty: a pipe from a command that has
 * failed is empty too, and must not erase the key's value.
 */
export function readValue(path: string | undefined): Uint8Array {
  const value = readInput(path, "value");
  if (value.length > 0 || (!isStandardInput(path) && Deno.statSync(path).isFile)) return value;
  const reason = `${nameOfInput(path)} is empty, so nothing was stored`;
  throw new ClusterError("refused", `${reason}. To store an empty value, give '' as the value`);
}
