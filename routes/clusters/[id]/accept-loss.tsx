import { acceptLoss } from "../../../server/actions/membership_actions.ts";
import { define } from "../../../server/define.ts";
import { withProblemPage } from "../../../server/pages/change_forms.ts";
import { ClusterView } from "../../../server/pages/cluster_view.tsx";

/** Accepts the loss of the ranges that the cluster's page has shown as lost or in doubt. */
export const handler = withProblemPage(async (ctx, registered, form) => {
  await acceptLoss(registered, form.get("planId") ?? "");
  return ctx.redirect(`/clusters/${registered.live.id}`, 303);
});

export default define.page<typeof handler>(ClusterView);
