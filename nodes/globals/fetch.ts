/** The `fetch` of a run. It reaches the simulated nodes, and fails as that of Node.js does. */
import { STATUS_CODES } from "node:http";
import type { NodeRequest } from "../../lib/client/http.ts";
import type { Refusal } from "../../lib/client/results.ts";
import { CACHE_CONTROL } from "../../lib/node_api/http/answers.ts";
import { BATCH_TYPE } from "../../lib/node_api/batch_limits.ts";
import { indented, isPretty } from "../../lib/node_api/http/pretty.ts";
import type { Surroundings } from "../../lib/own_code/surroundings.ts";
import { routed, runs, wrap } from "./routing.ts";

/** So long does Node.js wait for an answer. */
const TIMEOUT_MS = 300_000;
const LINES_HEADERS = { "content-type": BATCH_TYPE, "cache-control": CACHE_CONTROL };

async function simulatedFetch(
  run: Surroundings,
  args: Parameters<typeof fetch>,
): Promise<Response> {
  const request = new Request(...args);
  const { signal } = request;
  const [url = ""] = request.url.split("#");
  const method = request.method as NodeRequest["method"];
  const body = request.body === null ? undefined : new Uint8Array(await request.arrayBuffer());
  const headers = Object.fromEntries(request.headers);
  const { status, bytes, headers: { all } } = await replyTo(run, {
    method,
    url,
    headers,
    body,
    timeoutMs: TIMEOUT_MS,
    signal,
  });
  const hasBody = status !== 304;
  const response = new Response(hasBody && request.method !== "HEAD" ? bytes : null, {
    status,
    statusText: STATUS_CODES[status] ?? "",
    headers: all,
  });
  response.headers.set("x-request-id", headers["x-request-id"] ?? "simulated");
  if (hasBody && "length" in bytes) response.headers.set("content-length", `${bytes.length}`);
  return Object.defineProperty(isPretty(url) ? await indented(response) : response, "url", {
    value: url,
  });
}

interface StreamedReply {
  readonly status: number;
  readonly headers: { readonly all: Readonly<Record<string, string>> };
  readonly bytes: Uint8Array<ArrayBuffer> | ReadableStream;
}

/** The reply to a batch comes with its first lines, and a later failure breaks their stream. */
function replyTo(run: Surroundings, request: NodeRequest): Promise<StreamedReply> {
  return new Promise((resolve, reject) => {
    let lines: ReadableStream | undefined;
    let stream: ReadableStreamDefaultController | undefined;
    const onLines = (piece: Uint8Array): void => {
      lines ??= new ReadableStream({
        start: (controller) => void (stream = controller),
        cancel: () => stream = undefined,
      });
      stream?.enqueue(piece);
      resolve({ status: 200, headers: { all: LINES_HEADERS }, bytes: lines });
    };
    run.send({ ...request, onLines }).then((answer) => {
      request.signal?.throwIfAborted();
      if ("error" in answer) throw failureOf(answer);
      stream?.close();
      resolve(answer.reply);
    }).catch((error) => lines === undefined ? reject(error) : stream?.error(error));
  });
}

function failureOf({ error: { code: why, message }, definite }: Refusal): TypeError {
  const code = why === "timed-out"
    ? "UND_ERR_HEADERS_TIMEOUT"
    : definite
    ? "ECONNREFUSED"
    : "ECONNRESET";
  return new TypeError("fetch failed", { cause: Object.assign(new Error(message), { code }) });
}

/** Also what comes too late for its run must not reach the real network. */
export function routeFetch(): void {
  wrap(globalThis, "fetch", routed(simulatedFetch, () => runs.getStore()));
}
