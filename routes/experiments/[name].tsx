import ExperimentPage, { type ExperimentPageProps } from "../../islands/experiment.tsx";
import { define, type RouteContext } from "../../server/define.ts";
import { page } from "../../server/fresh/fresh.ts";
import {
  bodyOfForm,
  type ExperimentContent,
  experimentContent,
} from "../../server/pages/experiment_pages.ts";
import { pageRunScripts } from "../../server/pages/page_runs.ts";
import { readForm } from "../../server/pages/forms.ts";
import { ProblemError } from "../../nodes/http/problems.ts";

export const handler = define.handlers({
  /** The query can fill the form, as in `?engine=live&set.nodes=5`. */
  async GET(ctx) {
    const laboratory = await ctx.state.laboratory();
    const { name = "" } = ctx.params;
    return view(ctx, await experimentContent(laboratory, name, ctx.url.searchParams));
  },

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
      return view(ctx, await experimentContent(laboratory, name, form, error.problem));
    }
  },
});

export default define.page<typeof handler>(({ data }) => <ExperimentPage {...data} />);

async function view({ state }: RouteContext, content: ExperimentContent) {
  const props: ExperimentPageProps = { ...content, scripts: await pageRunScripts(state) };
  state.document = { title: props.experiment.title, island: { name: "experiment", props } };
  return page(props, { status: props.start.problem?.status ?? 200 });
}
