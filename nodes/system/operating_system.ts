/**
 * What differs between Linux, macOS and Windows. Other modules ask this table for an ability, and never
 * for the system's name. So a test can run the code for one system on another.
 */

interface OperatingSystem {
  /** Whether it has SIGSTOP, SIGCONT and SIGUSR2. Every system can listen for SIGINT, SIGTERM and SIGHUP. */
  readonly hasUnixSignals: boolean;
  /** The longest path of a unix socket; 0 if Deno has no such sockets there. */
  readonly socketPathBytesMax: number;
  /** Windows flushes only what is open for writing, and Deno cannot open a directory there. */
  readonly syncsWithoutWriteAccess: boolean;
  /** Whether an open file, or the directory that holds it, can be renamed. */
  readonly renamesOpenFiles: boolean;
  /** Where to learn about other processes: in /proc, from `lsof` and `ps`, or nowhere. */
  readonly processTable: "proc" | "lsof" | null;
  /** Between the directories of PATH. */
  readonly pathDelimiter: string;
  /** The end of a program's file name. */
  readonly programSuffix: string;
  /** The variable that names the directory for temporary files. */
  readonly temporaryVariable: string;
  /** How to call curl. In Windows PowerShell, `curl` alone is another command. */
  readonly curl: string;
  /** The command that ends a process at once; the process id follows. */
  readonly kill: string;
  /** A word as it must be typed in the system's shell. */
  shellWord(word: string): string;
}

const LINUX: OperatingSystem = {
  hasUnixSignals: true,
  socketPathBytesMax: 107,
  syncsWithoutWriteAccess: true,
  renamesOpenFiles: true,
  processTable: "proc",
  pathDelimiter: ":",
  programSuffix: "",
  temporaryVariable: "TMPDIR",
  curl: "curl",
  kill: "kill -9",
  shellWord: (word) => /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`,
};

/** Also right for the BSDs. */
const MACOS: OperatingSystem = { ...LINUX, socketPathBytesMax: 103, processTable: "lsof" };

const WINDOWS: OperatingSystem = {
  hasUnixSignals: false,
  socketPathBytesMax: 0,
  syncsWithoutWriteAccess: false,
  renamesOpenFiles: false,
  processTable: null,
  pathDelimiter: ";",
  programSuffix: ".exe",
  temporaryVariable: "TMP",
  curl: "curl.exe",
  kill: "taskkill /F /PID",
  // Both cmd and PowerShell take double quotes. In PowerShell a bare comma makes a list.
  shellWord: (word) => /^[\w+=:./\\-]+$/.test(word) ? word : `"${word.replaceAll('"', '""')}"`,
};

let current = Deno.build.os;

export function operatingSystem(): OperatingSystem {
  if (current === "windows") return WINDOWS;
  return current === "linux" ? LINUX : MACOS;
}

/** The memory that new processes can have, in bytes. */
export function availableMemory(): number {
  const { available, free } = Deno.systemMemoryInfo();
  // On Windows, Deno reports it as `free`, and `available` is 0.
  return available || free;
}

/** For tests: this process behaves as on another system, until the result is disposed of. */
export function behaveAsOn(name: typeof Deno.build.os): Disposable {
  const before = current;
  current = name;
  return { [Symbol.dispose]: () => void (current = before) };
}
