/**
 * Finds the memory limit that Linux sets for this process. A control group is also bound by the
 * limits of its parents, such as a systemd slice or a Slurm job, whereas
 * `process.constrainedMemory()` reads only the group's own limit.
 */

const MOUNT = "/sys/fs/cgroup";

/** Returns the lowest limit in bytes. Infinity if there is none, or its files cannot be read. */
export function cgroupMemoryLimit(read: (path: string) => string = readIfPermitted): number {
  const limits = read("/proc/self/cgroup").split("\n").flatMap(limitFiles)
    .map((path) => Number.parseInt(read(path), 10));
  // A file without a limit says "max", which parses as NaN and is filtered out.
  return Math.min(...limits.filter((bytes) => bytes > 0));
}

/**
 * Returns the limit files of a group and its parents, given a line such as `0::/a.slice/b.service`
 * (cgroup v2) or `4:memory:/a/b` (v1). In a container only the top files exist, because its own
 * group is mounted there.
 */
function limitFiles(line: string): string[] {
  const [, controllers, group = ""] = /^\d+:([^:]*):(\/.*)$/.exec(line) ?? [];
  const names = group.split("/").filter((name) => name !== "");
  const groups = ["", ...names.map((_, i) => `/${names.slice(0, i + 1).join("/")}`)];
  if (controllers === "") {
    return groups.flatMap((each) => [`${MOUNT}${each}/memory.max`, `${MOUNT}${each}/memory.high`]);
  }
  if (!controllers?.split(",").includes("memory")) return [];
  return groups.map((each) => `${MOUNT}/memory${each}/memory.limit_in_bytes`);
}

/** Reads a system file, or returns "". Deno needs all permissions for it, and must not prompt. */
function readIfPermitted(path: string): string {
  if (Deno.permissions.querySync({ name: "ffi" }).state !== "granted") return "";
  try {
    return Deno.readTextFileSync(path);
  } catch {
    return "";
  }
}
