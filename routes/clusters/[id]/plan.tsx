import { planChange } from "../../../server/actions/membership_actions.ts";
import { define } from "../../../server/define.ts";
import { parseChange, withProblemPage } from "../../../server/pages/change_forms.ts";
import { ClusterView, clusterView } from "../../../server/pages/cluster_view.tsx";

/** Shows the plan of a membership change without making the change. */
export const handler = withProblemPage(async (ctx, registered, form) => {
  const { change, request } = parseChange(form);
  const plan = await planChange(ctx.state.clusters, registered, request);
  const planned = { change, plan };
  return await clusterView(ctx, registered, { change: { planned, problem: null } });
});

export default define.page<typeof handler>(ClusterView);
