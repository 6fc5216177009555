/**
 * The memory limit that Linux sets for this process. A control group is also bound by the limits of its
 * parents, such as a systemd slice or a Slurm job. `process.constrainedMemory()` reads only its own.
 */

const MOUNT = "/sys/fs/cgroup";

/** The lowest limit in bytes. Infinite without one, on other systems, and without the permission to read. */
export function cgroupMemoryLimit(read: (path: string) => string = readIfPermitted): number {
  const limits = read("/proc/self/cgroup").split("\n").flatMap(limitFiles)
    .map((path) => Number.parseInt(read(path), 10));
  // A file without a limit says "max".
  return Math.min(...limits.filter((bytes) => bytes > 0));
}

/**
 * The files of a group and its parents, for a line such as `0::/a.slice/b.service` (version 2) or
 * `4:memory:/a/b` (version 1). A container has only the top ones, as its own group is mounted there.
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

/** Deno opens these files only with all permissions, and must not prompt for them. */
function readIfPermitted(path: string): string {
  if (Deno.permissions.querySync({ name: "ffi" }).state !== "granted") return "";
  try {
    return Deno.readTextFileSync(path);
  } catch {
    return "";
  }
}
