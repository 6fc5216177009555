/**
 * The text of a file that a person saved. Spreadsheets and Windows also write UTF-16 and
 * Windows-1252. A byte-order mark is dropped.
 */
export function fileText(bytes: Uint8Array): string {
  const [first, second] = bytes;
  // Without a mark, UTF-16 shows in the zero byte of its first character.
  if (first === 0xff && second === 0xfe || first !== 0 && second === 0) {
    return new TextDecoder("utf-16le").decode(bytes);
  }
  if (first === 0xfe && second === 0xff || first === 0 && second !== 0) {
    return new TextDecoder("utf-16be").decode(bytes);
  }
  try {
    return new TextDecoder("utf-8", { fatal: true }).decode(bytes);
  } catch {
    return new TextDecoder("windows-1252").decode(bytes);
  }
}
