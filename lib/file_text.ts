/**
 * The size limit for each kind of file, in MiB. Reading a file takes several times its size in
 * memory.
 */
const MIB_MAX = { "table": 128, "JSON file": 128, "file of credentials": 16, "value": 1 };
export type FileKind = keyof typeof MIB_MAX;

/** Throws an error that states the limit if a file of `bytes` is too large for its kind. */
export function requireSize(bytes: number, kind: FileKind): void {
  if (bytes <= MIB_MAX[kind] * 2 ** 20) return;
  throw new Error(`it is larger than ${MIB_MAX[kind]} MiB, the limit for a ${kind}`);
}

/** Reads a file that the user chose on a page. Returns its text, or an error message. */
export async function readChosenFile(
  file: Pick<File, "name" | "size" | "arrayBuffer">,
  kind: FileKind,
): Promise<{ readonly text: string } | { readonly error: string }> {
  try {
    requireSize(file.size, kind);
    return { text: fileText(new Uint8Array(await file.arrayBuffer())) };
  } catch (error) {
    return { error: `Cannot read '${file.name}': ${(error as Error).message}` };
  }
}

/**
 * Decodes a text file that a user saved. Besides UTF-8 it accepts UTF-16 and Windows-1252, which
 * spreadsheets and Windows programs write. A byte-order mark is dropped.
 */
export function fileText(bytes: Uint8Array): string {
  return decodedFile(bytes).text;
}

type Encoding = "utf-8" | "utf-16le" | "utf-16be" | "windows-1252";

/** Like {@link fileText}, but also names the encoding. Windows-1252 is only a guess. */
export function decodedFile(bytes: Uint8Array): { text: string; encoding: Encoding } {
  const decode = (encoding: Encoding, fatal = false) => ({
    text: new TextDecoder(encoding, { fatal }).decode(bytes),
    encoding,
  });
  const [first, second] = bytes;
  // UTF-16 without a byte-order mark is recognised by the zero byte in its first character.
  const isLittleEndian = (first === 0xff && second === 0xfe) || (first !== 0 && second === 0);
  const isBigEndian = (first === 0xfe && second === 0xff) || (first === 0 && second !== 0);
  if (isLittleEndian) return decode("utf-16le");
  if (isBigEndian) return decode("utf-16be");
  try {
    return decode("utf-8", true);
  } catch {
    return decode("windows-1252");
  }
}
