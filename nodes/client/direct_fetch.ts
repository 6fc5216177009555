/**
 * Sends requests to nodes over `node:http`, in Node.js and Deno.
 *
 * The runtimes' own `fetch` is not good enough. That of Node.js takes no CA. That of Deno refuses
 * the usual self-signed certificate, which is its own CA, and passes requests with their token to
 * `HTTP_PROXY`. And neither says reliably whether a failed request was sent, which decides whether
 * a write may be repeated.
 */
import http from "node:http";
import https from "node:https";
import type { LookupFunction, Socket } from "node:net";
import { Readable } from "node:stream";
import type { TLSSocket } from "node:tls";
import { urlToHttpOptions } from "node:url";
import {
  type Fetch,
  folderOf,
  hasLines,
  headersOf,
  NotConnected,
  type Transport,
} from "../../lib/client/http.ts";
import { isBatchType } from "../../lib/node_api/batch_limits.ts";
import { TOKEN_CHARACTERS_MAX } from "../../lib/node_api/limits.ts";
import { CLIENT_IDLE_MS } from "../../lib/node_api/stopping.ts";
import { joinedBytes } from "../../lib/text/bytes.ts";
import { explainTlsError } from "../system/certificate_dates.ts";

/**
 * Ends the message of a request whose new connection was reset. The kernel does that to connections
 * that a node has not accepted yet when it closes its port. A crash looks the same, so a write stays
 * indeterminate.
 */
export const ON_NEW_CONNECTION = " on a new connection";
const RESET = /\b(ECONNRESET|EPIPE)$/;
/** The limit on a response's headers: the default of `node:http`, plus the longest context. */
const HEADER_BYTES_MAX = 16_384 + TOKEN_CHARACTERS_MAX;
/**
 * When each connection last took a request, in ms since 1970. A connection has no entry if it is
 * new, or if its request was aborted before it was sent. Such a connection may not be usable yet.
 */
const lastUsedMs = new WeakMap<Socket, number>();
const addresses = new WeakMap<URL, http.RequestOptions>();

/**
 * A request to send. `last` is the path's last segment and query, appended to `folder` unparsed.
 */
interface Outgoing {
  readonly folder: URL;
  readonly last: string;
  readonly method: string;
  readonly headers: Record<string, string>;
  readonly body: Uint8Array | undefined;
}

/** Returns the client's transport. It avoids `Response` objects, which cost more than a request. */
export function directTransport(ca: string | undefined): Transport {
  const connections = new Connections(ca);
  return (request, onReply, onError) => {
    const { url, method, body, onLines } = request;
    const headers = headersOf(request);
    // Trim header values as `fetch` does. A context read from a file may end with a line break.
    for (const name in headers) headers[name] = String(headers[name]).trim();
    const folder = folderOf(url);
    const last = folder === null ? "" : url.slice(url.lastIndexOf("/") + 1);
    return connections.send(
      { folder: folder ?? new URL(url), last, method, headers, body },
      (message) => {
        const status = message.statusCode as number;
        const headers = { get: (name: string) => message.headers[name]?.toString() ?? null };
        const chunks: Uint8Array[] = [];
        const isStreamed = onLines !== undefined && hasLines({ status, headers });
        message.on("data", isStreamed ? onLines : (chunk) => chunks.push(chunk));
        message.on("end", () => onReply({ status, headers, bytes: joinedBytes(chunks) }));
        message.on("error", onError);
      },
      onError,
    );
  };
}

/** Returns a `fetch` function that uses the same kind of connections as {@link directTransport}. */
export function directFetch(ca: string | undefined, lookup?: LookupFunction): Fetch {
  const connections = new Connections(ca, lookup);
  return async (url, { method = "GET", headers: given, body: content, signal }) => {
    const body = content instanceof ReadableStream
      ? new Uint8Array(await new Response(content).arrayBuffer())
      : content as Uint8Array | undefined;
    const headers = Object.fromEntries(new Headers(given));
    const outgoing = { folder: new URL(url), last: "", method, headers, body };
    return responseOf(
      await new Promise((resolve, reject) =>
        connections.send(outgoing, resolve, reject, signal ?? undefined)
      ),
      method,
    );
  };
}

/** A pool of HTTP and HTTPS connections. Idle connections do not keep the program alive. */
class Connections {
  private readonly plain: http.Agent;
  private readonly secure: https.Agent;

  /** `ca` replaces the runtime's trusted certificates, and `lookup` replaces its DNS resolver. */
  constructor(ca: string | undefined, lookup?: LookupFunction) {
    // An empty `proxyEnv` keeps Deno's agents from obeying NODE_USE_ENV_PROXY.
    const pooling = {
      keepAlive: true,
      timeout: CLIENT_IDLE_MS,
      noDelay: true,
      ..."Deno" in globalThis && { proxyEnv: {} },
      ...lookup && { lookup },
    };
    // An empty `servername` saves the agent from computing one per request. Only TLS needs it.
    this.plain = new http.Agent({ ...pooling, servername: "" } as http.AgentOptions);
    this.secure = new https.Agent(ca === undefined ? pooling : { ...pooling, ca });
  }

