/**
 * Sends gets and puts to real nodes over HTTP. The client library is not used, because it picks the
 * node of each request itself, and that choice is part of what experiments study.
 */
import { attemptHttp, type NodeRequest } from "../../client/http.ts";
import { askRoute } from "../../client/node_requests.ts";
import type { ReplicaTrace } from "../../dynamo/types/client_messages.ts";
import type { RequestOutcome } from "../workload/tally.ts";
import type { LiveCluster } from "./live_cluster.ts";

export interface LiveResult {
  readonly outcome: RequestOutcome;
  readonly tookMs: number;
  readonly context: string | null;
}

/**
 * The result of a get, with the siblings and the details about each replica that the node reports.
 */
interface LiveRead extends LiveResult {
  /** The values returned, as text, with their dots; empty for an absent key. */
  readonly siblings: readonly {
    readonly value: string;
    readonly dot: readonly [string, number];
  }[];
  readonly replicas: readonly ReplicaTrace[];
}

/**
 * The client's timeout. It is as long as the longest timeout that an experiment gives its real
 * nodes, so that the client does not give up on a request that a node would still serve in time.
 */
const TIMEOUT_MS = 60_000;

/** Returns the URLs of the nodes that own the key. */
export async function primariesOf(cluster: LiveCluster, key: string): Promise<string[]> {
  const [node] = cluster.nodes;
  if (node === undefined) throw new RangeError("the cluster must have at least one node");
  const { preferenceList } = await askRoute(node.url, "GET /ring/{key}", {
    key,
    timeoutMs: TIMEOUT_MS,
  });
  return preferenceList.filter(({ primary }) => primary).map(({ url }) => url);
}

export async function livePut(
  url: string,
  key: string,
  value: string | Uint8Array<ArrayBuffer>,
  context: string | null = null,
): Promise<LiveResult> {
  const headers: Record<string, string> = { "content-type": "text/plain" };
  if (context !== null) headers["x-dynamo-context"] = context;
  const body = typeof value === "string" ? new TextEncoder().encode(value) : value;
  const { response, tookMs } = await timed({ method: "PUT", url: urlOf(url, key), headers, body });
  const given = response?.headers.get("x-dynamo-context") ?? null;
  // Without an answer, or with any other status, the write may have reached some replicas.
  return { outcome: response?.status === 200 ? "ok" : "indeterminate", tookMs, context: given };
}

/** Sends a plain get, as an application would, and reports whether the key was found. */
export async function liveGet(
  url: string,
  key: string,
): Promise<LiveResult & { isFound: boolean }> {
  const { response, tookMs } = await timed({ method: "GET", url: urlOf(url, key) });
  const context = response?.headers.get("x-dynamo-context") ?? null;
  const isFound = isRead(response) && response.status !== 404;
  return { outcome: isRead(response) ? "ok" : "failed", tookMs, context, isFound };
}

/** Sends a get that asks for JSON, which also lists what each replica answered. */
export async function liveRead(url: string, key: string): Promise<LiveRead> {
  const headers = { accept: "application/json" };
  const { response, tookMs } = await timed({ method: "GET", url: urlOf(url, key), headers });
  if (!isRead(response)) {
    return { outcome: "failed", tookMs, context: null, siblings: [], replicas: [] };
  }
  const body = await response.json() as Partial<LiveRead>;
  const { context = null, siblings = [], replicas = [] } = body;
  return { outcome: "ok", tookMs, context, siblings, replicas };
}

/**
 * Reads the siblings of a key, and replaces them with the value that `change` computes from them.
 */
export async function liveUpdate(
  url: string,
  key: string,
  change: (values: readonly string[]) => string,
): Promise<LiveResult> {
  const read = await liveRead(url, key);
  if (read.outcome !== "ok") return read;
  const put = await livePut(
    url,
    key,
    change(read.siblings.map(({ value }) => value)),
    read.context,
  );
  return { ...put, tookMs: read.tookMs + put.tookMs };
}

function urlOf(url: string, key: string): string {
  return `${url}/kv/${encodeURIComponent(key)}`;
}

/** Returns true if a get succeeded. Siblings (300) and an absent key (404) are successes too. */
function isRead(response: Response | null): response is Response {
  return response !== null && [200, 300, 404].includes(response.status);
}

/** Sends a request and measures how long it takes. `response` is null if no answer came. */
async function timed(
  request: Omit<NodeRequest, "timeoutMs">,
): Promise<{ response: Response | null; tookMs: number }> {
  const startedMs = performance.now();
  const answer = await attemptHttp(fetch, { ...request, timeoutMs: TIMEOUT_MS });
  const response = "response" in answer ? answer.response : null;
  return { response, tookMs: performance.now() - startedMs };
}
