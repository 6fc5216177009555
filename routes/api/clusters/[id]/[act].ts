import { type OperationsOf, problemResponses, response } from "../../../../server/api/operation.ts";
import { ClusterActParams, ClusterWithRing } from "../../../../server/api/schemas.ts";
import { actOnCluster } from "../../../../server/actions/cluster_actions.ts";
import { clusterOf, define } from "../../../../server/define.ts";
import { jsonAnswer } from "../../../../nodes/http/json_answer.ts";

export const handler = define.handlers({
  async POST(ctx) {
    const { live } = clusterOf(ctx);
    await actOnCluster(live, ctx.params.act ?? "");
    return jsonAnswer(live.detail());
  },
});

export const openapi: OperationsOf<typeof handler> = {
  POST: {
    summary: "Stop or restart all nodes of a cluster. Their data stays",
    request: { params: ClusterActParams },
    responses: {
      ...response(200, "The cluster after the act", ClusterWithRing),
      ...problemResponses({
        404: "No such cluster or act",
        409: "The cluster is not running",
        502: "Some nodes failed to stop or to start; the detail says why",
      }),
    },
  },
};
