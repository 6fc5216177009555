import {
  type OperationsOf,
  problemResponses,
  response,
} from "../../../../../server/api/operation.ts";
import { KEY_REFUSALS, KEY_REQUEST } from "../../../../../server/api/schemas_keys.ts";
import { forwardKeyRequest } from "../../../../../server/actions/key_requests.ts";
import { define } from "../../../../../server/define.ts";
import { VALUE_BYTES_MAX } from "../../../../../lib/dynamo/types/config.ts";

export const handler = define.handlers({
  GET: (ctx) => forwardKeyRequest(ctx, "kv"),
  PUT: (ctx) => forwardKeyRequest(ctx, "kv"),
  DELETE: (ctx) => forwardKeyRequest(ctx, "kv"),
});

const bytes = { schema: { type: "string", format: "binary" } as const };
/**
 * A value may have any media type. `application/octet-stream` is listed too, because
 * openapi-python-client skips a body that has only the wildcard.
 */
const content = { "application/octet-stream": bytes, "*/*": bytes };

export const openapi: OperationsOf<typeof handler> = {
  GET: {
    summary: "Get a key; with Accept: application/json also each node's answer and its time",
    request: KEY_REQUEST,
    responses: {
      200: { description: "The value as it was stored", content },
      ...response(300, "Several siblings, as JSON with their clocks and one context for all"),
      ...KEY_REFUSALS,
    },
  },
  PUT: {
    summary:
      "Put a value; it replaces the versions in X-Dynamo-Context, or with ?replace those it reads",
    request: { ...KEY_REQUEST, body: { content, required: true } },
    responses: {
      ...response(200, "The nodes that committed the value, and the context of the new version"),
      ...KEY_REFUSALS,
      ...problemResponses({ 413: `The value is longer than ${VALUE_BYTES_MAX} bytes` }),
    },
  },
  DELETE: {
    summary: "Delete a key by writing a tombstone",
    request: KEY_REQUEST,
    responses: {
      ...response(200, "The nodes that committed the tombstone, and its context"),
      ...KEY_REFUSALS,
    },
  },
};
