import { withoutUnit } from "../../../../lib/random/duration.ts";
import { fieldsOf } from "../../../../islands/cluster/faults/faults_model.ts";
import { parse } from "../../../../server/api/input.ts";
import { FaultBody } from "../../../../server/api/schemas_faults.ts";
import { clusterOf, define } from "../../../../server/define.ts";
import { formObject, readForm } from "../../../../server/pages/forms.ts";

export const handler = define.handlers({
  async POST(ctx) {
    const { live } = clusterOf(ctx);
    const sent = await readForm(ctx.req);
    if (sent.has("ms")) sent.set("ms", withoutUnit(sent.get("ms") ?? ""));
    const form = formObject(sent, ["ms", "probability"]);
    // Without scripts, the form sends the fields of every kind of fault, so keep only the chosen
    // kind's.
    const used: readonly string[] = ["kind", "node", ...fieldsOf(form["kind"])];
    const order = Object.fromEntries(Object.entries(form).filter(([name]) => used.includes(name)));
    await live.beginFault(parse(FaultBody, order));
    return ctx.redirect(`/clusters/${live.id}#faults`, 303);
  },
});
