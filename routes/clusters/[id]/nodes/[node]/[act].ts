import { actOnNode } from "../../../../../server/actions/node_actions.ts";
import { clusterOf, define } from "../../../../../server/define.ts";

export const handler = define.handlers({
  async POST(ctx) {
    const { live } = clusterOf(ctx);
    await actOnNode(live, ctx.params.node ?? "", ctx.params.act ?? "");
    return ctx.redirect(`/clusters/${live.id}#membership`, 303);
  },
});
