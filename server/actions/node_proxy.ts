/**
 * Forwards requests to a node, because pages may send requests only to this server. Statuses,
 * contexts and problem documents stay as the node sent them. `X-Dynamo-Node` names the node.
 */
import type { NodeView } from "../../contract/api.ts";
import { attemptHttp, type HttpAttempt } from "../../lib/client/http.ts";
import type { Refusal } from "../../lib/client/results.ts";
import { stateWord } from "../../contract/cluster/state_word.ts";
import { ProblemError } from "../../nodes/http/problems.ts";
import { requireNode } from "../clusters/launched_cluster.ts";
import type { LiveCluster } from "../clusters/live_cluster.ts";

export interface NodeRequest {
  readonly method: "GET" | "PUT" | "DELETE";
  /** The path at the node. It begins with a slash, and is percent-encoded as the client sent it. */
  readonly path: string;
  /** The query for the node: the client's, without the parameter `node`. */
  readonly search: URLSearchParams;
  readonly headers: Headers;
  readonly body?: Uint8Array<ArrayBuffer>;
  /** The id of the node to ask; null for any running node. */
  readonly node: string | null;
}

type NodeAddress = Pick<NodeView, "id" | "url" | "state">;

/**
 * The content security policy for stored values: a browser may show them, but not run them as a
 * page of this server.
 */
const STORED_BYTES_POLICY = "default-src 'none'; sandbox; frame-ancestors 'none'";
/** Time added to the node's own timeout, so that the node can report it first. */
const GRACE_MS = 1_000;
/**
 * The request headers that are forwarded. This includes headers that a node refuses, because
 * otherwise they would be ignored silently.
 */
const REQUEST_HEADERS = [
  "Accept",
  "Content-Encoding",
  "Content-Language",
  "Content-Range",
  "Content-Type",
  "If-Match",
  "If-None-Match",
  "X-Dynamo-Context",
];
const RESPONSE_HEADERS = [
  "Content-Type",
  "ETag",
  "Retry-After",
  "X-Dynamo-Context",
  "X-Dynamo-Siblings",
];

/**
 * Forwards a request and returns the node's response. Throws {@link ProblemError}: 404 if there is
 * no such node, 409 if the cluster is not running, 502 or 504 if no node answers.
 */
export async function askNode(
  live: LiveCluster,
  request: NodeRequest,
): Promise<Response> {
  const candidates = candidatesFor(live, request.node);
  for (const [i, node] of candidates.entries()) {
    const answer = await send(live, node, request);
    if ("response" in answer) return forwardedResponse(answer.response, node);
    // A write may be retried at another node only if this one certainly did not receive it.
    const mayRetry = request.method === "GET" || answer.definite;
    if (!mayRetry || i === candidates.length - 1) throw unreachable(node, request, answer);
  }
  const { nodes } = live.summary();
  const states = nodes.map((node) => `${node.id} ${stateWord(node.state)}`).join(", ");
  throw new ProblemError("node-unreachable", `No node is running: ${states}`, {
    definite: true,
  });
}

function candidatesFor(live: LiveCluster, id: string | null): readonly NodeAddress[] {
  live.requireRunning();
  const { nodes } = live.summary();
  if (id !== null) return [requireNode({ nodes }, id)];
  const running = nodes.filter((node) => node.state === "running");
  const first = Math.floor(Math.random() * running.length);
  return [...running.slice(first), ...running.slice(0, first)];
}

async function send(
  live: LiveCluster,
  node: NodeAddress,
  { method, path, search, headers, body }: NodeRequest,
): Promise<HttpAttempt> {
  const wantedMs = Number(search.get("timeoutMs") ?? NaN);
  const timeoutMs = Number.isInteger(wantedMs) && wantedMs > 0
    ? wantedMs
    : live.summary().config.timeoutMs;
  const query = search.size === 0 ? "" : `?${search}`;
  return await attemptHttp(live.fetchFrom, {
    method,
    url: `${node.url}${path}${query}`,
    headers: Object.fromEntries(pick(headers, REQUEST_HEADERS)),
    body,
    timeoutMs: timeoutMs + GRACE_MS,
  });
}

function forwardedResponse(answer: Response, node: NodeAddress): Response {
  const headers = pick(answer.headers, RESPONSE_HEADERS);
  headers.set("X-Dynamo-Node", node.id);
  // A stored value may be a web page. It must not run as a page of this server.
  headers.set("Content-Security-Policy", STORED_BYTES_POLICY);
  return new Response(answer.body, { status: answer.status, headers });
}

function pick(from: Headers, names: readonly string[]): Headers {
  const picked = new Headers();
  for (const name of names) {
    const value = from.get(name);
    if (value !== null) picked.set(name, value);
  }
  return picked;
}

function unreachable(node: NodeAddress, request: NodeRequest, refusal: Refusal): ProblemError {
  const timedOut = refusal.error.code === "timed-out";
  const what = timedOut ? "did not answer in time" : "cannot be reached";
  return new ProblemError(
    "node-unreachable",
    `Node ${node.id} (${stateWord(node.state)}) ${what}. Use another node, or do not choose one`,
    { status: timedOut ? 504 : 502, definite: request.method === "GET" || refusal.definite },
  );
}
