/**
 * The `fetch` that code gets inside a run. It reaches the simulated nodes and the servers that
 * listen in the run, and fails with the same errors as the runtime's own `fetch`.
 */
import { STATUS_CODES } from "node:http";
import type { Sandbox } from "../../lib/own_code/sandbox.ts";
import { askNode } from "./node_answers.ts";
import { type Real, routed, wrap } from "./routing.ts";
import { innerOf } from "./sockets/deno_slots.ts";
import { DIALECT } from "./sockets/fetch_dialect.ts";
import { warnOfOptions } from "./sockets/options.ts";
import { callingSandbox } from "./real_work/races.ts";
import { fetchFromServer, onAbort, redirectOf } from "./sockets/server_fetch.ts";

const REDIRECTS_MAX = 20;
const REFUSED: PropertyDescriptor = {
  value() {
    throw new TypeError(DIALECT.immutableHeaders);
  },
  writable: true,
  configurable: true,
};

async function simulatedFetch(
  sandbox: Sandbox,
  args: Parameters<typeof fetch>,
  real: Real,
): Promise<Response> {
  let request = new Request(...args);
  if (/^(blob|data|file):/.test(request.url)) return await sandbox.hold(fetchWhole(real, request));
  const inner = innerOf(request)?.body;
  const isStream = inner ? inner.source === null : Symbol.asyncIterator in Object(args[1]?.body);
  warnOfOptions(sandbox, "fetch", args[1] ?? {});
  for (let redirects = 0;; redirects++) {
    const [url = ""] = request.url.split("#");
    const isNode = sandbox.nodeAt(url) !== undefined;
    // A streamed body goes to a server chunk by chunk.
    const stream = isStream && !isNode ? request.body : null;
    const body = request.body && !stream ? new Uint8Array(await request.arrayBuffer()) : undefined;
    const served = isNode ? null : await fetchFromServer(sandbox, request, body ?? stream);
    const response = served ?? await fetchFromNode(sandbox, request, url, body);
    const next = redirectOf(request, body, response);
    if (next === null) return asFetched(response, request, url, redirects > 0);
    if (redirects === REDIRECTS_MAX) throw DIALECT.badRedirect("endless");
    request = next;
  }
}

/** Fetches for real, and reads a clone, so that the response's body needs no more real time. */
async function fetchWhole(real: Real, request: Request): Promise<Response> {
  const response = await real(request) as Response;
  await response.clone().arrayBuffer();
  return response;
}

/** Gives a constructed response, and its clones, the traits of one that `fetch` has returned. */
function asFetched(
  response: Response,
  request: Request,
  url: string,
  redirected: boolean,
): Response {
  Object.defineProperties(response.headers, { append: REFUSED, delete: REFUSED, set: REFUSED });
  const plainClone = response.clone.bind(response);
  const clone = (): Response => asFetched(plainClone(), request, url, redirected);
  return Object.defineProperties(response, {
    url: { value: url },
    redirected: { value: redirected },
    type: { value: "basic", configurable: true },
    clone: { value: clone, writable: true, configurable: true },
    // The response keeps the request alive. A request's signal stops following the caller's signal
    // once the request is garbage-collected.
    [Symbol("fetched request")]: { value: request },
  });
}

/** Returns the content as a stream that fails if `signal` is aborted before it has been read. */
function abortable(sandbox: Sandbox, content: Uint8Array, signal: AbortSignal): ReadableStream {
  return new ReadableStream({
    type: "bytes",
    start(stream) {
      onAbort(sandbox, signal, () => stream.error(signal.reason));
      if (content.length > 0) stream.enqueue(new Uint8Array(content));
      stream.close();
    },
  });
}

function fetchFromNode(
  sandbox: Sandbox,
  { method, headers, signal }: Request,
  url: string,
  body: Uint8Array | undefined,
): Promise<Response> {
  return new Promise((resolve, reject) => {
    let lines: ReadableStream | undefined;
    let stream: ReadableStreamDefaultController | undefined;
    const respond = (status: number, headers: HeadersInit, content: BodyInit | undefined): void =>
      signal.aborted ? reject(signal.reason) : resolve(
        new Response(content, { status, statusText: STATUS_CODES[status] ?? "", headers }),
      );
    askNode(
      sandbox,
      { method, url, headers: Object.fromEntries(headers), body, signal },
      {
        whole: (status, headers, bytes) =>
          respond(status, headers, bytes && abortable(sandbox, bytes, signal)),
        lines(headers, piece) {
          if (lines === undefined) {
            lines = new ReadableStream({
              start(controller) {
                stream = controller;
              },
              cancel() {
                stream = undefined;
              },
            });
            respond(200, headers, lines);
          }
          stream?.enqueue(piece);
        },
        endOfLines: () => stream?.close(),
        fail(why, message) {
          const code = why === "ETIMEDOUT" ? "UND_ERR_HEADERS_TIMEOUT" : why;
          const cause = Object.assign(new Error(message), { code });
          const error = signal.aborted ? signal.reason : DIALECT.failure(cause, url);
          reject(error);
          stream?.error(error);
        },
      },
    ).catch(reject);
  });
}

/**
 * Wraps `fetch`. Even a call that comes after its run has ended must not reach the real network.
 */
export function routeFetch(): void {
  wrap(globalThis, "fetch", routed(simulatedFetch, callingSandbox));
}
