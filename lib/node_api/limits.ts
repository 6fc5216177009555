/**
 * Limits of a node's API. They are apart from the schemas, which a node does not load at its start.
 */

export const ID_CHARACTERS_MAX = 128;
/** The longest context token. Deno refuses over 64 KiB of headers, without an explanation. */
export const TOKEN_CHARACTERS_MAX = 61_440;
export const URL_CHARACTERS_MAX = 2_048;
export const WEIGHT_MAX = 100;
export const POSITION = /^[0-9a-f]{32}$/;
export const DISK_SLOW_MS_MAX = 60_000;
const CONTENT_TYPE_CHARACTERS_MAX = 255;

/** True if the value can be a content type: 1 to 255 printable characters, as a header allows. */
export function isContentType(given: unknown): given is string {
  return typeof given === "string" && given.length >= 1 &&
    given.length <= CONTENT_TYPE_CHARACTERS_MAX && /^[ -~]+$/.test(given);
}
