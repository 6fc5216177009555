/**
 * Implements `fetch` on `node:http`, to reach a server inside the run or a mock. Deno's own `fetch`
 * is native code, which cannot use an in-memory connection.
 */
import http from "node:http";
import net from "node:net";
import { unescape } from "node:querystring";
import { pipeline, Readable } from "node:stream";
import tls from "node:tls";
import type { Sandbox } from "../../../lib/own_code/sandbox.ts";
import { addressOf } from "./addresses.ts";
import { areSocketsMocked, confined } from "./clients.ts";
import { innerOf, IS_DENO, streamLengths } from "./deno_slots.ts";
import { DIALECT } from "./fetch_dialect.ts";
import { mayBeInRun } from "./starting_servers.ts";

type Body = Uint8Array | ReadableStream<Uint8Array> | null;

/** Captured on load, so that a mocking library does not see a `fetch` again as an HTTP request. */
const { ClientRequest } = http;
export const WITHOUT_BODY = [204, 205, 304];
/** The headers that `fetch` sets itself. A proxy may have copied them from another request. */
const FRAMING = ["content-length", "transfer-encoding"];
const REDIRECTS = [301, 302, 303, 307, 308];
/** The headers that describe a request's body, and that a redirect drops together with the body. */
const OF_BODY = ["type", "length", "encoding", "language", "location"].map((each) =>
  `content-${each}`
);

/** Sends the request to a server inside the run or a mock. Returns null if none has the address. */
export async function fetchFromServer(
  sandbox: Sandbox,
  request: Request,
  body: Body,
): Promise<Response | null> {
  const url = new URL(request.url);
  const address = addressOf(url);
  const isPlain = url.protocol === "http:";
  const mayBeServed = areSocketsMocked()
    ? /^https?:$/.test(url.protocol)
    : isPlain && mayBeInRun(sandbox, address);
  if (!mayBeServed) return null;
  const connect = (): net.Socket => isPlain ? net.connect(address) : tls.connect(address);
  const refusal = new Error("nothing in the run serves this address");
  return await confined.run(refusal, () => exchange(sandbox, request, body, connect)).catch(
    (error) => {
      if (error === refusal) return null;
      throw request.signal.aborted ? request.signal.reason : DIALECT.failure(error, request.url);
    },
  );
}

function exchange(
  sandbox: Sandbox,
  asked: Request,
  body: Body,
  createConnection: () => net.Socket,
): Promise<Response> {
  const { url, method, headers, signal } = asked;
  const target = new URL(url);
  return new Promise((resolve, reject) => {
    signal.throwIfAborted();
    const request = new ClientRequest({
      method,
      path: target.pathname + target.search,
      auth: credentialsIn(target),
      headers: {
        "accept": "*/*",
        ...DIALECT.headers,
        ...headers.has("range") && { "accept-encoding": "identity" },
        ...Object.fromEntries([...headers].filter(([name]) => !FRAMING.includes(name))),
        ...body && framingOf(body, headers),
        host: target.host,
      },
      createConnection,
    });
    let answer: http.IncomingMessage | undefined;
    onAbort(sandbox, signal, () => (answer ?? request).destroy(signal.reason));
    request.on("error", reject);
    request.on("response", (message) => {
      answer = message;
      resolve(responseOf(sandbox, message, asked));
    });
    if (body === null || "length" in body) {
      request.end(body);
      return;
    }
    sendHead(request);
    Readable.from(piecesOf(body)).on("error", (error) => request.destroy(error)).pipe(request);
  });
}

/** Sends the headers at once. Deno's `flushHeaders` would encode them as UTF-8, not as Latin-1. */
export function sendHead(message: http.OutgoingMessage): void {
  message.write(new Uint8Array());
}

/** Reacts to an abort once the sandbox can run, as another process may have aborted the signal. */
export function onAbort(sandbox: Sandbox, signal: AbortSignal, react: () => void): void {
  signal.addEventListener("abort", () => sandbox.deliver(react));
}

