/** The `fetch` of a run. It reaches the simulated nodes, and fails as that of Node.js does. */
import { STATUS_CODES } from "node:http";
import type { NodeRequest } from "../../lib/client/http.ts";
import { indented, isPretty } from "../../lib/node_api/http/pretty.ts";
import type { Surroundings } from "../../lib/own_code/surroundings.ts";
import { routed, runs, wrap } from "./routing.ts";

/** So long does Node.js wait for an answer. */
const TIMEOUT_MS = 300_000;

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
  const answer = await run.send({ method, url, headers, body, timeoutMs: TIMEOUT_MS, signal });
  signal.throwIfAborted();
  if ("error" in answer) {
    const { error: { code: why, message }, definite } = answer;
    const code = why === "timed-out"
      ? "UND_ERR_HEADERS_TIMEOUT"
      : definite
      ? "ECONNREFUSED"
      : "ECONNRESET";
    throw new TypeError("fetch failed", { cause: Object.assign(new Error(message), { code }) });
  }
  const { status, bytes, headers: { all } } = answer.reply;
  const hasBody = status !== 304;
  const response = new Response(hasBody && request.method !== "HEAD" ? bytes : null, {
    status,
    statusText: STATUS_CODES[status] ?? "",
    headers: all,
  });
  response.headers.set("x-request-id", headers["x-request-id"] ?? "simulated");
  if (hasBody) response.headers.set("content-length", `${bytes.length}`);
  return Object.defineProperty(isPretty(url) ? await indented(response) : response, "url", {
    value: url,
  });
}

/** Also what comes too late for its run must not reach the real network. */
export function routeFetch(): void {
  wrap(globalThis, "fetch", routed(simulatedFetch, () => runs.getStore()));
}
