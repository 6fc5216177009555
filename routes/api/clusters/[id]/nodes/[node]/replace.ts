import { type OperationsOf, response } from "../../../../../../server/api/operation.ts";
import { parseQuery } from "../../../../../../server/api/input.ts";
import { NodeParams } from "../../../../../../server/api/schemas.ts";
import {
  CHANGE_REFUSALS,
  ChangePlan,
  PLANNED,
  RemovalQuery,
} from "../../../../../../server/api/schemas_membership.ts";
import { answerChange } from "../../../../../../server/actions/membership_requests.ts";
import { define } from "../../../../../../server/define.ts";

export const handler = define.handlers({
  POST(ctx) {
    const query = parseQuery(RemovalQuery, ctx.url);
    const force = query.force === "true" ? { force: true } : {};
    return answerChange(
      ctx,
      { kind: "replace", node: ctx.params.node ?? "", ...force },
      201,
      query,
    );
  },
});

export const openapi: OperationsOf<typeof handler> = {
  POST: {
    summary: "Replace a dead node with a new one",
    request: { params: NodeParams, query: RemovalQuery },
    responses: {
      ...PLANNED,
      ...response(
        201,
        "The new node is a member; the response shows which ranges move",
        ChangePlan,
      ),
      ...CHANGE_REFUSALS,
    },
  },
};
