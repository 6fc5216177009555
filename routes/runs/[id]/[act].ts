import { define, runsOf } from "../../../server/define.ts";
import { HttpError } from "../../../server/fresh/fresh.ts";

export const handler = define.handlers({
  /**
   * Handles the forms of a run's page: Delete, and also Stop and Resume if the page has no scripts.
   */
  async POST(ctx) {
    const runs = await runsOf(ctx);
    const { id = "", act } = ctx.params;
    if (act === "delete") {
      await runs.remove(id);
      return ctx.redirect("/runs", 303);
    }
    if (act !== "stop" && act !== "resume") throw new HttpError(404);
    await runs[act](id);
    return ctx.redirect(`/runs/${id}`, 303);
  },
});
