/**
 * Fills in a request's options from the cluster's defaults, and checks the request's limits. The
 * checks are in the core, so that the same limits on keys, values and options hold over REST, in a
 * simulation, and for a forwarded request.
 */
import type { ClientRequest, RequestOptions } from "../types/client_messages.ts";
import {
  type ClusterConfig,
  KEY_BYTES_MAX,
  TIMEOUT_MS_MIN,
  timeoutMsMax,
  VALUE_BYTES_MAX,
} from "../types/config.ts";
import { type ListRequest, PAGE_KEYS_MAX } from "../types/listing.ts";
import { base64Bytes } from "../versions/value_bytes.ts";

export type ResolvedOptions = Required<RequestOptions>;

/** True for a delete without a context, which reads the key and removes the versions it finds. */
export function isBlindDelete(request: ClientRequest): boolean {
  return request.method === "delete" && request.context === null;
}

/**
 * Returns a request's options. The read of a delete without a context (`isBlind`) needs R owners by
 * default: an owner that lags and an empty stand-in would make the delete succeed and remove nothing.
 */
export function resolveOptions(
  given: RequestOptions,
  config: ClusterConfig,
  isBlind = false,
): ResolvedOptions {
  const r = given.r ?? config.r;
  return {
    r,
    w: given.w ?? config.w,
    pr: given.pr ?? (isBlind ? Math.max(r, config.pr) : config.pr),
    pw: given.pw ?? config.pw,
    sloppy: given.sloppy ?? config.sloppy,
    timeoutMs: given.timeoutMs ?? config.timeoutMs,
    traced: given.traced ?? true,
  };
}

/** Returns the text of a refusal if the node is at its limit of requests or bytes; else null. */
export function whyFull(
  { requestsMax, requestBytesMax }: ClusterConfig,
  inFlight: number,
  bytes: number,
): string | null {
  if (inFlight < requestsMax && bytes < requestBytesMax) return null;
  const bound = inFlight >= requestsMax
    ? `${requestsMax} requests in flight`
    : `${bytes} bytes of values under way, and ${requestBytesMax} are allowed`;
  return `This node has ${bound}: try again or ask another`;
}

/** Returns an error message if the request's key, value or an option is out of bounds, or null. */
export function validateRequest(
  request: ClientRequest | ListRequest,
  config: ClusterConfig,
): string | null {
  const options = resolveOptions(request, config);
  return (request.method === "list"
    ? outside("limit", request.limit, 1, PAGE_KEYS_MAX)
    : validateKey(request.key)) ??
    outsideN("r", options.r, 1, config.n) ??
    outsideN("w", options.w, 1, config.n) ??
    outsideN("pr", options.pr, 0, config.n) ??
    outsideN("pw", options.pw, 0, config.n) ??
    outside("timeoutMs", options.timeoutMs, TIMEOUT_MS_MIN, timeoutMsMax(config)) ??
    (request.method === "put" ? validateValue(request.value) : null);
}

function outsideN(name: string, value: number, least: number, n: number): string | null {
  return outside(name, value, least, n, true);
}

function outside(
  name: string,
  value: number,
  least: number,
  most: number,
  isN = false,
): string | null {
  if (Number.isInteger(value) && value >= least && value <= most) return null;
  const meaning = isN ? ` (N is ${most})` : "";
  return `${name} must be a whole number from ${least} to ${most}${meaning}: current value is ${value}`;
}

export function validateKey(key: string): string | null {
  const bytes = utf8Length(key);
  if (bytes >= 1 && bytes <= KEY_BYTES_MAX) return null;
  return `key must have 1 to ${KEY_BYTES_MAX} bytes of UTF-8: current length is ${bytes}`;
}

export function validateValue(base64: string): string | null {
  const bytes = base64Bytes(base64);
  if (bytes <= VALUE_BYTES_MAX) return null;
  return `value must have at most ${VALUE_BYTES_MAX} bytes: current length is ${bytes}`;
}

/** Returns the length of a valid Unicode string in bytes of UTF-8. */
export function utf8Length(text: string): number {
  let bytes = text.length;
  for (let i = 0; i < text.length; i++) {
    const unit = text.charCodeAt(i);
    if (unit < 0x80) continue;
    bytes++;
    // UTF-8 needs 3 bytes for a code unit from 0x800 up, but 2 for each half of a surrogate pair.
    if (unit >= 0x800 && (unit < 0xd800 || unit > 0xdfff)) bytes++;
  }
  return bytes;
}
