/** Sends one HTTP request to a node, with a time limit. Failures are returned, not thrown. */
import { isBatchType } from "../node_api/batch_limits.ts";
import { type Refusal, refused, type Reply } from "./results.ts";

export interface NodeRequest {
  readonly method: "GET" | "PUT" | "POST" | "DELETE";
  readonly url: string;
  readonly headers?: Readonly<Record<string, string>> | undefined;
  readonly body?: Uint8Array | undefined;
  /**
   * The bearer token: the cluster's secret for routes such as `/membership`, or the `/kv` token.
   */
  readonly secret?: string | null | undefined;
  /** True if `fetch` may send the request twice. Default: true only for a GET. */
  readonly isIdempotent?: boolean;
  /** The time limit for the whole request, including reading the answer's body. */
  readonly timeoutMs: number;
  /**
   * True for a request that the client makes for itself: a health probe, or a fetch of the ring.
   */
  readonly isBackground?: boolean;
  /** Aborting this signal cancels the request. */
  readonly signal?: AbortSignal | undefined;
  /** Receives the body of a batch's answer chunk by chunk. The reply's `bytes` are then empty. */
  readonly onLines?: (piece: Uint8Array) => void;
}

/** True if the reply is a node's successful answer to a batch, whose body has a line per call. */
export function hasLines({ status, headers }: Omit<Reply, "bytes">): boolean {
  return status === 200 && isBatchType(headers.get("content-type"));
}

export type HttpAttempt = { readonly response: Response } | Refusal;

export type Fetch = (url: string, init: RequestInit) => Promise<Response>;

/** The error of a {@link Fetch} that never got a connection, and so certainly sent nothing. */
export class NotConnected extends Error {
  override name = "NotConnected";
}

/** Returns the node's response, whatever its status, or the reason why none came. Never rejects. */
export async function attemptHttp(fetch: Fetch, request: NodeRequest): Promise<HttpAttempt> {
  const answer = await exchange(fetchTransport(fetch), request);
  if (!("reply" in answer)) return answer;
  const { status, headers, bytes } = answer.reply;
  // Responses with status 204 or 304 must not have a body.
  return { response: new Response(bytes.length === 0 ? null : bytes, { status, headers }) };
}

type WholeReply = Reply & { readonly headers: Headers; readonly bytes: Uint8Array<ArrayBuffer> };

/** Sends a request, and reads its whole answer. Returns a function that cancels the request. */
export type Transport<R extends Reply = Reply> = (
  request: NodeRequest,
  onReply: (reply: R) => void,
  onError: (error: unknown) => void,
) => () => void;

export function fetchTransport(fetch: Fetch): Transport<WholeReply> {
  const read = async (request: NodeRequest, signal: AbortSignal): Promise<WholeReply> => {
    const response = await fetch(request.url, initOf(request, signal));
    const { status, headers } = response;
    if (request.onLines === undefined || !hasLines(response)) {
      return { status, headers, bytes: new Uint8Array(await response.arrayBuffer()) };
    }
    await readPieces(response, request.onLines);
    return { status, headers, bytes: new Uint8Array() };
  };
  return (request, onReply, onError) => {
    const limit = new AbortController();
    read(request, limit.signal).then(onReply, onError);
    return () => limit.abort();
  };
}

/** Passes a body on chunk by chunk, or all at once if it is no web stream, as with node-fetch. */
async function readPieces(response: Response, onPiece: (piece: Uint8Array) => void): Promise<void> {
  const reader = response.body?.getReader?.();
  if (reader === undefined) return onPiece(new Uint8Array(await response.arrayBuffer()));
  for (;;) {
    const { done, value } = await reader.read();
    if (done) return;
    onPiece(value);
  }
}

/** Like {@link attemptHttp}, but returns the answer as plain data instead of a `Response`. */
export function exchange<R extends Reply>(
  transport: Transport<R>,
  request: NodeRequest,
): Promise<{ readonly reply: R } | Refusal> {
  const { url, timeoutMs, signal } = request;
  return new Promise((resolve) => {
    if (signal?.aborted) return resolve(aborted(false));
    const wrong = whyUrlInvalid(url) ?? whyHeaderInvalid(request.headers);
    if (wrong !== null) return resolve(refused("invalid", wrong, true));
    const end = (answer: { readonly reply: R } | Refusal): void => {
      stopTimer();
      signal?.removeEventListener("abort", abort);
      resolve(answer);
    };
    let cancel = (): void => {};
    // Resolve without waiting for the transport, as a user's own `fetch` may ignore the signal.
    const giveUp = (why: Refusal): void => {
      end(why);
      cancel();
    };
    const abort = (): void => giveUp(aborted(true));
    const stopTimer = startTimer(timeoutMs, () => giveUp(timedOut(origin(url), timeoutMs, true)));
    signal?.addEventListener("abort", abort);
    cancel = transport(request, (reply) => end({ reply }), (error) => end(unreachable(url, error)));
  });
}

export function aborted(isSent: boolean): Refusal {
  const what = isSent ? "the request" : "before the request was sent";
  return refused("aborted", `the caller aborted ${what}`, !isSent);
}

