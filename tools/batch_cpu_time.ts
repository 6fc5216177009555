/**
 * Measures the CPU time of a batch of tests, including the programs that its tests have started and
 * waited for, but not Chromium's renderers. Deno does not tell a parent how much CPU time its child
 * has used, so the batch writes its own count to a file as it ends. This works only on Linux, which
 * has the count in `/proc/self/stat`.
 */
import { existsSync } from "node:fs";

const OWN_STAT = "/proc/self/stat";
/**
 * The unit of the times in `/proc/self/stat`: always a hundredth of a second, whatever the kernel's
 * timer rate.
 */
const TICK_MS = 10;

/** Returns code for the batch's module that saves the process's CPU time to `file` when it ends. */
export function codeToSaveCpuTime(file: string): string {
  if (Deno.build.os !== "linux") return "";
  const from = JSON.stringify(OWN_STAT);
  const to = JSON.stringify(file);
  return `addEventListener("unload", () => Deno.writeFileSync(${to}, Deno.readFileSync(${from})));\n`;
}

/**
 * Returns the CPU time that a batch has saved in `file`, and removes the file. Returns null if
 * there is no file, as after a crash.
 */
export function takeCpuMs(file: string): number | null {
  if (!existsSync(file)) return null;
  const stat = Deno.readTextFileSync(file);
  Deno.removeSync(file);
  // Skip the second field, the program's name in parentheses, which may contain spaces.
  const fromThirdField = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  // Fields 14 to 17 of proc_pid_stat(5): user and system time, of the process and of its children.
  return fromThirdField.slice(11, 15).reduce((sum, ticks) => sum + Number(ticks), 0) * TICK_MS;
}
