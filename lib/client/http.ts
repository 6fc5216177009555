/** One HTTP request to a node with a time limit. A failure is returned, not thrown. */
import { isBatchType } from "../node_api/batch_limits.ts";
import { type Refusal, refused, type Reply } from "./results.ts";

export interface NodeRequest {
  readonly method: "GET" | "PUT" | "POST" | "DELETE";
  readonly url: string;
  readonly headers?: Readonly<Record<string, string>> | undefined;
  readonly body?: Uint8Array | undefined;
  /** The cluster's secret, which `/membership`, `/faults` and others need, or the token of `/kv`. */
  readonly secret?: string | null | undefined;
  /** Whether `fetch` may send the request twice. Default: only a GET. */
  readonly isIdempotent?: boolean;
  /** The time until the answer has been read completely. */
  readonly timeoutMs: number;
  /** No call waits for it. */
  readonly isBackground?: boolean;
  /** Cancels the request. */
  readonly signal?: AbortSignal | undefined;
  /** Gets the body of an answer that {@link hasLines}, in pieces as they come. The reply then has no bytes. */
  readonly onLines?: (piece: Uint8Array) => void;
}

/** Whether this is a node's answer to a batch that it serves. */
export function hasLines({ status, headers }: Omit<Reply, "bytes">): boolean {
  return status === 200 && isBatchType(headers.get("content-type"));
}

export type Answer = { readonly response: Response } | Refusal;

export type Fetch = (url: string, init: RequestInit) => Promise<Response>;

/** A {@link Fetch} rejects with this if it has made no connection, so that nothing was sent. */
export class NotConnected extends Error {
  override name = "NotConnected";
}

/** Returns the node's answer, whatever its status, or why there is none. Never rejects. */
export async function attemptHttp(fetch: Fetch, request: NodeRequest): Promise<Answer> {
  const answer = await exchange(fetchTransport(fetch), request);
  if (!("reply" in answer)) return answer;
  const { status, headers, bytes } = answer.reply;
  // Responses with status 204 or 304 must not have a body.
  return { response: new Response(bytes.length === 0 ? null : bytes, { status, headers }) };
}

type WholeReply = Reply & { readonly headers: Headers; readonly bytes: Uint8Array<ArrayBuffer> };

/** Sends a request, and reads its answer whole. Returns what cancels that. */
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

/** The body of an application's own `fetch`, such as node-fetch, may be no web stream. */
async function readPieces(response: Response, onPiece: (piece: Uint8Array) => void): Promise<void> {
  const reader = response.body?.getReader?.();
  if (reader === undefined) return onPiece(new Uint8Array(await response.arrayBuffer()));
  for (let next; !(next = await reader.read()).done;) onPiece(next.value);
}

/** Like {@link attemptHttp}, with the answer as plain data. */
export function exchange<R extends Reply>(
  transport: Transport<R>,
  request: NodeRequest,
): Promise<{ readonly reply: R } | Refusal> {
  const { url, timeoutMs, signal } = request;
  return new Promise((resolve) => {
    if (signal?.aborted) return resolve(aborted(false));
    const wrong = wrongUrl(url) ?? wrongHeader(request.headers);
    if (wrong !== null) return resolve(refused("invalid", wrong, true));
    const end = (answer: { readonly reply: R } | Refusal): void => {
      stopTimer();
      signal?.removeEventListener("abort", abort);
      resolve(answer);
    };
    let cancel = (): void => {};
    // It does not wait for the transport, since an application's own `fetch` may ignore the signal.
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

/** Returns what cancels the timer. A longer time than a timer can hold would make it fire at once. */
export function startTimer(ms: number, act: () => void): () => void {
  const timer = setTimeout(act, Math.min(ms, 2 ** 31 - 1));
  return () => clearTimeout(timer);
}

/** Requests differ mostly in their key, so what comes before it is parsed once. */
const folders = new Map<string, URL | null>();
const FOLDERS_MAX = 1_000;

/** The URL up to its last slash; null if that is none. */
export function folderOf(url: string): URL | null {
  const text = url.slice(0, url.lastIndexOf("/") + 1);
  let folder = folders.get(text);
  if (folder === undefined) {
    if (folders.size >= FOLDERS_MAX) folders.clear();
    folders.set(text, folder = parsed(text));
  }
  return folder;
}

/** Node.js has `URL.parse` only from 20.18. */
function parsed(url: string): URL | null {
  return URL.canParse(url) ? new URL(url) : null;
}

/** Why `fetch` cannot send a request to this URL; null if it can. */
function wrongUrl(url: string): string | null {
  const protocol = (folderOf(url) ?? parsed(url))?.protocol;
  if (protocol === "http:" || protocol === "https:") return null;
  return `a node's URL must begin with http:// or https:// and name a host: it is '${url}'`;
}

/** Which of the headers `fetch` cannot send, and why; null if it can send all. */
export function wrongHeader(headers: Readonly<Record<string, string>> = {}): string | null {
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

/** The token as it is sent. Throws {@link RangeError}, whose message does not show the token. */
export function readToken(given: string): string {
  const token = typeof given === "string" ? given.trim() : "";
  if (/^[!-~]+$/.test(token)) return token;
  throw new RangeError("token must be a string of printable ASCII without spaces, and not empty");
}

/** All headers to send, in a new object. */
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

/** A browser sends any request again if a reused connection breaks, and does not say so. */
export const MAY_RESEND = !IS_DENO &&
  (process?.versions?.node === undefined || "document" in globalThis);

/**
 * The body of a write, in a form that `fetch` sends only once. If a reused connection breaks during a
 * request, Deno's fetch sends the whole request again on a new connection, and reports only the second
 * attempt (measured, 2.9.6). The write could then be made twice, or be reported as refused although it
 * was made. A stream cannot be sent again. Browsers do not accept streams over HTTP/1.1: see
 * {@link MAY_RESEND}.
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

/** The message of Deno's error is only "fetch failed". Its cause has the reason. */
function reasonOf(error: unknown): string {
  // Under Jest, the errors of Node.js are no instances of `Error`.
  const { message, cause } = Object(error) as { message?: string; cause?: { message?: string } };
  return cause?.message ?? message ?? String(error);
}

/**
 * Whether no connection was made, so that a write certainly did not arrive. Deno says so in its message.
 * Browsers do not, so there it is never certain.
 */
function isUndelivered(reason: string): boolean {
  return /\(Connect\)|ECONNREFUSED|connection refused/i.test(reason);
}

function origin(url: string): string {
  return new URL(url).origin;
}
