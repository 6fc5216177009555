/** Forwards the API's requests for keys to a node. */
import { VALUE_BYTES_MAX } from "../../lib/dynamo/types/config.ts";
import { ProblemError } from "../../nodes/http/problems.ts";
import { keyIn, TargetError, targetOf } from "../../lib/node_api/http/request_target.ts";
import { limitedBody } from "../api/input.ts";
import { clusterOf, type RouteContext } from "../define.ts";
import { askNode, type NodeRequest } from "./node_proxy.ts";

/** Throws a 400 {@link ProblemError} if the encoded text is not a valid key, as a node would. */
function requireKey(encoded: string): void {
  try {
    keyIn(encoded, "");
  } catch (error) {
    if (!(error instanceof TargetError)) throw error;
    throw new ProblemError("invalid", error.message, { definite: true });
  }
}

/** Forwards a request to `/kv/{key}` or `/ring/{key}` of the chosen node or any running node. */
export async function forwardKeyRequest(
  ctx: RouteContext,
  resource: "kv" | "ring",
): Promise<Response> {
  const { live } = clusterOf(ctx);
  return await askNode(live, await nodeRequest(ctx, resource));
}

/**
 * Forwards a request for a page of keys. For an attached cluster, it is sent without the cluster's
 * secret.
 */
export async function forwardListing(ctx: RouteContext): Promise<Response> {
  const { live } = clusterOf(ctx);
  const { headers } = ctx.req;
  return await askNode(live, { method: "GET", path: "/kv", headers, ...queryOf(ctx.url) });
}

function queryOf(url: URL): Pick<NodeRequest, "search" | "node"> {
  const search = new URLSearchParams(url.search);
  search.delete("node");
  return { search, node: url.searchParams.get("node") };
}

/**
 * Builds the request to the node. The key stays encoded as it was sent, because decoding could turn
 * two keys into one. It is taken from the request's raw URL, because `URL` would resolve the
 * segments `%2e` and `%2e%2e`.
 */
async function nodeRequest(
  { req, url }: RouteContext,
  resource: "kv" | "ring",
): Promise<NodeRequest> {
  const { path } = targetOf(req.url);
  const key = path.slice(path.lastIndexOf("/") + 1);
  requireKey(key);
  // Forward HEAD as GET, because the answer to HEAD must report the length of GET's body.
  const method = req.method === "HEAD" ? "GET" : req.method as NodeRequest["method"];
  return {
    method,
    path: `/${resource}/${key}`,
    headers: req.headers,
    ...queryOf(url),
    ...(method === "PUT" ? { body: await limitedBody(req, VALUE_BYTES_MAX) } : {}),
  };
}
