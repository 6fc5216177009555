/**
 * The outcomes of a client's operations, and how they are read from HTTP answers.
 *
 * A write can end in three ways: acknowledged, certainly without effect, or *indeterminate*. An
 * indeterminate write may become visible later, because some replica may have stored it. A read is
 * ok or failed, because it has no effect.
 */
import { OCTETS, readable, type Sibling, type StoredValue } from "./values.ts";

/** An HTTP answer whose body has been read completely. */
export interface Reply {
  readonly status: number;
  readonly headers: { get(name: string): string | null };
  readonly bytes: Uint8Array;
  /** The parsed line, if this reply was one line of a batch's answer. `bytes` is then empty. */
  readonly line?: Record<string, unknown>;
}

/** An opaque token for the versions of a key that were seen. Send it with the key's next write. */
export type ContextToken = string;

/** The result of a get. A client returns `GetResult<StoredValue>`, with `text()` and `json()`. */
export type GetResult<Read extends Sibling = Sibling> =
  | Read & {
    readonly outcome: "ok";
    readonly found: true;
    readonly value: Uint8Array;
    readonly contentType: string;
    readonly context: ContextToken;
    /** The versions that were read: just one, or several that the resolver merged into `value`. */
    readonly siblings: readonly Read[];
    /** The URL of the node that answered. */
    readonly node: string;
  }
  | {
    readonly outcome: "ok";
    readonly found: false;
    /** The context of the delete, if the key was deleted. Null if the store has no record of it. */
    readonly context: ContextToken | null;
    readonly node: string;
  }
  /** The key has siblings and there is no resolver. To merge them, put one value with `context`. */
  | {
    readonly outcome: "ok";
    readonly found: "siblings";
    readonly siblings: readonly Read[];
    readonly context: ContextToken;
    readonly node: string;
  }
  | { readonly outcome: "failed"; readonly error: RequestError };

/**
 * The result of a get with a resolver: whatever is found has a value. `found` is never
 * `"siblings"`. The type keeps that case, so that code which handles it compiles with any client.
 */
export type ResolvedGetResult =
  | Exclude<GetResult<StoredValue>, { found: "siblings" }>
  | Extract<GetResult<StoredValue>, { found: "siblings" }> & StoredValue;

export type PutResult =
  | {
    readonly outcome: "ok";
    readonly context: ContextToken;
    /** The id of the node that coordinated the write. */
    readonly coordinator: string;
    /** The ids of the nodes, including stand-ins, that had stored the write before the answer. */
    readonly acks: readonly string[];
    /** The stand-ins that hold the write (`holder`), each with the owner that missed it (`for`). */
    readonly hints: readonly { readonly holder: string; readonly for: string }[];
    /**
     * The number of values that the write has left, if there are several, as far as its coordinator
     * knows.
     */
    readonly siblings?: number;
    readonly node: string;
  }
  | { readonly outcome: "failed" | "indeterminate"; readonly error: RequestError };

export type DeleteResult = PutResult & {
  /**
   * True if the node found a value to delete. It is present only if the delete succeeded and sent
   * no context.
   */
  readonly found?: boolean;
};

/** A field in the result of a change that first reads the key, such as `update`. */
export interface RangeLost {
  /**
   * Set if the read found no value and the key's range is lost or in doubt. A disk that returns
   * may bring an old value back, as a sibling.
   */
  readonly rangeLost?: true;
}

