/**
 * The constants of a batch (`POST /kv`, many calls in one request) that nodes and clients share.
 */

export const BATCH_PATH = "/kv";
/** A batch's media type. No HTML form can send it, so other sites need a CORS preflight first. */
export const BATCH_TYPE = "application/x-ndjson";
export const BATCH_LINES_MAX = 1_000;
export const BATCH_BYTES_MAX = 16 * 1_048_576;
/** The most lines of one batch that a node runs concurrently. */
export const RUNNING_LINES_MAX = 32;

export function isBatchType(contentType: string | null | undefined): boolean {
  return contentType?.split(";", 1)[0]?.trim().toLowerCase() === BATCH_TYPE;
}
