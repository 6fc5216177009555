import { define } from "../../../server/define.ts";

export const handler = define.handlers({
  async POST(ctx) {
    await ctx.state.clusters.end(ctx.params.id ?? "");
    return ctx.redirect("/clusters", 303);
  },
});
