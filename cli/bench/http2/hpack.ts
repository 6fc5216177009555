/**
 * HTTP/2's header encoding (HPACK, RFC 7541), as far as `grpc_connection.ts` needs it.
 *
 * That client announces that it has no dynamic table. From the static table it knows only the
 * statuses, because it needs no other standard header of a response.
 */
import { Buffer } from "node:buffer";
import { type HeaderMap, Http2Error } from "../../../nodes/rpc/http2/request.ts";

/** Marks a header that no proxy may add to a table, because it may be a secret (section 6.2.3). */
const NEVER_INDEXED = 0x10;
const STATIC_ENTRIES = 61;
/** The index of the first status in HPACK's static table. Entries 8 to 14 are `STATUSES`. */
const FIRST_STATUS = 8;
const STATUSES = ["200", "204", "206", "304", "400", "404", "500"];

/** Encodes a request's headers as an HPACK block. They must be ASCII, pseudo-headers first. */
export function encodeHeaders(headers: HeaderMap): Uint8Array {
  const bytes: number[] = [];
  for (const header of headers) {
    bytes.push(NEVER_INDEXED);
    for (const text of header) bytes.push(...lengthOf(text), ...Buffer.from(text, "latin1"));
  }
  return new Uint8Array(bytes);
}

/** Encodes a string's length as an HPACK integer with a prefix of seven bits (section 5.1). */
function lengthOf({ length }: string): number[] {
  if (length < 127) return [length];
  const bytes = [127];
  let rest = length - 127;
  for (; rest >= 128; rest >>= 7) bytes.push(rest & 127 | 128);
  return [...bytes, rest];
}

/**
 * Decodes a response's status, and the headers whose names are spelled out rather than indexed.
 * Throws {@link Http2Error} if the block is malformed.
 */
export function decodeHeaders(block: Uint8Array): HeaderMap {
  const headers = new Map<string, string>();
  const reader = new BlockReader(block);
  while (!reader.isAtEnd) {
    const first = reader.peek();
    const isIndexed = first >= 0x80;
    if (first >= 0x20 && first < 0x40) {
      // Skip an update of the dynamic table's size (section 6.3).
      reader.integer(5);
      continue;
    }
    const literalPrefixBits = first >= 0x40 ? 6 : 4;
    const index = reader.integer(isIndexed ? 7 : literalPrefixBits);
    if (index > STATIC_ENTRIES || (isIndexed && index === 0)) {
      throw new Http2Error(`a header refers to entry ${index}, which no table has`);
    }
    const status = STATUSES[index - FIRST_STATUS];
    const indexedName = status === undefined ? null : ":status";
    const name = index === 0 ? reader.text() : indexedName;
    const value = isIndexed ? status : reader.text();
    if (name !== null && value !== undefined) headers.set(name, value);
  }
  return headers;
}

class BlockReader {
  private at = 0;

  constructor(private readonly block: Uint8Array) {}

  get isAtEnd(): boolean {
    return this.at === this.block.length;
  }

  peek(): number {
    const byte = this.block[this.at];
    if (byte === undefined) throw new Http2Error("the headers end too early");
    return byte;
  }

  /** Reads an HPACK integer whose first byte holds `prefixBits` of it (RFC 7541, section 5.1). */
  integer(prefixBits: number): number {
    const prefixMax = 2 ** prefixBits - 1;
    let value = this.next() & prefixMax;
    if (value < prefixMax) return value;
    for (let shift = 0; shift <= 21; shift += 7) {
      const byte = this.next();
      value += (byte & 127) << shift;
      if (byte < 128) return value;
    }
    throw new Http2Error("a number in the headers is too large");
  }

  /** Reads an HPACK string, which may be Huffman-coded (RFC 7541, section 5.2). */
  text(): string {
    const isHuffman = this.peek() >= 0x80;
    const length = this.integer(7);
    const bytes = this.block.subarray(this.at, this.at + length);
    if (bytes.length < length) throw new Http2Error("the headers end too early");
    this.at += length;
    return isHuffman ? decodeHuffman(bytes) : Buffer.from(bytes).toString("latin1");
  }

  private next(): number {
    const byte = this.peek();
    this.at++;
    return byte;
  }
}

/**
 * HPACK's Huffman code (appendix B): the symbols, grouped by the length of their code in bits. The
 * code is canonical, so this table determines it: codes count up, from shorter to longer ones, in
 * the order of these symbols.
 */
const SYMBOLS_BY_BITS: Readonly<Record<number, string>> = {
  5: "012aceiost",
  6: " %-./3456789=A_bdfghlmnpru",
  7: ":BCDEFGHIJKLMNOPQRSTUVWYjkqvwxyz",
  8: "&*,;XZ",
  10: '!"()?',
  11: "'+|",
  12: "#>",
  13: "\x00$@[]~",
  14: "^}",
  15: "<`{",
  19: "\\\xc3\xd0",
  20: "\x80\x82\x83\xa2\xb8\xc2\xe0\xe2",
  21: "\x99\xa1\xa7\xac\xb0\xb1\xb3\xd1\xd8\xd9\xe3\xe5\xe6",
  22: "\x81\x84\x85\x86\x88\x92\x9a\x9c\xa0\xa3\xa4\xa9\xaa\xad\xb2\xb5\xb9\xba\xbb\xbd" +
    "\xbe\xc4\xc6\xe4\xe8\xe9",
  23: "\x01\x87\x89\x8a\x8b\x8c\x8d\x8f\x93\x95\x96\x97\x98\x9b\x9d\x9e\xa5\xa6\xa8\xae" +
    "\xaf\xb4\xb6\xb7\xbc\xbf\xc5\xe7\xef",
  24: "\x09\x8e\x90\x91\x94\x9f\xab\xce\xd7\xe1\xec\xed",
  25: "\xc7\xcf\xea\xeb",
  26: "\xc0\xc1\xc8\xc9\xca\xcd\xd2\xd5\xda\xdb\xee\xf0\xf2\xf3\xff",
  27: "\xcb\xcc\xd3\xd4\xd6\xdd\xde\xdf\xf1\xf4\xf5\xf6\xf7\xf8\xfa\xfb\xfc\xfd\xfe",
  28: "\x02\x03\x04\x05\x06\x07\x08\x0b\x0c\x0e\x0f\x10\x11\x12\x13\x14\x15\x17\x18\x19" +
    "\x1a\x1b\x1c\x1d\x1e\x1f\x7f\xdc\xf9",
  30: "\x0a\x0d\x16",
};
const CODE_BITS_MAX = 30;

function decodeHuffman(bytes: Uint8Array): string {
  let text = "";
  let bits = 0;
  // The index of the bits read so far among all codes of that length.
  let rank = 0;
  for (const byte of bytes) {
    for (let bit = 7; bit >= 0; bit--) {
      rank = rank * 2 + (byte >> bit & 1);
      const symbols = SYMBOLS_BY_BITS[++bits] ?? "";
      if (rank < symbols.length) {
        text += symbols[rank];
        bits = rank = 0;
      } else if (bits < CODE_BITS_MAX) rank -= symbols.length;
      else throw new Http2Error("a header has an invalid Huffman code");
    }
  }
  // Any remaining bits are padding that fills the last byte.
  return text;
}
