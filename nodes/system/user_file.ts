import { Buffer } from "node:buffer";
import { type FileKind, fileText, requireSize } from "../../lib/file_text.ts";

/**
 * Reads the text of a file that a user has named. A pipe or device has no size, so the limit is
 * also checked while reading. Throws if the file is too large or cannot be read.
 */
export function readUserFile(path: string, kind: FileKind): string {
  using file = Deno.openSync(path);
  requireSize(file.statSync().size, kind);
  const chunk = new Uint8Array(65_536);
  const chunks: Uint8Array[] = [];
  let size = 0;
  for (let read = file.readSync(chunk); read !== null; read = file.readSync(chunk)) {
    size += read;
    requireSize(size, kind);
    chunks.push(chunk.slice(0, read));
  }
  return fileText(Buffer.concat(chunks));
}
