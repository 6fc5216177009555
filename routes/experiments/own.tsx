import WorkbenchPage from "../../islands/workbench.tsx";
import { define } from "../../server/define.ts";
import { bodyOfText, workbenchView } from "../../server/pages/experiment_pages.ts";
import { readForm } from "../../server/pages/forms.ts";
import { ProblemError } from "../../nodes/http/problems.ts";

/**
 * The longest rejected text that is shown in the form again. Escaping a text takes up to 60 times
 * its size in memory. So a longer text gets the error page, and the browser's Back button leads to
 * the text.
 */
const SHOWN_CHARACTERS_MAX = 131_072;

export const handler = define.handlers({
  /** With `?run=ID` the page shows the question of that run. */
  async GET(ctx) {
    const laboratory = await ctx.state.laboratory();
    const run = ctx.url.searchParams.get("run");
    return workbenchView(ctx, laboratory.descriptionOf(run), null, run);
  },

  async POST(ctx) {
    const laboratory = await ctx.state.laboratory();
    const text = (await readForm(ctx.req)).get("text") ?? "";
    try {
      const run = await laboratory.run(bodyOfText(text));
      return ctx.redirect(`/runs/${run.id}`, 303);
    } catch (error) {
      if (!(error instanceof ProblemError) || text.length > SHOWN_CHARACTERS_MAX) throw error;
      return workbenchView(ctx, text, error.problem);
    }
  },
});

export default define.page<typeof handler>(({ data }) => <WorkbenchPage {...data} />);
