import { define, runsOf } from "../../../server/define.ts";
import { HttpError } from "../../../server/fresh/fresh.ts";

export const handler = define.handlers({
  /** Stops, resumes or deletes a run, for the forms of a page without scripts. */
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
