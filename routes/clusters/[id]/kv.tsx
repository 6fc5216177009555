import { clusterOf, define, type RouteContext } from "../../../server/define.ts";
import { postOnly } from "../../../server/fresh/methods.ts";
import { ClusterView, clusterView } from "../../../server/pages/cluster_view.tsx";
import { readForm } from "../../../server/pages/forms.ts";
import { writeForPage } from "../../../server/pages/key_forms.ts";

/**
 * Handles the form for keys. A get redirects, so that reloading the page repeats it. A write
 * responds with its result.
 */
export const handler = postOnly(async (ctx: RouteContext) => {
  const registered = clusterOf(ctx);
  const form = await readForm(ctx.req);
  const key = form.get("key") ?? "";
  if (form.get("op") === "get") {
    const query = new URLSearchParams({ key, op: "get" });
    for (const name of ["r", "node"]) if (form.get(name)) query.set(name, form.get(name) ?? "");
    return ctx.redirect(`/clusters/${registered.live.id}?${query}#keys`, 303);
  }
  const outcome = await writeForPage(registered, key, form);
  const status = outcome.kind === "problem" ? outcome.problem.status : 200;
  const keys = { key, outcome, w: form.get("w") ?? "" };
  return clusterView(ctx, registered, { keys, status });
});

export default define.page<typeof handler>(ClusterView);
