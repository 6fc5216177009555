import ExperimentPage from "../../islands/experiment.tsx";
import { define } from "../../server/define.ts";
import { bodyOfForm, experimentView } from "../../server/pages/experiment_pages.ts";
import { readForm } from "../../server/pages/forms.ts";
import { ProblemError } from "../../nodes/http/problems.ts";

export const handler = define.handlers({
  /** Shows the experiment's form. The query can fill it in, as in `?engine=live&set.nodes=5`. */
  GET: (ctx) => experimentView(ctx, ctx.url.searchParams),

  /** Starts a run. If the form is invalid, shows it again with the entered values. */
  async POST(ctx) {
    const laboratory = await ctx.state.laboratory();
    const form = await readForm(ctx.req);
    const { name = "" } = ctx.params;
    try {
      const run = await laboratory.run(bodyOfForm(laboratory.experiment(name), form));
      return ctx.redirect(`/runs/${run.id}`, 303);
    } catch (error) {
      if (!(error instanceof ProblemError)) throw error;
      return experimentView(ctx, form, error.problem);
    }
  },
});

export default define.page<typeof handler>(({ data }) => <ExperimentPage {...data} />);
