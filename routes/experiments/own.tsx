import OwnExperimentPage, { type OwnExperimentPageProps } from "../../islands/own_experiment.tsx";
import { define, type RouteContext } from "../../server/define.ts";
import { page } from "../../server/fresh/fresh.ts";
import {
  bodyOfText,
  type OwnExperimentContent,
  ownExperimentContent,
} from "../../server/pages/experiment_pages.ts";
import { pageRunScripts } from "../../server/pages/page_runs.ts";
import { readForm } from "../../server/pages/forms.ts";
import { ProblemError } from "../../nodes/http/problems.ts";

export const handler = define.handlers({
  /** With `?run=ID` the page shows the description of that run. */
  async GET(ctx) {
    const laboratory = await ctx.state.laboratory();
    const run = ctx.url.searchParams.get("run");
    return view(ctx, await ownExperimentContent(laboratory, laboratory.descriptionOf(run), null));
  },

  async POST(ctx) {
    const laboratory = await ctx.state.laboratory();
    const text = (await readForm(ctx.req)).get("text") ?? "";
    try {
      const run = await laboratory.run(bodyOfText(text));
      return ctx.redirect(`/runs/${run.id}`, 303);
    } catch (error) {
      if (!(error instanceof ProblemError)) throw error;
      return view(ctx, await ownExperimentContent(laboratory, text, error.problem));
    }
  },
});

export default define.page<typeof handler>(({ data }) => <OwnExperimentPage {...data} />);

async function view({ state }: RouteContext, content: OwnExperimentContent) {
  const props: OwnExperimentPageProps = { ...content, scripts: await pageRunScripts(state) };
  state.document = { title: "Your own experiment", island: { name: "own_experiment", props } };
  return page(props, { status: props.start.problem?.status ?? 200 });
}
