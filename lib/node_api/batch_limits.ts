/** What nodes and the client library both know of `POST /kv`, which takes many calls in one request. */

export const BATCH_PATH = "/kv";
/** No form of a web page can have this type, so a browser asks the node first (a CORS preflight). */
export const BATCH_TYPE = "application/x-ndjson";
export const BATCH_LINES_MAX = 1_000;
export const BATCH_BYTES_MAX = 16 * 1_048_576;
/** A node runs so many lines of a batch at once. */
export const RUNNING_LINES_MAX = 32;

export function isBatchType(contentType: string | null | undefined): boolean {
  return contentType?.split(";", 1)[0]?.trim().toLowerCase() === BATCH_TYPE;
}