/** Why an operation failed. The error is safe to log, because it holds no value and no secret. */
export interface RequestError {
  /** A description for people to read. Programs should test `code` instead. */
  readonly message: string;
  /** The HTTP status. Null if no node answered, or if the client itself found the error. */
  readonly status: number | null;
  /**
   * The error's code: the last part of the node's problem type, such as `quorum-not-met`. An answer
   * without a problem type, such as a proxy's, gets a code like `http-502`. The client itself can
   * also produce `unreachable`, `timed-out`, `aborted`, `invalid` and `bad-answer`, a listing
   * `in-doubt`, and a set or counter writer `deleted`.
   */
  readonly code: string;
  readonly needed?: number;
  readonly got?: number;
  readonly unreachable?: readonly string[];
  /** With the code `too-many-siblings`: the context for a write that replaces all the siblings. */
  readonly context?: ContextToken;
  /** For a failed listing: the part of the ring that could not be read. */
  readonly range?: RingSpan;
  /** For a failed listing: the `after` that skips `range`, or null if no keys lie behind it. */
  readonly skip?: string | null;
  /** The URLs of the nodes that were asked, in the order of the attempts. */
  readonly tried: readonly string[];
}

/** A part of the ring from `start` up to, but excluding, `end`. A null `end` is the ring's end. */
export interface RingSpan {
  readonly start: string;
  readonly end: string | null;
}

/**
 * Why one attempt did not succeed. Despite the name, a write was refused only if `definite` is
 * true. Otherwise the write may be stored.
 */
export interface Refusal {
  readonly error: Omit<RequestError, "tried">;
  readonly definite: boolean;
}

const CONTEXT_HEADER = "x-dynamo-context";
/** A shared decoder, created on first use: a test environment may define `TextDecoder` late. */
let decoder: TextDecoder | undefined;

export function refused(code: string, message: string, definite: boolean): Refusal {
  return { definite, error: { code, message, status: null } };
}

export function badAnswer(error: unknown): Refusal {
  const reason = error instanceof Error ? error.message : String(error);
  return refused("bad-answer", `the node's answer cannot be read: ${reason}`, false);
}

/** Returns the result `failed`, for a call that has certainly written nothing. */
export function failure(
  { error }: Refusal,
  tried: readonly string[],
): { readonly outcome: "failed"; readonly error: RequestError } {
  return { outcome: "failed", error: { ...error, tried } };
}

/**
 * Returns the read that a read-modify-write starts from. A lost range counts as an absent value, so
 * that its keys can still be written.
 */
export function baseOfChange<Read extends Sibling>(
  read: GetResult<Read>,
): GetResult<Read> & RangeLost {
  if (read.outcome === "ok" || read.error.code !== "range-lost") return read;
  const node = read.error.tried.at(-1) ?? "";
  return { outcome: "ok", found: false, context: null, node, rangeLost: true };
}

/** Returns the result of a change, with `rangeLost` copied from the read that it started from. */
export function withRangeLostOf<Result>(base: RangeLost, result: Result): Result & RangeLost {
  return { ...result, ...(base.rangeLost === true ? { rangeLost: true } : {}) };
}

/** Parses a 200, 300 or 404 answer to `GET /kv/{key}`. Throws if the body is malformed. */
export function readGetAnswer(
  reply: Reply,
): { siblings: StoredValue[]; context: ContextToken | null } {
  const context = reply.headers.get(CONTEXT_HEADER);
  if (reply.status === 404) return { siblings: [], context };
  if (reply.status === 200 && reply.line === undefined) {
    const contentType = reply.headers.get("content-type") ?? OCTETS;
    return { siblings: [readable({ value: reply.bytes, contentType })], context };
  }
  const body = jsonOf(reply);
  if (!Array.isArray(body["siblings"])) throw new TypeError(`a ${reply.status} without siblings`);
  const siblings = body["siblings"].map(siblingOf).map(readable);
  return { siblings, context: textOr(body["context"], context) };
}

/** Parses the 200 answer to a PUT or DELETE. Throws if the body is malformed. */
export function readPutAnswer(
  reply: Reply,
): Omit<Extract<DeleteResult, { outcome: "ok" }>, "outcome" | "node"> {
  const body = jsonOf(reply);
  const context = textOr(body["context"], reply.headers.get(CONTEXT_HEADER));
  if (context === null) throw new TypeError("an acknowledged write without a context");
  return {
    context,
    coordinator: textOr(body["coordinator"], null) ?? "",
    acks: Array.isArray(body["acks"]) ? body["acks"].map(String) : [],
    hints: Array.isArray(body["hints"]) ? body["hints"].map(hintOf) : [],
    ...(typeof body["found"] === "boolean" ? { found: body["found"] } : {}),
    ...(typeof body["siblings"] === "number" ? { siblings: body["siblings"] } : {}),
  };
}

