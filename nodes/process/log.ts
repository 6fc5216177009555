/**
 * A node's log on standard error; one line for each event. It uses no library that is loaded on demand,
 * because a node that is short of file descriptors cannot load one, and has most to say then.
 */
import type { NodeLog } from "./node.ts";
import { printError } from "./output.ts";

export { exitAfterOutput, printError, printLine } from "./output.ts";

export function openLog(node: string): NodeLog {
  const at = (level: string) => (message: string) =>
    printError(`${new Date().toISOString()} [${level}] dynamo.${node}: ${message}`);
  return { info: at("INF"), warn: at("WRN"), error: at("ERR") };
}
