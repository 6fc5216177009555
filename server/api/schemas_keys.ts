/** Parameters and errors of the API for keys. See `schemas.ts`. */
import { z } from "@hono/zod-openapi";
import { problemResponses } from "./operation.ts";
import { ClusterParams } from "./schemas.ts";

const KeyParams = ClusterParams.extend({
  key: z.string().openapi({
    description: "One path segment, percent-encoded, with slashes as %2F",
    example: "greeting",
  }),
});
const viaNode = z.string().optional().openapi({
  description:
    "The node to ask; any running node by default. Other parameters are passed to the node",
});

export const KEY_REQUEST = { params: KeyParams, query: z.object({ node: viaNode }) };

export const LIST_REQUEST = {
  params: ClusterParams,
  query: KEY_REQUEST.query.extend({
    prefix: z.string().optional().openapi({ description: "Only keys that begin with this text" }),
    limit: z.number().int().optional().openapi({ description: "The most keys in the page" }),
    after: z.string().optional().openapi({ description: "`after` of the previous page" }),
  }),
};

/**
 * The errors of a request for a key: the node's own, and the dashboard's if it cannot ask a node.
 */
export const KEY_REFUSALS = problemResponses({
  400: "A parameter is malformed or out of range, or the context is invalid",
  401: "The node requires a client token",
  404: "No such cluster, node or key",
  409: "The cluster is not running, or a write would create too many siblings",
  421: "The key's owners have changed in the meantime: try again",
  502: "The node cannot be reached",
  503: "Too few nodes answered, or the node is overloaded; see needed, got and definite",
  504: "The node did not answer in time",
});
