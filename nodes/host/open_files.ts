/**
 * Counts the file descriptors of this process, where that is possible. Deno shows /dev/fd and /proc
 * only to a process with all permissions, and Windows has neither. An unknown number is null, never
 * 0.
 */

export function openFiles(): number | null {
  // Subtract the descriptor that the listing itself opens.
  return ifAllowed("/dev/fd", (path) => [...Deno.readDirSync(path)].length - 1);
}

export function openFilesMax(): number | null {
  const limits = ifAllowed("/proc/self/limits", Deno.readTextFileSync);
  const soft = limits?.match(/^Max open files +(\d+)/m)?.[1];
  return soft === undefined ? null : Number(soft);
}

function ifAllowed<T>(path: string, read: (path: string) => T): T | null {
  try {
    // Check the permission first. Otherwise Deno would block the node with a prompt at its
    // terminal.
    const { state } = Deno.permissions.querySync({ name: "read", path });
    return state === "granted" ? read(path) : null;
  } catch {
    return null;
  }
}
