/** Limits of a node's API that the node also needs at its start, when it has not loaded the schemas. */

export const ID_CHARACTERS_MAX = 128;
/** Deno refuses a request with more than 64 KiB of headers, without an explanation. */
export const TOKEN_CHARACTERS_MAX = 61_440;
export const URL_CHARACTERS_MAX = 2_048;
export const WEIGHT_MAX = 100;
export const POSITION = /^[0-9a-f]{32}$/;
export const DISK_SLOW_MS_MAX = 60_000;
const CONTENT_TYPE_CHARACTERS_MAX = 255;

/** Printable, so that it can be sent in a header. */
export function isContentType(given: unknown): given is string {
  return typeof given === "string" && given.length >= 1 &&
    given.length <= CONTENT_TYPE_CHARACTERS_MAX && /^[ -~]+$/.test(given);
}
