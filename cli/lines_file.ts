/** Writes a run's trace or its clients' history to a file, as one JSON object per line. */
import { jsonLine } from "../lib/text/json_text.ts";
import { EXIT_REFUSED, fail, writeAll } from "./options.ts";

const LINES_AT_ONCE = 10_000;

interface LinesFile {
  write(entry: unknown): void;
  close(): void;
}

/**
 * Opens the file at `path` for lines of JSON. If that fails, exits with 2 and an error that names
 * `flag`.
 */
export function openLines(flag: string, path: string): LinesFile {
  let file: Deno.FsFile;
  try {
    file = Deno.openSync(path, { write: true, create: true, truncate: true });
  } catch (error) {
    return cannotWrite(flag, path, error);
  }
  // Lines are buffered and written in large blocks, because a long run has millions of them.
  let lines: string[] = [];
  const flush = () => {
    if (lines.length > 0) writeAll(file, lines.join("\n") + "\n");
    lines = [];
  };
  return {
    write(entry) {
      lines.push(jsonLine(entry));
      if (lines.length >= LINES_AT_ONCE) flush();
    },
    close() {
      flush();
      file.close();
    },
  };
}

export function cannotWrite(flag: string, path: string, error: unknown): never {
  const why = error instanceof Error ? error.message : `${error}`;
  fail(`Cannot write --${flag} '${path}': ${why}`, EXIT_REFUSED);
}
