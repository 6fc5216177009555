/**
 * Implements `fetch` on `node:http`, to reach a server inside the run or a mock. Deno's own `fetch`
 * is native code, which cannot use an in-memory connection.
 */
import http from "node:http";
import net from "node:net";
import { pipeline, Readable, type Transform } from "node:stream";
import tls from "node:tls";
import zlib from "node:zlib";
import type { Sandbox } from "../../../lib/own_code/sandbox.ts";
import { addressOf } from "./addresses.ts";
import { areSocketsMocked, confined } from "./clients.ts";
import { mayBeInRun } from "./starting_servers.ts";

type Body = Uint8Array | ReadableStream<Uint8Array> | null;

/** Captured on load, so that a mocking library does not see a `fetch` again as an HTTP request. */
const { ClientRequest } = http;
const WITHOUT_BODY = [204, 205, 304];
const REDIRECTS = [301, 302, 303, 307, 308];
const DECODERS = new Map<unknown, () => Transform>([
  ["gzip", zlib.createUnzip],
  ["deflate", zlib.createUnzip],
  ["br", zlib.createBrotliDecompress],
]);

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
      if (error?.cause === refusal) return null;
      throw error;
    },
  );
}

function exchange(
  sandbox: Sandbox,
  { url, method, headers, signal }: Request,
  body: Body,
  createConnection: () => net.Socket,
): Promise<Response> {
  const target = new URL(url);
  return new Promise((resolve, reject) => {
    signal.throwIfAborted();
    const request = new ClientRequest({
      method,
      path: target.pathname + target.search,
      headers: {
        "accept": "*/*",
        "accept-encoding": "gzip, deflate",
        "user-agent": "node",
        // Drop `transfer-encoding`, which a proxy may have copied from the request that it
        // received.
        ...Object.fromEntries([...headers].filter(([name]) => name !== "transfer-encoding")),
        ...body && framingOf(body, headers),
        host: target.host,
      },
      createConnection,
    });
    let answer: http.IncomingMessage | undefined;
    signal.addEventListener(
      "abort",
      () => sandbox.deliver(() => (answer ?? request).destroy(signal.reason)),
    );
    request.on(
      "error",
      (cause) => reject(signal.aborted ? signal.reason : new TypeError("fetch failed", { cause })),
    );
    request.on("response", (message) => {
      answer = message;
      resolve(responseOf(message, method, signal));
    });
    if (body === null || "length" in body) {
      request.end(body);
      return;
    }
    request.flushHeaders();
    Readable.from(body).on("error", (error) => request.destroy(error)).pipe(request);
  });
}

function framingOf(body: NonNullable<Body>, headers: Headers): http.OutgoingHttpHeaders {
  if ("length" in body) return { "content-length": body.length };
  return headers.has("content-length") ? {} : { "transfer-encoding": "chunked" };
}

export function headersOf({ rawHeaders }: http.IncomingMessage): [string, string][] {
  return rawHeaders.flatMap((name, i): [string, string][] =>
    i % 2 === 0 ? [[name, rawHeaders[i + 1] as string]] : []
  );
}

function responseOf(message: http.IncomingMessage, method: string, signal: AbortSignal): Response {
  const { statusCode: status = 0, statusMessage: statusText = "" } = message;
  const headers = headersOf(message);
  if (method === "HEAD" || WITHOUT_BODY.includes(status)) {
    message.resume();
    return new Response(null, { status, statusText, headers });
  }
  const decoder = DECODERS.get(message.headers["content-encoding"]);
  const content = decoder === undefined || message.headers["content-length"] === "0"
    ? message
    : pipeline(message, decoder(), () => {});
  const chunks = content[Symbol.asyncIterator]();
  const body = new ReadableStream({
    pull: (stream) =>
      chunks.next().then(
        ({ done, value }) => done ? stream.close() : stream.enqueue(new Uint8Array(value)),
        (cause) =>
          stream.error(signal.aborted ? signal.reason : new TypeError("terminated", { cause })),
      ),
    cancel() {
      message.destroy();
    },
  });
  return new Response(body, { status, statusText, headers });
}

/** Returns the request that follows a redirect, by the Fetch Standard, or null if none follows. */
export function redirectOf(
  request: Request,
  body: Uint8Array<ArrayBuffer> | undefined,
  { status, headers: answered }: Response,
): Request | null {
  const { method, signal, redirect } = request;
  const location = answered.get("location");
  if (!REDIRECTS.includes(status) || location === null || redirect === "manual") return null;
  const url = new URL(location, request.url);
  const headers = new Headers(request.headers);
  if (url.origin !== new URL(request.url).origin) {
    for (const name of ["authorization", "cookie"]) headers.delete(name);
  }
  const becomesGet = status === 303 ? method !== "HEAD" : status < 303 && method === "POST";
  const repeated = { method, headers, signal, body: body ?? request.body, duplex: "half" };
  if (!becomesGet) return new Request(url, repeated);
  for (const name of ["content-type", "content-length"]) headers.delete(name);
  return new Request(url, { headers, signal });
}
