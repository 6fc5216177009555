/** Decodes the file of `kv load`, and checks that its encoding changes none of its text. */
import { ClusterError } from "../../cluster/client/cluster_error.ts";
import { decodedFile } from "../../lib/file_text.ts";

/**
 * Decodes a file. One bad byte makes a file count as Windows-1252, which would garble all its other
 * characters beyond ASCII if they are UTF-8. Such a file is refused, as is malformed UTF-16.
 */
export function textOf(bytes: Uint8Array, note: (text: string) => void): string {
  const { text, encoding } = decodedFile(bytes);
  if (encoding.startsWith("utf-16")) checkUtf16(bytes, text, encoding === "utf-16le", note);
  if (encoding !== "windows-1252") return text;
  const asUtf8 = new TextDecoder("utf-8", { ignoreBOM: true }).decode(bytes);
  const reason = `line ${lineAt(asUtf8, asUtf8.indexOf("\ufffd"))} is not UTF-8`;
  if (/[^\p{ASCII}\ufffd]/u.test(asUtf8) || text.includes("\0")) {
    throw new ClusterError("refused", `${reason}. Save the file as CSV or JSON lines in UTF-8`);
  }
  note(`warning: ${reason}, so the file is read as Windows-1252`);
  return text;
}

function checkUtf16(
  bytes: Uint8Array,
  text: string,
  isLittleEndian: boolean,
  note: (text: string) => void,
): void {
  // Appended UTF-8 is valid UTF-16, mostly Chinese. Only the end of its last line gives it away,
  // and a few real characters end with the same byte.
  const lineEnds = [0x0a, 0x0d];
  if (lineEnds.includes(bytes.at(-1) as number) && !/[\r\n]/.test(text.slice(-1))) {
    note(
      "warning: the file is UTF-16, but ends as if lines of UTF-8 were appended. If so, they are " +
        `misread as a part of line ${lineAt(text, text.length)}. Delete any garbled key, ` +
        "convert the original file to UTF-8, append them again, and then load it again",
    );
  }
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const unitAt = (index: number): number | null =>
    2 * index + 2 > bytes.length ? null : view.getUint16(2 * index, isLittleEndian);
  const start = unitAt(0) === 0xfeff ? 1 : 0;
  // The decoder writes U+FFFD for each damaged unit, but the file may have that character too.
  for (const { index } of text.matchAll(/\ufffd/g)) {
    if (unitAt(start + index) === 0xfffd) continue;
    const reason = `line ${lineAt(text, index)} has damaged UTF-16, or is cut off`;
    throw new ClusterError("refused", reason);
  }
}

function lineAt(text: string, index: number): number {
  return text.slice(0, index).split(/\r*\n|\r/).length;
}
