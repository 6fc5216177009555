/**
 * As much of `fetch` as the client needs, over `node:http`, for Node.js and Deno.
 *
 * Their own `fetch` does not do. That of Node.js takes no CA. That of Deno refuses the usual self-signed
 * certificate, which is its own CA, and hands requests with their token to `HTTP_PROXY`. And neither
 * says reliably whether a request that failed was sent, which decides whether a write may be repeated.
 */
import { Buffer } from "node:buffer";
import http from "node:http";
import https from "node:https";
import type { LookupFunction, Socket } from "node:net";
import { Readable } from "node:stream";
import type { TLSSocket } from "node:tls";
import { type Fetch, NotConnected } from "../../lib/client/http.ts";
import { TOKEN_CHARACTERS_MAX } from "../../lib/node_api/limits.ts";
import { explainTlsError } from "../system/certificate_dates.ts";
import { requireTrusted } from "../system/trust.ts";

/** Servers and firewalls drop idle connections, and a write on a dropped one is indeterminate. */
const IDLE_MS = 4_000;
/** The default of `node:http`, and room for the longest context. */
const HEADER_BYTES_MAX = 16_384 + TOKEN_CHARACTERS_MAX;
/** The connections that may carry a request. One that an aborted request has left in the pool is not yet. */
const usable = new WeakSet<Socket>();

/**
 * `ca`: the certificates to trust in place of the runtime's. `lookup` takes the place of the resolver.
 * Idle connections keep no program alive.
 */
export function directFetch(ca: string | undefined, lookup?: LookupFunction): Fetch {
  // Without `proxyEnv`, Deno's agents obey NODE_USE_ENV_PROXY.
  const pooling = {
    keepAlive: true,
    timeout: IDLE_MS,
    noDelay: true,
    proxyEnv: {},
    ...lookup && { lookup },
  };
  const plain = new http.Agent(pooling);
  const secure = new https.Agent(ca === undefined ? pooling : { ...pooling, ca });
  return async (url, { method = "GET", headers, body, signal }) => {
    const bytes = body instanceof ReadableStream
      ? new Uint8Array(await new Response(body).arrayBuffer())
      : body as Uint8Array | undefined;
    const isSecure = new URL(url).protocol === "https:";
    let request: http.ClientRequest;
    try {
      request = (isSecure ? https : http).request(url, {
        method,
        headers: Object.fromEntries(new Headers(headers)),
        agent: isSecure ? secure : plain,
        maxHeaderSize: HEADER_BYTES_MAX,
        signal: signal ?? undefined,
      });
    } catch (error) {
      // For example, Deno lacks a permission.
      throw new NotConnected(wordsOf(error as Error));
    }
    const explain = (error: Error) =>
      "errors" in error || !isSecure
        ? Promise.resolve(wordsOf(error))
        : explainTlsError(error, request.host, +new URL(url).port || 443, signal ?? undefined);
    return responseOf(await send(request, bytes, ca, explain));
  };
}

/** Sends nothing until the connection is usable. An error before that is a {@link NotConnected}. */
function send(
  request: http.ClientRequest,
  body: Uint8Array | undefined,
  ca: string | undefined,
  explain: (error: Error) => Promise<string>,
): Promise<http.IncomingMessage> {
  return new Promise((resolve, reject) => {
    let isSent = false;
    const sendOn = (socket: Socket) => {
      usable.add(socket);
      isSent = true;
      request.end(body);
    };
    request.once("socket", (socket) => {
      // Deno sends a request with this mark again when its connection breaks or it is aborted, and a
      // write would be made twice (https://github.com/denoland/deno/issues/36786).
      request.reusedSocket = false;
      if (usable.has(socket)) return sendOn(socket);
      untilUsable(socket, ca).then(() => sendOn(socket), (error) => request.destroy(error));
    });
    request.on("error", async (error) => {
      reject(isSent ? error : new NotConnected(await explain(error)));
    });
    request.once("response", resolve);
  });
}

/** Never settles if the connection fails, which its request reports. */
async function untilUsable(socket: Socket | TLSSocket, ca: string | undefined): Promise<void> {
  const event = (name: string) => new Promise((resolve) => socket.once(name, resolve));
  if (!("encrypted" in socket)) return void (socket.connecting && await event("connect"));
  if (!socket.authorized && !socket.authorizationError) await event("secureConnect");
  await requireTrusted(socket, ca);
}

/** A name with several addresses fails with an error for each, and no message of its own. */
function wordsOf(error: Error): string {
  return (error as Partial<AggregateError>).errors?.map(wordsOf).join("; ") ?? error.message;
}

/** Rejects if the connection ends before the body does. An event stream is not waited for. */
async function responseOf(message: http.IncomingMessage): Promise<Response> {
  const headers = Object.entries(message.headers)
    .map(([name, value]): [string, string] => [name, String(value)]);
  const init = { status: message.statusCode as number, headers };
  if (init.status === 200 && message.headers["content-type"]?.startsWith("text/event-stream")) {
    return new Response(Readable.toWeb(message) as ReadableStream<Uint8Array>, init);
  }
  const chunks: Buffer[] = [];
  for await (const chunk of message) chunks.push(chunk);
  return new Response(chunks.length === 0 ? null : Buffer.concat(chunks), init);
}
