import {
  type OperationsOf,
  problemResponses,
  response,
} from "../../../../../server/api/operation.ts";
import { KEY_REFUSALS, LIST_REQUEST } from "../../../../../server/api/schemas_keys.ts";
import { forwardListing } from "../../../../../server/actions/key_requests.ts";
import { define } from "../../../../../server/define.ts";

export const handler = define.handlers({ GET: forwardListing });

export const openapi: OperationsOf<typeof handler> = {
  GET: {
    summary: "List a page of keys; go on until `after` is null",
    request: LIST_REQUEST,
    responses: {
      ...response(200, "The node's page: `keys`, `after` and perhaps `inDoubt`"),
      ...KEY_REFUSALS,
      ...problemResponses({
        403: "The node lacks --list-keys, or Host or Origin is not this server",
      }),
    },
  },
};
