import { actOnCluster } from "../../../server/actions/cluster_actions.ts";
import { clusterOf, define } from "../../../server/define.ts";

export const handler = define.handlers({
  async POST(ctx) {
    const { live } = clusterOf(ctx);
    await actOnCluster(live, ctx.params.act ?? "");
    return ctx.redirect(`/clusters/${live.id}`, 303);
  },
});
