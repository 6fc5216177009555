/**
 * The differences between Linux, macOS and Windows. A node asks this table for a capability instead
 * of checking the system's name. So a test can run the code for one system on another.
 */

interface OperatingSystem {
  /** True if the system has SIGSTOP, SIGCONT and SIGUSR2. All have SIGINT, SIGTERM and SIGHUP. */
  readonly hasUnixSignals: boolean;
  /** The longest path of a Unix socket, in bytes. It is 0 where Deno has no Unix sockets. */
  readonly socketPathBytesMax: number;
  /** True if a file or directory that is open only for reading can be fsynced. Windows cannot. */
  readonly syncsWithoutWriteAccess: boolean;
  /** True if a plain fsync, which is what SQLite calls, also flushes the drive's own cache. */
  readonly fsyncFlushesDrive: boolean;
  /** True if an open file, or the directory that holds it, can be renamed. */
  readonly renamesOpenFiles: boolean;
  /** The character that separates the directories in PATH. */
  readonly pathDelimiter: string;
  /** The extension of an executable's file name, such as `.exe`. */
  readonly programSuffix: string;
  /** The environment variable that names the directory for temporary files. */
  readonly temporaryVariable: string;
  /** The command for curl. In Windows PowerShell, plain `curl` is an alias of another command. */
  readonly curl: string;
  /** The shell command that kills a process at once, to be followed by the process id. */
  readonly kill: string;
  /** Quotes a word, if necessary, so that it can be typed in the system's shell. */
  shellWord(word: string): string;
  /** Returns the shell command that sets a variable for the programs that are started later. */
  exported(name: string, value: string): string;
}

const LINUX: OperatingSystem = {
  hasUnixSignals: true,
  socketPathBytesMax: 107,
  syncsWithoutWriteAccess: true,
  fsyncFlushesDrive: true,
  renamesOpenFiles: true,
  pathDelimiter: ":",
  programSuffix: "",
  temporaryVariable: "TMPDIR",
  curl: "curl",
  kill: "kill -9",
  shellWord: (word) => /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`,
  exported: (name, value) => `export ${name}=${LINUX.shellWord(value)}`,
};

/** The capabilities of macOS. They also apply to the BSDs. */
const MACOS: OperatingSystem = { ...LINUX, socketPathBytesMax: 103, fsyncFlushesDrive: false };

const WINDOWS: OperatingSystem = {
  hasUnixSignals: false,
  socketPathBytesMax: 0,
  syncsWithoutWriteAccess: false,
  fsyncFlushesDrive: true,
  renamesOpenFiles: false,
  pathDelimiter: ";",
  programSuffix: ".exe",
  temporaryVariable: "TMP",
  curl: "curl.exe",
  kill: "taskkill /F /PID",
  // Both cmd and PowerShell accept double quotes. A comma needs them, or PowerShell makes a list.
  shellWord: (word) => /^[\w+=:./\\-]+$/.test(word) ? word : `"${word.replaceAll('"', '""')}"`,
  // This is for PowerShell, as no form works in both shells.
  exported: (name, value) => `$env:${name} = '${value.replaceAll("'", "''")}'`,
};

let current = Deno.build.os;

export function operatingSystem(): OperatingSystem {
  if (current === "windows") return WINDOWS;
  return current === "linux" ? LINUX : MACOS;
}

/** Returns the memory that is available for new processes, in bytes. */
export function availableMemory(): number {
  const { available, free } = Deno.systemMemoryInfo();
  // On Windows, Deno reports the available memory as `free`, and `available` is 0.
  return available || free;
}

/** For tests: makes this process act as on another system, until the result is disposed of. */
export function behaveAsOn(name: typeof Deno.build.os): Disposable {
  const before = current;
  current = name;
  return { [Symbol.dispose]: () => void (current = before) };
}
