/** Advice that several messages share. It is what docs/operations.md teaches, and tests follow it. */
import { commandLine } from "../../lib/text/command.ts";

/** A node takes either flag, and refuses both together. The manual's nodes have `--peers`. */
export function joinFlags(url: string = "URL"): string {
  return `the cluster's --peers (or, without that flag, --join ${url})`;
}

/** How two clusters become one. */
export function mergeAdvice(): string {
  return `Run '${commandLine("admin status")}' on both to see which has the data to keep. Export ` +
    "the other one, and stop all its nodes. Start each on the member's own --kv or an empty " +
    `one, with ${joinFlags()}. Then import the file`;
}

/** How a cluster with N=1 gets more copies. */
export function moreCopiesAdvice(): string {
  return `N cannot change. For three copies, save the keys with '${
    commandLine("admin export")
  }', ` +
    "stop all nodes, start them with --peers on empty directories, and import the file";
}

/** How to keep the keys of a node whose store is gone. */
export function rescueAdvice(url: string): string {
  const admin = commandLine("admin");
  return "If the file was only renamed, rename it back. Otherwise, before you stop the node, save " +
    `the keys with '${admin} export --url ${url} --out FILE' and the secret. Then start the node ` +
    `on an empty directory, and when it is ready run '${admin} import --url ${url} --in FILE'. ` +
    `If ranges are lost or in doubt after that, run '${admin} accept-loss --url ${url}'`;
}
