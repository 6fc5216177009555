/** Reads what `kv` stores, from a file or from standard input. */
import { ClusterError } from "../../cluster/client/cluster_error.ts";
import type { FileKind } from "../../lib/file_text.ts";
import { readUserBytes } from "../../nodes/system/user_file.ts";

/** Returns the name of the input for messages. No path, or `-`, stands for standard input. */
export function nameOfInput(path = "-"): string {
  return path === "-" ? "standard input" : `'${path}'`;
}

/** Returns all bytes of the input. Throws {@link ClusterError} if they cannot be read. */
export function readInput(path: string | undefined, kind: FileKind): Uint8Array {
  if (path === undefined && Deno.stdin.isTerminal()) {
    throw new ClusterError("refused", `no ${kind} was given, as an argument, a file or a pipe`);
  }
  try {
    return readUserBytes(path === undefined || path === "-" ? null : path, kind);
  } catch (error) {
    const reason = (error as Error).message;
    throw new ClusterError("refused", `cannot read ${nameOfInput(path)}: ${reason}`);
  }
}
