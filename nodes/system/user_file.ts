import { Buffer } from "node:buffer";
import { type FileKind, fileText, requireSize } from "../../lib/file_text.ts";

/** Reads the text of a file that a user has named. Throws as {@link readUserBytes} does. */
export function readUserFile(path: string, kind: FileKind): string {
  return fileText(readUserBytes(path, kind));
}

/**
 * Reads a file that a user has named, or standard input if `path` is null. A pipe or device has no
 * size, so the limit is also checked while reading. Throws if the file is too large or cannot be
 * read.
 */
export function readUserBytes(path: string | null, kind: FileKind): Uint8Array {
  using file = path === null ? null : Deno.openSync(path);
  requireSize(file?.statSync().size ?? 0, kind);
  const source = file ?? Deno.stdin;
  const chunk = new Uint8Array(65_536);
  const chunks: Uint8Array[] = [];
  let size = 0;
  for (let read = source.readSync(chunk); read !== null; read = source.readSync(chunk)) {
    size += read;
    requireSize(size, kind);
    chunks.push(chunk.slice(0, read));
  }
  return Buffer.concat(chunks);
}