/** Reads the body of an error response, and parses it with {@link refusalOf}. */
export async function readRefusal(response: Response): Promise<Refusal> {
  const bytes = new Uint8Array(await response.arrayBuffer().catch(() => new ArrayBuffer(0)));
  return refusalOf({ status: response.status, headers: response.headers, bytes });
}

/** Parses an error answer, using its problem details (RFC 9457) if it has any. */
export function refusalOf(reply: Reply): Refusal {
  const { status } = reply;
  let body: Record<string, unknown> = {};
  try {
    if (reply.headers.get("content-type")?.includes("json")) body = jsonOf(reply);
  } catch {
    // The body is malformed, so the refusal is built from the status alone.
  }
  const message = textOr(body["detail"], null) ?? textOr(body["title"], null) ?? `HTTP ${status}`;
  const type = textOr(body["type"], null) ?? "";
  const context = textOr(body["context"], null);
  const unreachable = body["unreachable"];
  return {
    // Only a node's own error can be definite: a proxy may answer with any status after it has
    // forwarded the request. A node's problem types are URNs, and its 4xx errors had no effect.
    definite: type.startsWith("urn:") &&
      (typeof body["definite"] === "boolean" ? body["definite"] : status >= 400 && status < 500),
    error: {
      message,
      status,
      code: /[A-Za-z0-9-]+$/.exec(type)?.[0] ?? `http-${status}`,
      ...(typeof body["needed"] === "number" ? { needed: body["needed"] } : {}),
      ...(typeof body["got"] === "number" ? { got: body["got"] } : {}),
      ...(Array.isArray(unreachable) ? { unreachable: unreachable.map(String) } : {}),
      ...(context === null ? {} : { context }),
      ...("skip" in body
        ? { range: body["range"] as RingSpan, skip: textOr(body["skip"], null) }
        : {}),
    },
  };
}

/** True if the status is temporary: the node, or a proxy in front of it, is busy or not ready. */
export function isTransientStatus(status: number): boolean {
  return [408, 429, 502, 503, 504].includes(status);
}

/** True if a proxy reports that the node did not answer. A node's own 5xx is a problem document. */
export function isProxyFailure({ status, headers }: Reply): boolean {
  return status >= 502 && status <= 504 && !headers.get("content-type")?.includes("problem+json");
}

/** Returns the reply's body, parsed. Throws unless the body is a JSON object. */
export function jsonOf({ bytes, line }: Reply): Record<string, unknown> {
  if (line !== undefined) return line;
  decoder ??= new TextDecoder();
  const body: unknown = JSON.parse(decoder.decode(bytes));
  if (typeof body !== "object" || body === null) {
    throw new TypeError("a body that is not an object");
  }
  return body as Record<string, unknown>;
}

function siblingOf(given: unknown): Sibling {
  const { value, valueBase64, contentType } = (given ?? {}) as Record<string, unknown>;
  const type = textOr(contentType, null) ?? OCTETS;
  if (typeof valueBase64 === "string") {
    return { value: Uint8Array.fromBase64(valueBase64), contentType: type };
  }
  if (typeof value !== "string") throw new TypeError("a sibling without a value");
  return { value: new TextEncoder().encode(value), contentType: type };
}

function hintOf(given: unknown): { holder: string; for: string } {
  const hint = (given ?? {}) as Record<string, unknown>;
  return { holder: String(hint["holder"]), for: String(hint["for"]) };
}

function textOr<T>(given: unknown, otherwise: T): string | T {
  return typeof given === "string" ? given : otherwise;
}
