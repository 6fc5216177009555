/** Forwards the API's requests for keys to a node. */
import { VALUE_BYTES_MAX } from "../../lib/dynamo/types/config.ts";
import { ProblemError } from "../../nodes/http/problems.ts";
import { keyIn, TargetError, targetOf } from "../../lib/node_api/http/request_target.ts";
import { limitedBody } from "../api/input.ts";
import { clusterOf, type RouteContext } from "../define.ts";
import { askNode, type NodeRequest } from "./node_proxy.ts";

/** Refuses what is no key, as the node would. */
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

/** Forwards a request for a page of keys. An attached cluster gets it without the secret. */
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
 * The key stays encoded as it was sent: decoding could turn two keys into one. `URL` would resolve the
 * segments `%2e` and `%2e%2e`, so the key comes from the request's own text.
 */
async function nodeRequest(
  { req, url }: RouteContext,
  resource: "kv" | "ring",
): Promise<NodeRequest> {
  const { path } = targetOf(req.url);
  const key = path.slice(path.lastIndexOf("/") + 1);
  requireKey(key);
  // The answer to GET has the length that HEAD answers with.
  const method = req.method === "HEAD" ? "GET" : req.method as NodeRequest["method"];
  return {
    method,
    path: `/${resource}/${key}`,
    headers: req.headers,
    ...queryOf(url),
    ...(method === "PUT" ? { body: await limitedBody(req, VALUE_BYTES_MAX) } : {}),
  };
}
