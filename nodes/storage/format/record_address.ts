/**
 * The layout of a node's Deno KV database.
 *
 * An *address* is a keyspace, one letter, followed by bytes. In memory it is a string with one
 * character for each byte, so strings compare in byte order. In the database it is the key
 * `[keyspace, bytes]`. The keyspaces, and the bytes that follow each, are:
 *
 * - `p` pages of the log of records: the page number (8 bytes); see `record_pages.ts`
 * - `k` lists of the keys in the log: the list's first page, as a number; see `key_lists.ts`
 * - `h` hints: the target node, 0, then the object's 24 bytes; the value is the key
 * - `m` metadata: the document's name
 * - `c` chunks of large documents: the chunk set's id (8 bytes), the chunk's number (4 bytes)
 * - `w` chunk sets to which no document refers at present: the chunk set's id
 * - `v` one row, the mark of the last commit; see `commit_mark.ts`
 * - `a` damaged frames, kept for inspection: the object's 24 bytes
 *
 * An *object* is the record of a client's key. Its address is the keyspace `o` and the *object's 24
 * bytes*: its ring position (16 bytes), then 8 bytes that distinguish keys with the same position.
 * An object has no row of its own, because the log packs many records into a page.
 *
 * The address of an object does not contain its key. Deno KV limits an encoded key to 2,048 bytes
 * and counts a NUL twice, so a key of 1 KiB might not fit. The full key is in the value.
 */
import { md5 } from "js-md5";
import { digitAt, type Position } from "../../../lib/dynamo/ring/position.ts";

export type Keyspace = "o" | "h" | "m" | "c" | "w" | "p" | "v" | "a";
export type Address = string;

const POSITION_BYTES = 16;
const DISCRIMINATOR_BYTES = 8;
export const OBJECT_ID_BYTES = POSITION_BYTES + DISCRIMINATOR_BYTES;

/**
 * A scratch array for the bytes of an object's address. It is reused, because every put of a new
 * key builds an address.
 */
const codes = ["o".charCodeAt(0), ...new Array<number>(OBJECT_ID_BYTES).fill(0)];

/**
 * The address that was computed last. A request needs its key's address several times in a row: to
 * load and to store, or once for each peer.
 */
let last: { key: string; position: Position; address: Address } | undefined;

/**
 * Returns the address of a key's record. Throws TypeError for an invalid position or ill-formed
 * Unicode.
 */
export function objectAddress(key: string, position: Position): Address {
  if (key !== last?.key || position !== last.position) {
    last = { key, position, address: newAddress(key, position) };
  }
  return last.address;
}

function newAddress(key: string, position: Position): Address {
  if (!key.isWellFormed()) {
    throw new TypeError("A key must be well-formed Unicode: it has a lone surrogate");
  }
  // An attacker can construct two keys with the same MD5, and so the same position. The prefix
  // shifts every block of the input, so that such keys get different digests here.
  const digest = md5.array(`key:${key}`);
  writePosition(position);
  for (let i = 0; i < DISCRIMINATOR_BYTES; i++) codes[1 + POSITION_BYTES + i] = digest[i] as number;
  return latin1Of(codes);
}

/** Returns the address of the object whose 24 bytes begin at the offset `at`. */
export function objectAddressAt(bytes: Uint8Array, at: number): Address {
  for (let i = 0; i < OBJECT_ID_BYTES; i++) codes[1 + i] = bytes[at + i] as number;
  return latin1Of(codes);
}

export function hintAddress(target: string, object: Address): Address {
  return `${hintPrefix(target)}${object.slice(1)}`;
}

/**
 * Returns the prefix of the addresses of all hints for a target. It ends with a NUL, which no node
 * id contains.
 */
export function hintPrefix(target: string): Address {
  if (target.length === 0 || target.includes("\0")) {
    throw new TypeError(
      `A hint's target must be a node id without NUL: current value is '${target}'`,
    );
  }
  return `h${latin1Of(new TextEncoder().encode(target))}\0`;
}

/** Splits a hint's address into the target node and the address of the hinted record. */
export function partsOfHint(hint: Address): { target: string; object: Address } {
  const split = hint.length - OBJECT_ID_BYTES;
  const target = new TextDecoder().decode(bytesOf(hint.slice(1, split - 1)));
  return { target, object: `o${hint.slice(split)}` };
}

export function metaAddress(name: string): Address {
  return `m${latin1Of(new TextEncoder().encode(name))}`;
}

export function chunkAddress(set: string, number: number): Address {
  const bytes = [number >>> 24, (number >>> 16) & 255, (number >>> 8) & 255, number & 255];
  return `c${set}${latin1Of(bytes)}`;
}

export function unreferencedSetAddress(set: string): Address {
  return `w${set}`;
}

export function damagedFrameAddress(object: Address): Address {
  return `a${object.slice(1)}`;
}

/** Returns a unique id for a chunk set or a commit: eight random bytes, as a string. */
export function newId(): string {
  return latin1Of(crypto.getRandomValues(new Uint8Array(8)));
}

/** This address is greater than every object's address. */
export const OBJECTS_END: Address = `o${"\u00ff".repeat(OBJECT_ID_BYTES + 1)}`;

/** Returns a lower bound for the addresses of all objects at or after this ring position. */
export function objectsFrom(position: Position): Address {
  writePosition(position);
  return latin1Of(codes.slice(0, 1 + POSITION_BYTES));
}

export function haveSamePosition(object: Address, other: Address): boolean {
  return object.slice(0, 1 + POSITION_BYTES) === other.slice(0, 1 + POSITION_BYTES);
}

export function positionAt(object: Address): Position {
  let position = "";
  for (let i = 1; i <= POSITION_BYTES; i++) position += HEX[object.charCodeAt(i)];
  return position;
}

export function kvKey(address: Address): [Keyspace, Uint8Array] {
  return [address[0] as Keyspace, bytesOf(address.slice(1))];
}

export function addressOf(key: Deno.KvKey): Address {
  const [space, id] = key;
  if (typeof space !== "string" || !(id instanceof Uint8Array)) {
    throw new TypeError(`A key must be [keyspace, bytes]: current value is ${Deno.inspect(key)}`);
  }
  return space + latin1Of(id);
}

export function bytesOf(latin1: string): Uint8Array {
  const bytes = new Uint8Array(latin1.length);
  for (let i = 0; i < latin1.length; i++) bytes[i] = latin1.charCodeAt(i);
  return bytes;
}

/**
 * Returns a string with one character for each byte, for short inputs such as an id or a name.
 * Unlike concatenation, this creates a flat string that takes little memory.
 */
export function latin1Of(bytes: Uint8Array | readonly number[]): string {
  return String.fromCharCode.apply(null, bytes as number[]);
}

const HEX = Array.from({ length: 256 }, (_, byte) => byte.toString(16).padStart(2, "0"));

/** Writes the 16 bytes of the ring position into the scratch array {@link codes}. */
function writePosition(position: Position): void {
  if (!/^[0-9a-f]{32}$/.test(position)) {
    throw new TypeError(
      `A ring position must be 32 lower-case hex digits: current value is '${position}'`,
    );
  }
  for (let i = 0; i < POSITION_BYTES; i++) {
    codes[1 + i] = digitAt(position, 2 * i) * 16 + digitAt(position, 2 * i + 1);
  }
}
