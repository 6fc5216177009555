/**
 * The CPU time of a batch of tests, with that of the programs that its tests have started and
 * waited for. The time of Chromium's renderers is missing from that count. Deno does not
 * tell a parent what its child has used, so the batch writes its own count to a file as it ends.
 * Only Linux has that count, in `/proc/self/stat`.
 */
import { existsSync } from "node:fs";

const OWN_STAT = "/proc/self/stat";
/** Linux counts in hundredths of a second there, whatever the rate of its timer. */
const TICK_MS = 10;

/** Code for the batch's module. */
export function codeToSaveCpuTime(file: string): string {
  if (Deno.build.os !== "linux") return "";
  const [from, to] = [OWN_STAT, file].map((path) => JSON.stringify(path));
  return `addEventListener("unload", () => Deno.writeFileSync(${to}, Deno.readFileSync(${from})));\n`;
}

/** Reads and removes the file. Null if the batch has not written it, such as after a crash. */
export function takeCpuMs(file: string): number | null {
  if (!existsSync(file)) return null;
  const stat = Deno.readTextFileSync(file);
  Deno.removeSync(file);
  // The second field is the program's name in brackets, and may contain spaces.
  const fromThirdField = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  // Fields 14 to 17 of proc_pid_stat(5): user and system time, of the process and of its children.
  return fromThirdField.slice(11, 15).reduce((sum, ticks) => sum + Number(ticks), 0) * TICK_MS;
}
