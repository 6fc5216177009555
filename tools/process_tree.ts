/** Ends a process together with all its descendants. */

/**
 * Returns the `[pid, parent]` of all processes, grouped by parent. The map is empty on a machine
 * without `ps`.
 */
function processes(): Map<number, number[][]> {
  try {
    const { stdout } = new Deno.Command("ps", { args: ["-A", "-o", "pid=", "-o", "ppid="] })
      .outputSync();
    const rows = new TextDecoder().decode(stdout).trim().split("\n")
      .map((line) => line.trim().split(/\s+/).map(Number));
    return Map.groupBy(rows, ([, parent = 0]) => parent);
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return new Map();
    throw error;
  }
}

/** Sends SIGTERM to the process and to its descendants. */
export function terminateTree(pid: number, children: Map<number, number[][]> = processes()): void {
  try {
    Deno.kill(pid, "SIGTERM");
  } catch (error) {
    if (!(error instanceof Deno.errors.NotFound)) throw error;
  }
  for (const [child] of children.get(pid) ?? []) terminateTree(child as number, children);
}
