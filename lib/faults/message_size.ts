/**
 * Computes the size of a message, which is the length of its JSON, without building that JSON. A
 * value of a megabyte then takes no longer to measure than a short one.
 */
import type { Clock } from "../dynamo/versions/clock.ts";
import type { Siblings, Version } from "../dynamo/versions/versions.ts";

/**
 * True if fields of this name hold only base64 or words of the protocol, in which JSON escapes
 * nothing.
 */
function isPlainField(name: string): boolean {
  return name === "method" || name === "status" || name === "value" || name === "counts" ||
    name === "ahead";
}

/** Matches text that JSON does not escape: printable ASCII without the quote and the backslash. */
const PLAIN_TEXT = /^[ !#-[\]-~]*$/;
const QUOTES = 2;
const VERSION_FRAME = '{"value":,"contentType":,"dot":,"clock":,"stampUs":}'.length;

export function sizeOf(data: unknown): number {
  if (typeof data === "string") return sizeOfText(data);
  if (typeof data === "number") return sizeOfNumber(data);
  if (typeof data === "boolean") return `${data}`.length;
  if (data === null || data === undefined) return "null".length;
  if (Array.isArray(data)) return sizeOfList(data, sizeOf);
  let size = 0;
  let fields = 0;
  for (const name in data) {
    const value = sentFormOf((data as Record<string, unknown>)[name]);
    if (value === undefined) continue;
    fields++;
    size += name.length + QUOTES + ":".length + sizeOfField(name, value);
  }
  return size + punctuationOf(fields);
}

/**
 * Returns the value as JSON would send it. A real node hides what it attaches to a request behind a
 * `toJSON`.
 */
function sentFormOf(value: unknown): unknown {
  const hasOwnForm = typeof value === "object" && value !== null && "toJSON" in value;
  return hasOwnForm ? (value.toJSON as () => unknown)() : value;
}

/**
 * Returns the JSON length of a field's value. Versions and clocks are most of the traffic, so they
 * have faster code that relies on their known shape.
 */
function sizeOfField(name: string, value: unknown): number {
  if (typeof value === "string" && isPlainField(name)) return value.length + QUOTES;
  if (!Array.isArray(value)) return sizeOf(value);
  if (name === "siblings") return sizeOfList(value as Siblings, sizeOfVersion);
  return name === "clock" ? sizeOfList(value as Clock, sizeOfEntry) : sizeOf(value);
}

function sizeOfVersion({ value, contentType, dot, clock, dots, stampUs }: Version): number {
  return VERSION_FRAME + (value === null ? "null".length : value.length + QUOTES) +
    sizeOfText(contentType) + sizeOfEntry(dot) + sizeOfList(clock, sizeOfEntry) +
    sizeOfNumber(stampUs) + (dots === undefined ? 0 : ',"dots":'.length + sizeOf(dots));
}

/**
 * Returns the JSON length of a dot or a clock entry: an actor, whose name needs no escapes, and one
 * or two numbers.
 */
function sizeOfEntry(entry: Clock[number]): number {
  const time = entry.length > 2 ? sizeOf(entry[2]) : 0;
  return punctuationOf(entry.length) + entry[0].length + QUOTES + sizeOfNumber(entry[1]) + time;
}

function sizeOfList<T>(items: readonly T[], sizeOfItem: (item: T) => number): number {
  let size = punctuationOf(items.length);
  for (const item of items) size += sizeOfItem(item);
  return size;
}

/**
 * Returns the length of a list's or object's punctuation: two brackets, and the commas between its
 * items.
 */
function punctuationOf(items: number): number {
  return 2 + Math.max(0, items - 1);
}

function sizeOfText(text: string): number {
  return PLAIN_TEXT.test(text) ? text.length + QUOTES : JSON.stringify(text).length;
}

function sizeOfNumber(number: number): number {
  if (!Number.isSafeInteger(number) || number < 0) return JSON.stringify(number).length;
  let digits = 1;
  for (let power = 10; power <= number; power *= 10) digits++;
  return digits;
}
