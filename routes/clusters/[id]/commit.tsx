import { commitChange } from "../../../server/actions/membership_actions.ts";
import { define } from "../../../server/define.ts";
import { withProblemPage } from "../../../server/pages/change_forms.ts";
import { ClusterView } from "../../../server/pages/cluster_view.tsx";

/** Commits the membership change that `plan.tsx` has shown. */
export const handler = withProblemPage(async (ctx, registered, form) => {
  await commitChange(registered, form.get("planId") ?? "");
  return ctx.redirect(`/clusters/${registered.live.id}#membership`, 303);
});

export default define.page<typeof handler>(ClusterView);
