/**
 * Finds the process that listens on a port, so that an error "address in use" can name it.
 *
 * Linux needs two steps: `/proc/net/tcp` has the socket's inode, and the process has a file descriptor
 * that links to `socket:[inode]` (proc(5)). macOS needs `lsof`. Processes of other users are not
 * visible, and on Windows none is; then the result is null.
 */
import { basename } from "node:path";
import { operatingSystem } from "./operating_system.ts";

const LISTENING = "0A";

/**
 * Describes the process that listens on a port, as in "pid 4711 (deno cli/node.ts)". Returns null
 * if no such process is found.
 */
export async function holderOf(port: number): Promise<string | null> {
  const { processTable } = operatingSystem();
  if (processTable === null) return null;
  const pid = processTable === "proc" ? await pidFromProc(port) : await pidFromLsof(port);
  if (pid === null) return null;
  const program = await programOf(pid);
  return program === null ? `pid ${pid}` : `pid ${pid} (${program})`;
}

async function pidFromProc(port: number): Promise<number | null> {
  const inodes = new Set([
    ...await listeningInodes("/proc/net/tcp", port),
    ...await listeningInodes("/proc/net/tcp6", port),
  ]);
  if (inodes.size === 0) return null;
  const wanted = new Set([...inodes].map((inode) => `socket:[${inode}]`));
  for (const entry of Deno.readDirSync("/proc")) {
    const pid = Number(entry.name);
    if (Number.isInteger(pid) && holdsAny(pid, wanted)) return pid;
  }
  return null;
}

/**
 * Returns the inodes of the sockets that listen on a port. In each line of the table, column 2 is
 * the local address:port in hex, column 4 the state, and column 10 the inode.
 */
async function listeningInodes(table: string, port: number): Promise<string[]> {
  const text = await Deno.readTextFile(table).catch(() => "");
  const suffix = `:${port.toString(16).toUpperCase().padStart(4, "0")}`;
  return text.split("\n").flatMap((line) => {
    const columns = line.trim().split(/\s+/);
    const [, local, , state] = columns;
    const inode = columns[9];
    return local?.endsWith(suffix) && state === LISTENING && inode !== undefined ? [inode] : [];
  });
}

function holdsAny(pid: number, sockets: ReadonlySet<string>): boolean {
  try {
    for (const entry of Deno.readDirSync(`/proc/${pid}/fd`)) {
      if (sockets.has(linkOf(`/proc/${pid}/fd/${entry.name}`))) return true;
    }
  } catch {
    // The process belongs to another user, or has just ended.
  }
  return false;
}

function linkOf(path: string): string {
  try {
    return Deno.readLinkSync(path);
  } catch {
    return "";
  }
}

async function pidFromLsof(port: number): Promise<number | null> {
  const pid = parseInt(await outputOf("lsof", ["-nP", "-t", `-iTCP:${port}`, "-sTCP:LISTEN"]));
  return Number.isInteger(pid) ? pid : null;
}

/** Matches a script's file name. For an interpreter, the script says more than the program. */
const SCRIPT = /\.([cm]?[jt]sx?|py|rb|pl|php|sh|jar)$/;

/** Returns a process's program and script without its flags, as in "deno cli/node.ts". */
async function programOf(pid: number): Promise<string | null> {
  const [program, ...args] = operatingSystem().processTable === "proc"
    ? (await Deno.readTextFile(`/proc/${pid}/cmdline`).catch(() => "")).split("\0")
    : (await outputOf("ps", ["-o", "command=", "-p", `${pid}`])).split(" ");
  if (program === undefined || program === "") return null;
  const script = args.find((arg) => !arg.startsWith("-") && SCRIPT.test(arg));
  return [basename(program), ...(script === undefined ? [] : [script])].join(" ");
}

async function outputOf(program: string, args: string[]): Promise<string> {
  try {
    const { stdout } = await new Deno.Command(program, { args, stderr: "null" }).output();
    return new TextDecoder().decode(stdout).trim();
  } catch {
    return "";
  }
}
