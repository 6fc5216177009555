import { commandLine } from "../lib/text/command.ts";
import { NODES_VARIABLE } from "../nodes/config/nodes_variable.ts";
import { operatingSystem } from "../nodes/system/operating_system.ts";

/** Returns the lines that a user can paste to write and read a key of these nodes with `kv`. */
export function kvExample(nodes: readonly { readonly url: string }[]): string[] {
  return [
    operatingSystem().exported(NODES_VARIABLE, nodes.map(({ url }) => url).join()),
    commandLine("kv put cart milk"),
    commandLine("kv get cart"),
  ].map((line) => `  ${line}`);
}
