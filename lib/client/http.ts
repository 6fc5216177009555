/** One HTTP request to a node with a time limit. A failure is returned, not thrown. */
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
}

export type Answer = { readonly response: Response } | Refusal;

export type Fetch = (url: string, init: RequestInit) => Promise<Response>;

/** A {@link Fetch} rejects with this if it has made no connection, so that nothing was sent. */
export class NotConnected extends Error {
  override name = "NotConnected";
}

/** Returns the node's answer, whatever its status, or why there is none. Never rejects. */
export async function attemptHttp(fetch: Fetch, request: NodeRequest): Promise<Answer> {
  const answer = await exchange(fetch, request);
  if (!("reply" in answer)) return answer;
  const { status, headers, bytes } = answer.reply;
  // Responses with status 204 or 304 must not have a body.
  return { response: new Response(bytes.length === 0 ? null : bytes, { status, headers }) };
}

type WholeReply = Reply & { readonly headers: Headers; readonly bytes: Uint8Array<ArrayBuffer> };

/** Like {@link attemptHttp}, with the answer as plain data. */
export async function exchange(
  fetch: Fetch,
  request: NodeRequest,
): Promise<{ readonly reply: WholeReply } | Refusal> {
  const { url, timeoutMs, signal } = request;
  const isAborted = () => signal?.aborted === true;
  if (isAborted()) {
    return refused("aborted", "the caller aborted before the request was sent", true);
  }
  const wrong = wrongUrl(url) ?? wrongHeader(request.headers);
  if (wrong !== null) return refused("invalid", wrong, true);
  const limit = new AbortController();
  let stop = () => {};
  // An application's own `fetch` may ignore the signal.
  const stopped = new Promise<never>((_, reject) => stop = () => (limit.abort(), reject()));
  const cancel = startTimer(timeoutMs, stop);
  signal?.addEventListener("abort", stop);
  const read = async () => {
    const response = await fetch(url, initOf(request, limit.signal));
    // Read within the time limit, because a node may stop in the middle of its answer.
    const bytes = new Uint8Array(await response.arrayBuffer());
    return { reply: { status: response.status, headers: response.headers, bytes } };
  };
  try {
    return await Promise.race([read(), stopped]);
  } catch (error) {
    if (isAborted()) return refused("aborted", "the caller aborted the request", false);
    if (limit.signal.aborted) {
      const shown = Math.round(timeoutMs);
      return refused("timed-out", `${origin(url)} did not answer within ${shown} ms`, false);
    }
    const reason = reasonOf(error);
    const definite = error instanceof NotConnected || isUndelivered(reason);
    return refused("unreachable", `${origin(url)}: ${reason}`, definite);
  } finally {
    cancel();
    signal?.removeEventListener("abort", stop);
  }
}

/** Returns what cancels the timer. A longer time than a timer can hold would make it fire at once. */
export function startTimer(ms: number, act: () => void): () => void {
  const timer = setTimeout(act, Math.min(ms, 2 ** 31 - 1));
  return () => clearTimeout(timer);
}

/** Why `fetch` cannot send a request to this URL; null if it can. */
function wrongUrl(url: string): string | null {
  // Node.js has `URL.parse` only from 20.18.
  const protocol = URL.canParse(url) ? new URL(url).protocol : null;
  if (protocol === "http:" || protocol === "https:") return null;
  return `a node's URL must begin with http:// or https:// and name a host: it is '${url}'`;
}

/** Which of the headers `fetch` cannot send, and why; null if it can send all. */
export function wrongHeader(headers: Readonly<Record<string, string>> = {}): string | null {
  for (const [name, value] of Object.entries(headers)) {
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

function initOf(request: NodeRequest, signal: AbortSignal): RequestInit {
  const { method, body, secret } = request;
  const headers: Record<string, string> = { ...request.headers };
  if (typeof secret === "string") headers["authorization"] = `Bearer ${secret}`;
  const init: RequestInit = { method, headers, signal };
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
