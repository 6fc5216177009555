/**
 * The `fetch` that code gets inside a run. It reaches the simulated nodes and the servers that
 * listen in the run, and fails with the same errors as the `fetch` of Node.js.
 */
import { STATUS_CODES } from "node:http";
import type { Sandbox } from "../../lib/own_code/sandbox.ts";
import { askNode } from "./node_answers.ts";
import { routed, wrap } from "./routing.ts";
import { warnOfOptions } from "./sockets/options.ts";
import { callingSandbox } from "./real_work/races.ts";
import { fetchFromServer, redirectOf } from "./sockets/server_fetch.ts";

const REDIRECTS_MAX = 20;

async function simulatedFetch(
  sandbox: Sandbox,
  args: Parameters<typeof fetch>,
): Promise<Response> {
  let request = new Request(...args);
  const isStream = Symbol.asyncIterator in Object(args[1]?.body);
  warnOfOptions(sandbox, "fetch", args[1] ?? {});
  for (let redirects = 0;; redirects++) {
    const [url = ""] = request.url.split("#");
    const isNode = sandbox.nodeAt(url) !== undefined;
    // A streamed body goes to a server chunk by chunk. Send a clone, as a redirect needs it again.
    const stream = isStream && !isNode ? request.clone().body : null;
    const body = request.body && !stream ? new Uint8Array(await request.arrayBuffer()) : undefined;
    const served = isNode ? null : await fetchFromServer(sandbox, request, body ?? stream);
    const response = served ?? await fetchFromNode(sandbox, request, url, body);
    const next = redirectOf(request, body, response);
    if (next === null) {
      return Object.defineProperties(response, {
        url: { value: url },
        redirected: { value: redirects > 0 },
        // The response keeps the request alive. A request's signal stops following the caller's
        // signal once the request is garbage-collected.
        [Symbol("request")]: { value: request },
      });
    }
    if (request.redirect === "error" || redirects === REDIRECTS_MAX) {
      throw new TypeError("fetch failed", { cause: new Error("unexpected redirect") });
    }
    request = next;
  }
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
        whole: respond,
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
          const error = signal.aborted ? signal.reason : new TypeError("fetch failed", { cause });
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
