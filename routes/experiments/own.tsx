import OwnExperimentPage from "../../islands/own_experiment.tsx";
import { define } from "../../server/define.ts";
import { bodyOfText, ownExperimentView } from "../../server/pages/experiment_pages.ts";
import { readForm } from "../../server/pages/forms.ts";
import { ProblemError } from "../../nodes/http/problems.ts";

export const handler = define.handlers({
  /** With `?run=ID` the page shows the description of that run. */
  async GET(ctx) {
    const laboratory = await ctx.state.laboratory();
    const run = ctx.url.searchParams.get("run");
    return ownExperimentView(ctx, laboratory.descriptionOf(run), null);
  },

  async POST(ctx) {
    const laboratory = await ctx.state.laboratory();
    const text = (await readForm(ctx.req)).get("text") ?? "";
    try {
      const run = await laboratory.run(bodyOfText(text));
      return ctx.redirect(`/runs/${run.id}`, 303);
    } catch (error) {
      if (!(error instanceof ProblemError)) throw error;
      return ownExperimentView(ctx, text, error.problem);
    }
  },
});

export default define.page<typeof handler>(({ data }) => <OwnExperimentPage {...data} />);
