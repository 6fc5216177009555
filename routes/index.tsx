import { define } from "../server/define.ts";
import { StageView, stageView } from "../server/pages/stage_view.tsx";

export const handler = define.handlers({
  GET(ctx) {
    // A link with `?preset` is meant for the form that starts a cluster, which is at /clusters.
    if (ctx.url.searchParams.has("preset")) return ctx.redirect(`/clusters${ctx.url.search}`, 302);
    return stageView(ctx, false);
  },
});

export default define.page<typeof handler>(StageView);
