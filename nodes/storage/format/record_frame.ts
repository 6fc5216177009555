/**
 * A *frame* is the encoded form of a document in the database: a small header, the key, and either
 * the document's JSON or a reference to the chunk set that holds the JSON. Large values of a record
 * are not in its JSON. Each has a chunk set of its own, so a write of one sibling does not write
 * the others again.
 *
 * A checksum covers the address as well as the frame, because a damaged SQLite file can return
 * wrong bytes, or the bytes of another row, without an error. A frame with a wrong checksum is
 * *unreadable*. Its reader must not treat it as absent or as an old version.
 *
 * The layout, by offset:
 *
 *     0  format (1: inline, 2: in chunks; 3 and 4: the same two, with large values)
 *     1  CRC-32 of byte 0, the address, and everything from byte 5 on
 *     5  length of the key in bytes (16 bits)
 *     7  the key, UTF-8
 *        with large values: their number (16 bits), and the manifest of each
 *        inline: the JSON, UTF-8
 *        in chunks: the manifest of the JSON
 *
 * A *manifest* is the id of a chunk set (8 bytes), followed by its size in bytes, its CRC-32 and
 * its number of chunks (32 bits each).
 */
import { crc32 } from "node:zlib";
import { type Address, bytesOf, latin1Of } from "./record_address.ts";
import { Slab } from "../../codec/slab.ts";
import { StorageError } from "../storage.ts";

/** Deno KV allows values of 64 KiB: larger documents are split into chunks of this size. */
const CHUNK_BYTES = 65_536;
/** The most bytes of key and JSON in a frame, which must fit into a page of the log. */
export const INLINE_BYTES_MAX = 40 * 1_024;

const INLINE = 1;
const CHUNKED = 2;
/** The amount that is added to a frame's format number if the document has large values. */
const WITH_VALUES = 2;
const KEY_AT = 7;
/**
 * The longest key in a frame, in bytes: more than a node accepts (`KEY_BYTES_MAX`), and small
 * enough for a frame of 64 KiB.
 */
const KEY_BYTES_LIMIT = 4_096;
const COUNT_BYTES = 2;
const MANIFEST_BYTES = 20;
/** The most large values that a frame has room for, beside the JSON of small ones. */
export const VALUES_MAX = 300;

/** A reference to the chunk set that holds a document's JSON or one of its large values. */
export interface Manifest {
  readonly set: string;
  readonly bytes: number;
  readonly checksum: number;
  readonly chunks: number;
}

export interface Frame {
  readonly key: string;
  readonly json: Uint8Array | Manifest;
  /** The manifests of the document's large values. The JSON refers to a value by its index here. */
  readonly values: readonly Manifest[];
}

/**
 * Thrown when a frame differs from what was written. `key` is null if the key is unreadable too.
 */
export class UnreadableFrame extends Error {
  override name = "UnreadableFrame";
  constructor(message: string, readonly key: string | null = null) {
    super(message);
  }
}

const encoder = new TextEncoder();
/** Without `ignoreBOM` a key would lose a byte order mark at its start, and become another key. */
const decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
/**
 * The decoder for frames whose checksum is right. Without `fatal`, Deno decodes four times as fast.
 */
const intactDecoder = new TextDecoder("utf-8", { ignoreBOM: true });
/**
 * The buffer in which frames are built before they are copied out. That allows `encodeInto`, which
 * is ten times as fast as `encode`.
 */
const scratch = new Uint8Array(KEY_AT + KEY_BYTES_LIMIT + COUNT_BYTES + INLINE_BYTES_MAX);
const scratchView = new DataView(scratch.buffer);
const keyRoom = scratch.subarray(KEY_AT, KEY_AT + KEY_BYTES_LIMIT);
/** Holds the finished frames, which live until their commit. */
const slab = new Slab();

/**
 * Returns a frame that contains the document's JSON, or null if the JSON does not fit into a frame.
 */
export function inlineFrame(
  address: Address,
  key: string,
  json: string,
  values: readonly Manifest[] = [],
): Uint8Array | null {
  // Each character takes at least one byte, so a longer text cannot fit, and need not be encoded.
  if (json.length > INLINE_BYTES_MAX - MANIFEST_BYTES * values.length) return null;
  const jsonAt = writeHeader(key, values);
  const room = scratch.subarray(jsonAt, jsonAt + INLINE_BYTES_MAX - (jsonAt - KEY_AT));
  const { read, written } = encoder.encodeInto(json, room);
  return read < json.length ? null : sealed(address, formatOf(INLINE, values), jsonAt + written);
}

export function chunkedFrame(
  address: Address,
  key: string,
  manifest: Manifest,
  values: readonly Manifest[] = [],
): Uint8Array {
  const end = writeManifest(writeHeader(key, values), manifest);
  return sealed(address, formatOf(CHUNKED, values), end);
}

function formatOf(format: number, values: readonly Manifest[]): number {
  return values.length === 0 ? format : format + WITH_VALUES;
}

/** Splits a document's JSON, or a large value, into chunks that fit into Deno KV's values. */
export function splitIntoChunks(
  bytes: Uint8Array,
  set: string,
): { manifest: Manifest; chunks: Uint8Array[] } {
  const chunks: Uint8Array[] = [];
  for (let at = 0; at < bytes.length; at += CHUNK_BYTES) {
    chunks.push(bytes.subarray(at, at + CHUNK_BYTES));
  }
  return {
    manifest: { set, bytes: bytes.length, checksum: crc32(bytes), chunks: chunks.length },
    chunks,
  };
}

