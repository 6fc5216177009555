/**
 * The outcomes of a client's operations, and how they are read from HTTP answers.
 *
 * A write can end in three ways: acknowledged, certainly without effect, or *indeterminate*. An
 * indeterminate write may become visible later, because some replica may have stored it. A read is ok or
 * failed, because it has no effect.
 */
import { bytesOfBase64 } from "./base64.ts";
import { OCTETS, readable, type Sibling, type StoredValue } from "./values.ts";

/** An answer that has been read whole. */
export interface Reply {
  readonly status: number;
  readonly headers: { get(name: string): string | null };
  readonly bytes: Uint8Array;
  /** In place of the bytes, if the answer was a line of a batch. */
  readonly line?: Record<string, unknown>;
}

/** Opaque: the versions of a key that a client has seen. Send it with the next write of that key. */
export type ContextToken = string;

/** A client returns `GetResult<StoredValue>`, whose values have `text()` and `json()`. */
export type GetResult<Read extends Sibling = Sibling> =
  | Read & {
    readonly outcome: "ok";
    readonly found: true;
    readonly value: Uint8Array;
    readonly contentType: string;
    readonly context: ContextToken;
    /** One sibling, or several that the resolver merged into `value`. */
    readonly siblings: readonly Read[];
    /** The URL of the node that answered. */
    readonly node: string;
  }
  | {
    readonly outcome: "ok";
    readonly found: false;
    /** A deleted key has a context; null if the key has never had a value. */
    readonly context: ContextToken | null;
    readonly node: string;
  }
  /** Several siblings and no resolver: write one value with this context to reconcile them. */
  | {
    readonly outcome: "ok";
    readonly found: "siblings";
    readonly siblings: readonly Read[];
    readonly context: ContextToken;
    readonly node: string;
  }
  | { readonly outcome: "failed"; readonly error: RequestError };

/**
 * The result of a get with a resolver: whatever is found has a value. `found` is never `"siblings"`.
 * The type keeps that case, so that code which handles it compiles with any client.
 */
export type ResolvedGetResult =
  | Exclude<GetResult<StoredValue>, { found: "siblings" }>
  | Extract<GetResult<StoredValue>, { found: "siblings" }> & StoredValue;

export type PutResult =
  | {
    readonly outcome: "ok";
    readonly context: ContextToken;
    /** The node that coordinated the write. */
    readonly coordinator: string;
    /** The nodes that had stored the write before the answer, including fallbacks. */
    readonly acks: readonly string[];
    readonly hints: readonly { readonly holder: string; readonly for: string }[];
    readonly node: string;
  }
  | { readonly outcome: "failed" | "indeterminate"; readonly error: RequestError };

export type DeleteResult = PutResult & {
  /** Only if it is `ok` and sent no context: whether the node read a value. Older nodes leave it out. */
  readonly found?: boolean;
};

/** Part of the result of a change that reads first. */
export interface RangeLost {
  /** The read found no value in a lost range. A disk that returns may bring one back, as a sibling. */
  readonly rangeLost?: true;
}

/** Why an operation failed. It is safe to log, as it contains no value and no secret. */
export interface RequestError {
  /** For a person. */
  readonly message: string;
  /** The HTTP status; null if there was no answer. */
  readonly status: number | null;
  /**
   * The last part of the problem's type, such as `quorum-not-met`. The client itself adds `unreachable`,
   * `timed-out`, `aborted`, `invalid` and `bad-answer`.
   */
  readonly code: string;
  readonly needed?: number;
  readonly got?: number;
  readonly unreachable?: readonly string[];
  /** For `too-many-siblings`: the context for a write that reconciles them. */
  readonly context?: ContextToken;
  /** For a listing: what it cannot read, and the `after` behind that, which is null at the end. */
  readonly range?: RingSpan;
  readonly skip?: string | null;
  /** The nodes that were asked, in order. */
  readonly tried: readonly string[];
}

