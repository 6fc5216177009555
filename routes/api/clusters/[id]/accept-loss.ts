import { jsonAnswer } from "../../../../nodes/http/json_answer.ts";
import { acceptLoss, planAcceptance } from "../../../../server/actions/membership_actions.ts";
import { parseQuery } from "../../../../server/api/input.ts";
import { type OperationsOf, problemResponses, response } from "../../../../server/api/operation.ts";
import { ClusterParams, doubtful, LostRanges } from "../../../../server/api/schemas.ts";
import { ChangeQuery } from "../../../../server/api/schemas_membership.ts";
import { clusterOf, define } from "../../../../server/define.ts";

export const handler = define.handlers({
  async POST(ctx) {
    const registered = clusterOf(ctx);
    const { plan, planId } = parseQuery(ChangeQuery, ctx.url);
    const isPlan = plan === "true" && planId === undefined;
    return jsonAnswer(await (isPlan ? planAcceptance(registered) : acceptLoss(registered, planId)));
  },
});

export const openapi: OperationsOf<typeof handler> = {
  POST: {
    summary: "Give up the missing data of ranges that are lost or in doubt",
    request: { params: ClusterParams, query: ChangeQuery },
    responses: {
      ...response(
        200,
        "The lost ranges that were given up, and those in doubt; with plan=true, that would be",
        LostRanges.extend({ doubtful }),
      ),
      ...problemResponses({
        400: "A parameter is invalid",
        404: "No such cluster",
        409:
          "No range is lost or in doubt, they are not those of the plan or are still being copied, or the cluster is attached",
        502: "An owner did not answer",
      }),
    },
  },
};