/**
 * Concatenates the chunks. Throws {@link UnreadableFrame} if the result does not match the
 * manifest.
 */
export function joinChunks(
  key: string,
  manifest: Manifest,
  chunks: readonly Uint8Array[],
): Uint8Array<ArrayBuffer> {
  const bytes = new Uint8Array(chunks.reduce((sum, chunk) => sum + chunk.length, 0));
  let at = 0;
  for (const chunk of chunks) {
    bytes.set(chunk, at);
    at += chunk.length;
  }
  if (bytes.length !== manifest.bytes || crc32(bytes) !== manifest.checksum) {
    throw new UnreadableFrame("its chunks do not match their checksum", key);
  }
  return bytes;
}

/** Decodes the frame that was read at the address. Throws {@link UnreadableFrame}. */
export function readFrame(address: Address, value: unknown): Frame {
  if (!(value instanceof Uint8Array) || value.length < KEY_AT) {
    throw new UnreadableFrame("it is too short or not binary");
  }
  if (!isIntact(address, value)) throw new UnreadableFrame("its checksum does not match");
  const view = new DataView(value.buffer, value.byteOffset, value.length);
  const format = view.getUint8(0);
  const keyEnd = KEY_AT + view.getUint16(5);
  const key = decodeText(value.subarray(KEY_AT, keyEnd), null);
  if (format < INLINE || format > CHUNKED + WITH_VALUES) {
    throw new UnreadableFrame(`its format ${format} is unknown`, key);
  }
  const values: Manifest[] = [];
  let at = keyEnd;
  if (format > WITH_VALUES) {
    at += COUNT_BYTES;
    for (let count = view.getUint16(keyEnd); count > 0; count--, at += MANIFEST_BYTES) {
      values.push(readManifest(value, at));
    }
  }
  const kind = format > WITH_VALUES ? format - WITH_VALUES : format;
  if (kind === INLINE) return { key, json: value.subarray(at), values };
  if (kind !== CHUNKED || value.length !== at + MANIFEST_BYTES) {
    throw new UnreadableFrame("its manifest is incomplete", key);
  }
  return { key, json: readManifest(value, at), values };
}

/** True if the frame's checksum is right for this address, so the frame is as it was written. */
export function isIntact(address: Address, frame: Uint8Array): boolean {
  return frame.length >= KEY_AT &&
    new DataView(frame.buffer, frame.byteOffset).getUint32(1) ===
      checksum(address, frame[0] as number, frame.subarray(5));
}

/** True if the frame holds its whole document, without chunks. The frame must be intact. */
export function isSmallFrame(frame: Uint8Array): boolean {
  return frame[0] === INLINE;
}

/** Returns the key and the JSON of an intact frame that has no chunks. */
export function readSmallFrame(frame: Uint8Array): { key: string; json: string } {
  const keyBytes = (frame[5] as number) << 8 | (frame[6] as number);
  const text = intactDecoder.decode(frame.subarray(KEY_AT));
  if (text.length === frame.length - KEY_AT) {
    // The text is all ASCII, so the key's length in bytes is also its length in characters.
    return { key: text.slice(0, keyBytes), json: text.slice(keyBytes) };
  }
  const key = intactDecoder.decode(frame.subarray(KEY_AT, KEY_AT + keyBytes));
  return { key, json: text.slice(key.length) };
}

function readManifest(value: Uint8Array, at: number): Manifest {
  const view = new DataView(value.buffer, value.byteOffset + at + 8);
  return {
    set: latin1Of(value.subarray(at, at + 8)),
    bytes: view.getUint32(0),
    checksum: view.getUint32(4),
    chunks: view.getUint32(8),
  };
}

/** Writes the manifest into the scratch buffer at `at`, and returns the offset after it. */
function writeManifest(at: number, { set, bytes, checksum, chunks }: Manifest): number {
  scratch.set(bytesOf(set), at);
  scratchView.setUint32(at + 8, bytes);
  scratchView.setUint32(at + 12, checksum);
  scratchView.setUint32(at + 16, chunks);
  return at + MANIFEST_BYTES;
}

/**
 * Writes the key and the values' manifests into the scratch buffer, and returns the offset after
 * them.
 */
function writeHeader(key: string, values: readonly Manifest[]): number {
  const at = writeKey(key);
  if (values.length === 0) return at;
  scratchView.setUint16(at, values.length);
  return values.reduce(writeManifest, at + COUNT_BYTES);
}

function writeKey(key: string): number {
  const { read, written } = encoder.encodeInto(key, keyRoom);
  if (read < key.length) {
    throw new StorageError("too-large", `A key must be at most ${KEY_BYTES_LIMIT} bytes`);
  }
  scratchView.setUint16(5, written);
  return KEY_AT + written;
}

function sealed(address: Address, format: number, length: number): Uint8Array {
  scratch[0] = format;
  scratchView.setUint32(1, checksum(address, format, scratch.subarray(5, length)));
  const frame = slab.take(length);
  frame.set(scratch.subarray(0, length));
  return frame;
}

function checksum(address: Address, format: number, rest: Uint8Array): number {
  return crc32(rest, crc32(`${format}${address}`));
}

/** Decodes UTF-8. Throws {@link UnreadableFrame}. */
export function decodeText(bytes: Uint8Array, key: string | null): string {
  try {
    return decoder.decode(bytes);
  } catch {
    throw new UnreadableFrame("it is not UTF-8", key);
  }
}
