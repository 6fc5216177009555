import { Buffer } from "node:buffer";
import { type FileKind, fileText, requireSize } from "../../lib/file_text.ts";

/**
 * The text of a file that a user named. A pipe or a device has no size, so it is read until it passes
 * the limit. Throws for a file that is too large or cannot be read.
 */
export function readUserFile(path: string, kind: FileKind): string {
  using file = Deno.openSync(path);
  requireSize(file.statSync().size, kind);
  const chunk = new Uint8Array(65_536);
  const chunks: Uint8Array[] = [];
  for (let size = 0, read; (read = file.readSync(chunk)) !== null;) {
    requireSize(size += read, kind);
    chunks.push(chunk.slice(0, read));
  }
  return fileText(Buffer.concat(chunks));
}
