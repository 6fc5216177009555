/** Converts values between base64, which the core uses, and bytes, for clients, wire and disk. */
import { Buffer } from "node:buffer";
import { Slab } from "./slab.ts";

/**
 * Values from this size on are encoded through a `Buffer`. For a string of 128 KiB or more, V8 asks
 * the system for new pages, and touching them takes longer than the encoding. A `Buffer` keeps a
 * long string outside V8's heap, in memory that is reused.
 */
const EXTERNAL_BYTES_MIN = 96 * 1_024;
/**
 * Values from this base64 length on are sent and stored as raw bytes. Shorter ones stay in JSON.
 */
const LARGE_CHARACTERS_MIN = 16_384;
const slab = new Slab();

export function isLargeValue(base64: string | null): base64 is string {
  return base64 !== null && base64.length >= LARGE_CHARACTERS_MIN;
}

/**
 * Decodes a value from base64. Throws a `SyntaxError` if the text is not base64. A small value
 * shares its `buffer` with others.
 */
export function decodedValue(base64: string): Uint8Array<ArrayBuffer> {
  if (base64.length >= LARGE_CHARACTERS_MIN) return Uint8Array.fromBase64(base64);
  // `setFromBase64` stops without an error once its array is full, and would miss invalid text
  // after that point. So the array has one byte more than the text can fill.
  const room = slab.take(Math.ceil(base64.length / 4 * 3) + 1);
  return room.subarray(0, room.setFromBase64(base64).written);
}

/** Encodes a value's bytes as base64, the form that the core uses. */
export function encodedValue(bytes: Uint8Array): string {
  return bytes.length < EXTERNAL_BYTES_MIN
    ? bytes.toBase64()
    : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString("base64");
}