/** Returns the user and password of a URL. Only Deno's `Request` accepts a URL that has them. */
function credentialsIn({ username, password }: URL): string | undefined {
  return username || password ? unescape(`${username}:${password}`) : undefined;
}

async function* piecesOf(body: ReadableStream<unknown>): AsyncGenerator<unknown> {
  for await (const piece of body) {
    if (IS_DENO && !(piece instanceof Uint8Array)) {
      throw new Error("expected typed ArrayBufferView");
    }
    yield piece;
  }
}

function framingOf(body: NonNullable<Body>, headers: Headers): http.OutgoingHttpHeaders {
  if ("length" in body) return { "content-length": body.length };
  const length = IS_DENO ? streamLengths.get(body) : headers.get("content-length");
  return length ? { "content-length": length } : { "transfer-encoding": "chunked" };
}

export function headersOf({ rawHeaders }: http.IncomingMessage): [string, string][] {
  return rawHeaders.flatMap((name, i): [string, string][] =>
    i % 2 === 0 ? [[name, rawHeaders[i + 1] as string]] : []
  );
}

function responseOf(
  sandbox: Sandbox,
  message: http.IncomingMessage,
  { method, headers, signal }: Request,
): Response {
  const { statusCode: status = 0, headers: { "content-encoding": encoding = "" } } = message;
  const decoder = message.headers["content-length"] === "0"
    ? undefined
    : DIALECT.decoderOf(encoding.toLowerCase(), headers);
  let body = null;
  if (method === "HEAD" || WITHOUT_BODY.includes(status)) {
    message.resume();
  } else {
    body = bodyOf(sandbox, decoder ? pipeline(message, decoder(), () => {}) : message, signal);
  }
  const statusText = DIALECT.statusTextOf(message);
  const response = new Response(body, { status, statusText, headers: headersOf(message) });
  const inner = decoder && innerOf(response);
  if (inner) inner.bodyDecoded = true;
  return response;
}

function bodyOf(sandbox: Sandbox, content: Readable, signal: AbortSignal): ReadableStream {
  const chunks = content[Symbol.asyncIterator]();
  return new ReadableStream(
    {
      type: "bytes",
      // An abort also discards the bytes that have arrived, but have not been read.
      start: (stream) => onAbort(sandbox, signal, () => stream.error(signal.reason)),
      async pull(stream) {
        const { done, value } = await chunks.next().catch((cause) => {
          throw DIALECT.brokenBody(cause);
        });
        if (!done) return stream.enqueue(new Uint8Array(value));
        stream.close();
        stream.byobRequest?.respond(0);
      },
      cancel() {
        content.destroy();
      },
    },
    { highWaterMark: 1 },
  );
}

/**
 * Returns the request that follows a redirect, by the Fetch Standard, or null if none follows.
 * Throws if the redirect cannot be followed. `body` is undefined for a streamed body.
 */
export function redirectOf(
  request: Request,
  body: Uint8Array<ArrayBuffer> | undefined,
  { status, headers: answered }: Response,
): Request | null {
  const { method, signal, redirect } = request;
  const location = answered.get("location");
  if (!REDIRECTS.includes(status) || redirect === "manual") return null;
  if (redirect === "error") throw DIALECT.badRedirect("forbidden");
  if (location === null) return null;
  if (status !== 303 && request.body && !body) throw DIALECT.badRedirect("streamed");
  const url = new URL(location, request.url);
  const headers = new Headers(request.headers);
  if (url.origin !== new URL(request.url).origin) {
    for (const name of ["authorization", "cookie"]) headers.delete(name);
  }
  const becomesGet = status === 303 ? method !== "HEAD" : status < 303 && method === "POST";
  if (!becomesGet) return new Request(url, { method, headers, signal, body: body ?? null });
  for (const name of OF_BODY) headers.delete(name);
  return new Request(url, { headers, signal });
}
