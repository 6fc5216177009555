import { planChange } from "../../../server/actions/membership_acts.ts";
import { clusterOf, define, type RouteContext } from "../../../server/define.ts";
import { postOnly } from "../../../server/fresh/methods.ts";
import { parseChange, withProblemPage } from "../../../server/pages/change_forms.ts";
import { ClusterView, clusterView } from "../../../server/pages/cluster_view.tsx";
import { readForm } from "../../../server/pages/forms.ts";

/** Shows the plan of a membership change without making the change. */
export const handler = postOnly(async (ctx: RouteContext) => {
  const registered = clusterOf(ctx);
  const form = await readForm(ctx.req);
  return withProblemPage(ctx, registered, async () => {
    const { change, request } = parseChange(form);
    const plan = await planChange(ctx.state.clusters, registered, request);
    const planned = { change, plan };
    return await clusterView(ctx, registered, { change: { planned, problem: null } });
  });
});

export default define.page<typeof handler>(ClusterView);
