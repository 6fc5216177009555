/** For tests: records of the log that are told apart by a number. */
import assert from "node:assert/strict";
import { type Address, latin1Of } from "../format/record_address.ts";
import { inlineFrame } from "../format/record_frame.ts";
import { pageKey } from "../log/record_pages.ts";

export function addressAt(number: number): Address {
  return `o${latin1Of([number * 37 & 255, number >> 8, number & 255])}${"x".repeat(21)}`;
}

/**
 * Returns a frame for the record at {@link addressAt}`(number)`. It has a checksum, so damage is
 * noticed.
 */
export function frameFor(number: number, value: number, length = 40): Uint8Array {
  const frame = inlineFrame(addressAt(number), "k", JSON.stringify("v".repeat(length) + value));
  assert.ok(frame);
  return frame;
}

/** Returns the changes of a commit that writes one record. */
export function one(number: number, value: number, length?: number): Map<Address, Uint8Array> {
  return new Map([[addressAt(number), frameFor(number, value, length)]]);
}

/** Returns the size of the log's pages on the disk, in bytes. */
export async function logBytes(kv: Deno.Kv): Promise<number> {
  let bytes = 0;
  for await (const { value } of kv.list<Uint8Array>({ prefix: ["p"] })) bytes += value.length;
  return bytes;
}

/**
 * Flips one bit of a page. A negative `byte` counts from the page's end, where the copy of the
 * previous page's heads is.
 */
export async function damage(kv: Deno.Kv, page: number, byte: number): Promise<void> {
  const { value } = await kv.get<Uint8Array>(pageKey(page));
  assert.ok(value);
  await kv.set(pageKey(page), value.with(byte, (value.at(byte) as number) ^ 1));
}
