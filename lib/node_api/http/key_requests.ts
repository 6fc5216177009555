/** Parses a request to `/kv/{key}`, for both real and simulated nodes. */
import type { RequestOptions } from "../../dynamo/types/client_messages.ts";
import {
  type ClusterConfig,
  TIMEOUT_MS_MAX,
  TIMEOUT_MS_MIN,
  VALUE_BYTES_MAX,
} from "../../dynamo/types/config.ts";
import { isContentType } from "../limits.ts";
import { type HttpAnswer, problemAnswer } from "./answers.ts";
import {
  keyIn,
  onOrOff,
  readQuery,
  type Target,
  TargetError,
  trueOrFalse,
  wholeNumber,
} from "./request_target.ts";

export const KV_PREFIX = "/kv/";
export const CONTEXT_HEADER = "x-dynamo-context";
const CONTENT_TYPE_DEFAULT = "application/octet-stream";

/** The messages for a context token that is well-formed but cannot be accepted. */
export const CONTEXT_REFUSALS = {
  unknown: "the context was changed, or comes from another cluster",
  ofAnotherKey: "the context belongs to another key: it must come from a read or write of this key",
};

/** The parts of a `Request` that are known before its body is read. */
export interface RequestHead {
  readonly method: string;
  readonly url: string;
  readonly headers: { get(name: string): string | null };
}

export interface KeyRequest {
  readonly method: "get" | "put" | "delete";
  readonly key: string;
  readonly options: RequestOptions;
  /** The context token that a write carries, not yet verified. Null if it carries none. */
  readonly token: string | null;
  /** The content type of a put's value. It is empty for other methods. */
  readonly contentType: string;
  /** True for a put that reads the key first, and replaces what it finds: see `replace.ts`. */
  readonly replace: boolean;
  /** Set for the put that follows such a read, if the read failed with `range-lost`. */
  readonly rangeLost?: true;
}

const CONDITION_ADVICE = "send the X-Dynamo-Context of a read, and the write replaces only that";

/**
 * Headers of RFC 9110 that nodes do not implement, and that would change what a request does or
 * stores. They are refused, because ignoring them would do something other than what was asked.
 * (Range and the date conditions may be ignored: see sections 14.2 and 13.1.3.)
 */
export const REFUSED_HEADERS = {
  get: { "If-Match": "If-None-Match is supported" },
  put: {
    "If-Match": CONDITION_ADVICE,
    "If-None-Match": CONDITION_ADVICE,
    "Content-Range": "send the whole value",
    "Content-Language": "keep it in the value or in the key",
  },
  delete: { "If-Match": CONDITION_ADVICE, "If-None-Match": CONDITION_ADVICE },
};

/**
 * Parses a request for a key. Throws {@link TargetError} if it is malformed (status 400), and
 * returns an error answer if it is refused with another status.
 */
export function readKeyRequest(
  method: KeyRequest["method"],
  request: RequestHead,
  target: Target,
  queries: KeyQueries,
): KeyRequest | HttpAnswer {
  const { headers } = request;
  const key = keyOf(target);
  const options = readQuery(target.query, queries[method] as typeof queries.put);
  // The options go on to the core and to peers, but `raw` only affects the answer's format.
  if (options.raw !== undefined) delete options.raw;
  refuseHeaders(request, REFUSED_HEADERS[method]);
  const token = method === "get" ? null : headers.get(CONTEXT_HEADER);
  if (method !== "put") return { method, key, options, token, contentType: "", replace: false };
  const replace = takeReplace(options, token);
  const encoding = headers.get("content-encoding");
  if (encoding !== null && encoding.toLowerCase() !== "identity") {
    const detail = `Content-Encoding is not kept with a value: it is '${encoding.slice(0, 60)}'. ` +
      "Leave it out, and name the compressed format in Content-Type";
    return problemAnswer("unsupported-media-type", detail, {}, { "accept-encoding": "identity" });
  }
  const contentType = contentTypeOf(headers.get("content-type"));
  return { method, key, options, token, contentType, replace };
}

/**
 * Returns a put's parameter `replace`, and removes it from the options, which go on to the core.
 * Throws {@link TargetError} if the parameter does not fit the rest of the request.
 */
export function takeReplace(
  options: RequestOptions & { replace?: boolean },
  token: string | null,
): boolean {
  const { replace, r, pr } = options;
  if (replace !== undefined) delete options.replace;
  if (replace && token !== null) {
    throw new TargetError("a put takes either replace or a context: it has both");
  }
  if (!replace && (r ?? pr) !== undefined) {
    throw new TargetError(`a put takes ${r === undefined ? "pr" : "r"} only with replace`);
  }
  return replace === true;
}

/** Returns the content type to store with a value. Throws {@link TargetError} if it is invalid. */
export function contentTypeOf(given: string | null): string {
  if (given === null) return CONTENT_TYPE_DEFAULT;
  if (isContentType(given)) return given;
  throw new TargetError("Content-Type must be 1 to 255 printable characters");
}

export function tooLarge(bytes: number | string): HttpAnswer {
  return problemAnswer(
    "too-large",
    `value must have at most ${VALUE_BYTES_MAX} bytes: it has ${bytes}`,
  );
}

/** Throws {@link TargetError} if the request has any of the headers named in `refused`. */
export function refuseHeaders(
  { method, headers }: RequestHead,
  refused: Readonly<Record<string, string>>,
): void {
  for (const name in refused) {
    if (headers.get(name) !== null) {
      throw new TargetError(`${name} is not supported with ${method}: ${refused[name]}`);
    }
  }
}

export function keyOf({ path }: Target): string {
  return keyIn(path, KV_PREFIX);
}

export type KeyQueries = ReturnType<typeof keyQueries>;

/** Returns the query parameters that each method of `/kv/{key}` accepts. */
export function keyQueries({ n }: ClusterConfig) {
  const replies = (name: string, min: number, what: string) =>
    wholeNumber(min, n, `${name}: ${what}. Default: the cluster's setting`);
  const ofPrimaries = "how many of them must come from primaries, 0 to N";
  const common = {
    sloppy: trueOrFalse("false: only the key's primaries may serve the request"),
    timeoutMs: wholeNumber(
      TIMEOUT_MS_MIN,
      TIMEOUT_MS_MAX,
      `Give up after this many milliseconds, at most ${TIMEOUT_MS_MAX}`,
    ),
    raw: onOrOff("Answer as if any type were accepted: a get returns a single value as it was put"),
  };
  const read = {
    r: replies("R", 1, "replies to wait for, 1 to N"),
    pr: replies("PR", 0, ofPrimaries),
  };
  const write = {
    w: replies("W", 1, "acknowledgements to wait for, 1 to N"),
    pw: replies("PW", 0, ofPrimaries),
  };
  const replace = onOrOff(
    "Read the key first, with r and pr, and replace the values found. Not with a context",
  );
  // Writes take the read parameters too. A delete without a context reads first, as does a put with
  // `replace`.
  return {
    get: { ...read, ...common },
    put: { ...write, replace, ...read, ...common },
    delete: { ...write, ...read, ...common },
  };
}