export function timedOut(node: string, timeoutMs: number, isSent: boolean): Refusal {
  const what = isSent ? "did not answer" : "had no room for the call";
  return refused("timed-out", `${node} ${what} within ${Math.round(timeoutMs)} ms`, !isSent);
}

function unreachable(url: string, error: unknown): Refusal {
  const reason = reasonOf(error);
  const definite = error instanceof NotConnected || isUndelivered(reason);
  return refused("unreachable", `${origin(url)}: ${reason}`, definite);
}

/**
 * Starts a timer, and returns a function that cancels it. The delay is capped, because one beyond
 * 2^31 - 1 ms would fire at once.
 */
export function startTimer(ms: number, callback: () => void): () => void {
  const timer = setTimeout(callback, Math.min(ms, 2 ** 31 - 1));
  return () => clearTimeout(timer);
}

/**
 * A cache of parsed URLs up to their last slash. Requests mostly differ only in the key after it.
 */
const folders = new Map<string, URL | null>();
const FOLDERS_MAX = 1_000;

/**
 * Returns the URL up to its last slash, parsed and cached. Null if that part is not a valid URL.
 */
export function folderOf(url: string): URL | null {
  const text = url.slice(0, url.lastIndexOf("/") + 1);
  let folder = folders.get(text);
  if (folder === undefined) {
    if (folders.size >= FOLDERS_MAX) folders.clear();
    folder = parsed(text);
    folders.set(text, folder);
  }
  return folder;
}

/** Parses a URL, or returns null. Node.js has `URL.parse` only from version 20.18 on. */
function parsed(url: string): URL | null {
  return URL.canParse(url) ? new URL(url) : null;
}

/** Returns why `fetch` cannot send a request to this URL, or null if it can. */
function whyUrlInvalid(url: string): string | null {
  const protocol = (folderOf(url) ?? parsed(url))?.protocol;
  if (protocol === "http:" || protocol === "https:") return null;
  return `a node's URL must begin with http:// or https:// and name a host: it is '${url}'`;
}

/** Returns a message about the first header that `fetch` cannot send, or null if all are valid. */
export function whyHeaderInvalid(headers: Readonly<Record<string, string>> = {}): string | null {
  for (const name in headers) {
    const value = headers[name] as string;
    if (/^[\w-]+$/.test(name) && /^[ -~]*$/.test(value)) continue;
    try {
      new Headers([[name, value]]);
    } catch {
      return `${name} must be one line of Latin text: it is ${JSON.stringify(value)}`;
    }
  }
  return null;
}

/**
 * Trims and checks a token. Throws a {@link RangeError} whose message does not reveal the token.
 */
export function readToken(given: string): string {
  const token = typeof given === "string" ? given.trim() : "";
  if (/^[!-~]+$/.test(token)) return token;
  throw new RangeError("token must be a string of printable ASCII without spaces, and not empty");
}

/** Returns a new object with the request's headers, and `authorization` if it has a secret. */
export function headersOf({ headers, secret }: NodeRequest): Record<string, string> {
  return typeof secret === "string"
    ? { ...headers, authorization: `Bearer ${secret}` }
    : { ...headers };
}

function initOf(request: NodeRequest, signal: AbortSignal): RequestInit {
  const { method, body } = request;
  const init: RequestInit = { method, headers: headersOf(request), signal };
  if (!(request.isIdempotent ?? method === "GET")) return Object.assign(init, bodySentOnce(body));
  if (body !== undefined) init.body = body as BodyInit;
  return init;
}

const IS_DENO = "Deno" in globalThis;
const { process } = globalThis as { process?: { versions?: { node?: string } } };

/** True in a browser, which silently sends any request again if a reused connection breaks. */
export const MAY_RESEND = !IS_DENO &&
  (process?.versions?.node === undefined || "document" in globalThis);

/**
 * Returns the body of a write in a form that `fetch` sends only once.
 *
 * If a reused connection breaks during a request, the `fetch` of Deno 2.9 sends the whole request
 * again on a new connection, and reports only the second attempt. The write could then be made
 * twice, or be reported as refused although it was made. A stream cannot be sent again, so Deno
 * gets a stream. Browsers do not accept streams over HTTP/1.1: see {@link MAY_RESEND}.
 */
function bodySentOnce(bytes?: Uint8Array): RequestInit & { duplex?: "half" } {
  if (!IS_DENO) return bytes === undefined ? {} : { body: bytes as BodyInit };
  const body = new ReadableStream<Uint8Array>({
    start(controller) {
      if (bytes !== undefined && bytes.length > 0) controller.enqueue(bytes);
      controller.close();
    },
  });
  return { body, duplex: "half" };
}

/** Returns why a `fetch` failed. The error only says "fetch failed"; its cause has the reason. */
function reasonOf(error: unknown): string {
  // Do not test with `instanceof Error`, which is false for Node.js's errors under Jest.
  const { message, cause } = Object(error) as { message?: string; cause?: { message?: string } };
  return cause?.message ?? message ?? String(error);
}

/**
 * True if the message shows that no connection was made, so a write certainly did not arrive.
 * Browsers never reveal this, so there it is always false.
 */
function isUndelivered(reason: string): boolean {
  return /\(Connect\)|ECONNREFUSED|connection refused/i.test(reason);
}

function origin(url: string): string {
  return new URL(url).origin;
}
