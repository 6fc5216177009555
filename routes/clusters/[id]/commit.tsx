import { commitChange } from "../../../server/actions/membership_acts.ts";
import { clusterOf, define, type RouteContext } from "../../../server/define.ts";
import { postOnly } from "../../../server/fresh/methods.ts";
import { withProblemPage } from "../../../server/pages/change_forms.ts";
import { ClusterView } from "../../../server/pages/cluster_view.tsx";
import { readForm } from "../../../server/pages/forms.ts";

/** Commits a plan from `plan.tsx`. */
export const handler = postOnly(async (ctx: RouteContext) => {
  const registered = clusterOf(ctx);
  const form = await readForm(ctx.req);
  return withProblemPage(ctx, registered, async () => {
    await commitChange(registered, form.get("planId") ?? "");
    return ctx.redirect(`/clusters/${registered.live.id}#membership`, 303);
  });
});

export default define.page<typeof handler>(ClusterView);
