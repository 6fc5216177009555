/**
 * A module for `deno run --preload` that imitates Windows: the program takes its Windows code
 * paths, and Deno rejects what it would reject there. This models documented behaviour, and is no
 * substitute for a run on Windows.
 */
import { behaveAsOn } from "../../nodes/system/operating_system.ts";

behaveAsOn("windows");

const { addSignalListener, open, readTextFileSync, systemMemoryInfo, Command } = Deno;
const denied = () => new Deno.errors.PermissionDenied("Access is denied. (os error 5)");

Deno.addSignalListener = (signal, listener) => {
  if (!/^SIG(INT|BREAK|TERM|QUIT|HUP|WINCH)$/.test(signal)) throw new TypeError(`No ${signal}`);
  addSignalListener(signal, listener);
};

Deno.open = async (path, options) => {
  const file = await open(path, options);
  if (file.statSync().isDirectory) {
    file.close();
    throw denied();
  }
  if (!options?.write && !options?.append) file.sync = () => Promise.reject(denied());
  return file;
};

// File locks are mandatory on Windows. The launcher reads its lock file only while another launcher
// holds the lock, so such a read always fails.
Deno.readTextFileSync = (path) => {
  if (String(path).endsWith(".lock")) throw new Error("The file is locked. (os error 33)");
  return readTextFileSync(path);
};

Deno.systemMemoryInfo = () => {
  const info = systemMemoryInfo();
  return { ...info, free: info.available, available: 0 };
};

Deno.Command = class extends Command {
  constructor(program: string | URL, options?: Deno.CommandOptions) {
    if (program !== Deno.execPath()) throw new Deno.errors.NotFound(`No program ${program}`);
    super(program, options);
  }
};
