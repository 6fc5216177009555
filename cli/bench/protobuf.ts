/** As much of the wire format of Protocol Buffers as the benchmark's calls to etcd need. */
import { Buffer } from "node:buffer";

const LENGTH_DELIMITED = 2;

/** Returns the tag byte of a length-delimited field. */
export const tagOf = (field: number): number => field << 3 | LENGTH_DELIMITED;

/** Encodes a field whose content is `pieces` joined together, without copying the pieces. */
export function bytesField(field: number, pieces: readonly Uint8Array[]): Uint8Array[] {
  const head = [tagOf(field)];
  let length = pieces.reduce((sum, piece) => sum + piece.length, 0);
  for (; length >= 128; length >>= 7) head.push(length & 127 | 128);
  return [Uint8Array.of(...head, length), ...pieces];
}

export function textField(field: number, text: string): Uint8Array[] {
  return bytesField(field, [Buffer.from(text, "latin1")]);
}

/**
 * Returns the content of each occurrence of a length-delimited field, except one that is cut short.
 * All fields of `message` must be length-delimited or varints.
 */
export function fieldsOf(message: Uint8Array, field: number): Uint8Array[] {
  let at = 0;
  const readVarint = (): number => {
    for (let value = 0, scale = 1;; scale *= 128) {
      const byte = message[at++] ?? 0;
      value += (byte & 127) * scale;
      if (byte < 128) return value;
    }
  };
  const contents: Uint8Array[] = [];
  while (at < message.length) {
    const tag = readVarint();
    const valueOrLength = readVarint();
    if ((tag & 7) !== LENGTH_DELIMITED) continue;
    const end = at + valueOrLength;
    if (tag === tagOf(field) && end <= message.length) contents.push(message.subarray(at, end));
    at = end;
  }
  return contents;
}
