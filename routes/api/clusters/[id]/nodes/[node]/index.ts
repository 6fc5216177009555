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
  DELETE(ctx) {
    const query = parseQuery(RemovalQuery, ctx.url);
    const force = query.force === "true" ? { force: true } : {};
    return answerChange(ctx, { kind: "remove", node: ctx.params.node ?? "", ...force }, 202, query);
  },
});

export const openapi: OperationsOf<typeof handler> = {
  DELETE: {
    summary: "Make a running node leave the cluster, or remove a dead node",
    request: { params: NodeParams, query: RemovalQuery },
    responses: {
      ...PLANNED,
      ...response(
        202,
        "The change has begun. The process of a leaving node ends when its data has been transferred",
        ChangePlan,
      ),
      ...CHANGE_REFUSALS,
    },
  },
};