/** A part of the ring between two positions. `end` is not included, and is null at the ring's end. */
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
/** Made at its first use: a test environment may add `TextDecoder` after its imports. */
let decoder: TextDecoder | undefined;

export function refused(code: string, message: string, definite: boolean): Refusal {
  return { definite, error: { code, message, status: null } };
}

export function badAnswer(error: unknown): Refusal {
  const reason = error instanceof Error ? error.message : String(error);
  return refused("bad-answer", `the node's answer cannot be read: ${reason}`, false);
}

/** The result of a call that the client ends itself, before it has written anything. */
export function failure(
  { error }: Refusal,
  tried: readonly string[],
): { readonly outcome: "failed"; readonly error: RequestError } {
  return { outcome: "failed", error: { ...error, tried } };
}

/** What a change starts from. A lost range counts as no value, so that the store stays writeable. */
export function baseOfChange<Read extends Sibling>(
  read: GetResult<Read>,
): GetResult<Read> & RangeLost {
  if (read.outcome === "ok" || read.error.code !== "range-lost") return read;
  const node = read.error.tried.at(-1) ?? "";
  return { outcome: "ok", found: false, context: null, node, rangeLost: true };
}

/** The result of a change, marked if its base was. */
export function markedLike<Result>(base: RangeLost, result: Result): Result & RangeLost {
  return { ...result, ...(base.rangeLost === true ? { rangeLost: true } : {}) };
}

/** Reads a 200, 300 or 404 of `GET /kv/{key}`. Throws on a malformed body. */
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

/** Reads the 200 of a PUT or DELETE. Throws on a malformed body. */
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
  };
}

/** {@link refusalOf} for a response whose body has not been read. */
export async function readRefusal(response: Response): Promise<Refusal> {
  const bytes = new Uint8Array(await response.arrayBuffer().catch(() => new ArrayBuffer(0)));
  return refusalOf({ status: response.status, headers: response.headers, bytes });
}

/** Reads an error: problem details (RFC 9457), if there are any. */
export function refusalOf(reply: Reply): Refusal {
  const { status } = reply;
  let body: Record<string, unknown> = {};
  try {
    if (reply.headers.get("content-type")?.includes("json")) body = jsonOf(reply);
  } catch {
    // The body is malformed: the status is enough.
  }
  const message = textOr(body["detail"], null) ?? textOr(body["title"], null) ?? `HTTP ${status}`;
  const type = textOr(body["type"], null) ?? "";
  const context = textOr(body["context"], null);
  const unreachable = body["unreachable"];
  return {
    // Only a node knows what it has done: a proxy may answer with any status after it has passed the
    // request on. The types of a node's problems are URNs, and its 4xx had no effect.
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

/** Whether the same request may succeed later: a node, or a proxy before it, is not ready or is busy. */
export function isPassingStatus(status: number): boolean {
  return [408, 429, 502, 503, 504].includes(status);
}

/** Whether a proxy says that it got no answer from the node. A node's own errors are problem documents. */
export function isProxyFailure({ status, headers }: Reply): boolean {
  return status >= 502 && status <= 504 && !headers.get("content-type")?.includes("problem+json");
}

/** Throws unless the body is a JSON object. */
export function jsonOf({ bytes, line }: Reply): Record<string, unknown> {
  if (line !== undefined) return line;
  const body: unknown = JSON.parse((decoder ??= new TextDecoder()).decode(bytes));
  if (typeof body !== "object" || body === null) {
    throw new TypeError("a body that is not an object");
  }
  return body as Record<string, unknown>;
}

function siblingOf(given: unknown): Sibling {
  const { value, valueBase64, contentType } = (given ?? {}) as Record<string, unknown>;
  const type = textOr(contentType, null) ?? OCTETS;
  if (typeof valueBase64 === "string") {
    return { value: bytesOfBase64(valueBase64), contentType: type };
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
