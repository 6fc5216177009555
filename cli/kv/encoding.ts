/** Decodes the file of `kv load`, and checks that its encoding changes none of its text. */
import { ClusterError } from "../../cluster/client/cluster_error.ts";
import { decodedFile } from "../../lib/file_text.ts";

/**
 * Decodes a file. One bad byte makes a file count as Windows-1252, which would garble all its other
 * characters beyond ASCII if they are UTF-8. Such a file is refused, as is malformed UTF-16.
 */
export function textOf(bytes: Uint8Array, note: (text: string) => void): string {
  const { text, encoding } = decodedFile(bytes);
  if (encoding.startsWith("utf-16") && text.includes("\ufffd") && !isIntact(bytes, encoding)) {
    const place = `probably on line ${lineAt(text, text.lastIndexOf("\ufffd"))}`;
    throw new ClusterError("refused", `it has damaged UTF-16 or is cut off, ${place}`);
  }
  if (encoding !== "windows-1252") return text;
  const asUtf8 = new TextDecoder("utf-8", { ignoreBOM: true }).decode(bytes);
  const reason = `line ${lineAt(asUtf8, asUtf8.indexOf("\ufffd"))} is not UTF-8`;
  if (/[^\p{ASCII}\ufffd]/u.test(asUtf8) || text.includes("\0")) {
    throw new ClusterError("refused", `${reason}. Save the file as CSV or JSON lines in UTF-8`);
  }
  note(`warning: ${reason}, so the file is read as Windows-1252`);
  return text;
}

function isIntact(bytes: Uint8Array, encoding: string): boolean {
  try {
    new TextDecoder(encoding, { fatal: true }).decode(bytes);
    return true;
  } catch {
    return false;
  }
}

function lineAt(text: string, index: number): number {
  return text.slice(0, index).split(/\r*\n|\r/).length;
}
