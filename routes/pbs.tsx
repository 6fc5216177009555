import PbsPage, { type PbsPageProps } from "../islands/pbs.tsx";
import { latencyFromSamples } from "../islands/pbs/measured_samples.ts";
import {
  answerOf,
  FIRST_TRIALS,
  pbsAddress,
  pbsState,
  questionOf,
  SEED,
} from "../islands/pbs/pbs_model.ts";
import { SeededRandom } from "../lib/random/seeded.ts";
import { runWars } from "../lib/wars/wars.ts";
import { define, type RouteContext } from "../server/define.ts";
import type { PageResponse } from "../server/fresh/fresh.ts";
import { readForm } from "../server/pages/forms.ts";
import { islandPage } from "../server/pages/island_page.ts";

async function view(
  { state: server, url }: RouteContext,
  samplesError: string | null,
): Promise<PageResponse<PbsPageProps>> {
  const state = pbsState(url.searchParams);
  const asked = questionOf(state.values);
  const { scriptOf } = await server.assets;
  const [trials, simulation] = [scriptOf("wars_worker"), scriptOf("timed_reads_worker")];
  const props: PbsPageProps = {
    state,
    samplesError,
    samplesSummary: url.searchParams.get("samples"),
    errors: "errors" in asked ? asked.errors : {},
    answer: "errors" in asked ? null : answerOf(
      runWars(asked.question, FIRST_TRIALS, SeededRandom.from(SEED)),
      asked.question.target,
      state.chosen,
    ),
    scripts: trials === null || simulation === null ? null : { trials, simulation },
  };
  const status = samplesError === null && "question" in asked ? 200 : 400;
  return islandPage(server, "pbs", "Staleness", props, status);
}

export const handler = define.handlers({
  GET: (ctx) => view(ctx, null),
  /** Samples from the form of a browser without scripts. */
  async POST(ctx) {
    const form = await readForm(ctx.req);
    const found = latencyFromSamples(form.get("samples") ?? "", Object.fromEntries(form));
    if ("error" in found) return view(ctx, found.error);
    const state = pbsState(new URLSearchParams({ latency: found.latency }));
    const summary = new URLSearchParams({ samples: found.summary });
    return ctx.redirect(`/pbs${pbsAddress(state)}&${summary}`, 303);
  },
});

export default define.page<typeof handler>(({ data }) => <PbsPage {...data} />);
