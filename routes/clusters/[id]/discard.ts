import { discardChange } from "../../../server/actions/membership_actions.ts";
import { clusterOf, define } from "../../../server/define.ts";
import { readForm } from "../../../server/pages/forms.ts";

export const handler = define.handlers({
  async POST(ctx) {
    const form = await readForm(ctx.req);
    const registered = clusterOf(ctx);
    await discardChange(registered, form.get("planId") ?? "");
    return ctx.redirect(`/clusters/${registered.live.id}#membership`, 303);
  },
});