  /**
   * Sends a request once its connection is usable. An error before that is a {@link NotConnected}.
   * Returns a function that cancels the request, which is cheaper than a `signal`.
   */
  send(
    outgoing: Outgoing,
    onMessage: (message: http.IncomingMessage) => void,
    onError: (error: unknown) => void,
    signal?: AbortSignal,
  ): () => void {
    let request: http.ClientRequest;
    try {
      request = this.open(outgoing, signal);
    } catch (error) {
      // The request could not even be created, for example because Deno lacks a permission.
      onError(new NotConnected(messageOf(error as Error)));
      return () => {};
    }
    let isSent = false;
    let isNewConnection = false;
    let cancelSuccessor: (() => void) | undefined;
    let explaining: AbortController | undefined;
    const sendOn = (socket: Socket): void => {
      lastUsedMs.set(socket, Date.now());
      isSent = true;
      request.end(outgoing.body);
    };
    request.on("socket", (socket) => {
      // If `reusedSocket` is set, Deno resends the request when its connection breaks or it is
      // aborted, so a write could be made twice (https://github.com/denoland/deno/issues/36786).
      request.reusedSocket = false;
      const usedMs = lastUsedMs.get(socket);
      if (usedMs === undefined) {
        isNewConnection = true;
        untilUsable(socket).then(() => sendOn(socket), (error) => request.destroy(error));
      } else if (Date.now() - usedMs < CLIENT_IDLE_MS) sendOn(socket);
      else {
        // The connection has been idle too long, and the node may have stopped meanwhile. The
        // pool's timer cannot close it while the program is busy or frozen. Nothing has been sent
        // yet, so a new request can safely replace this one.
        cancelSuccessor = this.send(outgoing, onMessage, onError, signal);
        request.destroy();
      }
    });
    request.on("error", async (error) => {
      if (cancelSuccessor !== undefined) return;
      if (isSent && isNewConnection && RESET.test(error.message)) {
        error.message += ON_NEW_CONNECTION;
      }
      if (isSent) return onError(error);
      const { protocol, port } = outgoing.folder;
      explaining = new AbortController();
      const why = "errors" in error || protocol !== "https:"
        ? messageOf(error)
        : await explainTlsError(error, request.host, +port || 443, signal ?? explaining.signal);
      onError(new NotConnected(why));
    });
    request.on("response", onMessage);
    return () => {
      cancelSuccessor?.();
      explaining?.abort();
      request.destroy(new Error("the request was cancelled"));
    };
  }

  private open(
    { folder, last, method, headers }: Outgoing,
    signal?: AbortSignal,
  ): http.ClientRequest {
    let address = addresses.get(folder);
    if (address === undefined) {
      address = urlToHttpOptions(folder);
      addresses.set(folder, address);
    }
    const { protocol, hostname, port, path, auth } = address;
    const isSecure = protocol === "https:";
    const agent = isSecure ? this.secure : this.plain;
    const options: http.RequestOptions = {
      host: hostname,
      port,
      path: path + last,
      method,
      headers,
      agent,
      maxHeaderSize: HEADER_BYTES_MAX,
    };
    // Node.js copies the options several times per request, so set these only when needed.
    if (protocol !== "http:") options.protocol = protocol;
    if (auth) options.auth = auth;
    if (signal) options.signal = signal;
    return (isSecure ? https : http).request(options);
  }
}

/**
 * Resolves once the socket is connected and, with TLS, trusted. Never settles if connecting fails,
 * which the socket's request reports instead.
 */
async function untilUsable(socket: Socket | TLSSocket): Promise<void> {
  const event = (name: string) => new Promise((resolve) => socket.once(name, resolve));
  if (!("encrypted" in socket)) {
    if (socket.connecting) await event("connect");
    return;
  }
  if (!socket.authorized && !socket.authorizationError) await event("secureConnect");
}

/** Returns an error's message. For a host with several addresses, joins the message for each. */
function messageOf(error: Error): string {
  return (error as Partial<AggregateError>).errors?.map(messageOf).join("; ") ?? error.message;
}

/**
 * Reads a whole response, and rejects if the connection ends before the body does. Event streams
 * and the answers to batches are returned at once, with a streaming body.
 */
async function responseOf(message: http.IncomingMessage, method: string): Promise<Response> {
  const headers = Object.entries(message.headers)
    .map(([name, value]): [string, string] => [name, String(value)]);
  const init = { status: message.statusCode as number, headers };
  const type = message.headers["content-type"];
  const isStream = type?.startsWith("text/event-stream") ||
    (method === "POST" && isBatchType(type));
  if (init.status === 200 && isStream) {
    return new Response(Readable.toWeb(message) as ReadableStream<Uint8Array>, init);
  }
  const chunks: Uint8Array[] = [];
  for await (const chunk of message) chunks.push(chunk);
  return new Response(chunks.length === 0 ? null : joinedBytes(chunks), init);
}
