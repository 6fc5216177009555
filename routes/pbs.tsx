import PbsPage, { type PbsPageProps } from "../islands/pbs.tsx";
import { latencyFromSamples } from "../islands/pbs/measured_samples.ts";
import {
  answerOf,
  FIRST_TRIALS,
  pbsAddress,
  type PbsState,
  pbsState,
  questionOf,
  SEED,
  stateAt,
} from "../islands/pbs/pbs_model.ts";
import type { PbsView } from "../islands/pbs/pbs_session.ts";
import { SeededRandom } from "../lib/random/seeded.ts";
import { runWars } from "../lib/wars/wars.ts";
import { onDemand } from "../nodes/http/on_demand.ts";
import { define, type RouteContext } from "../server/define.ts";
import type { PageResponse } from "../server/fresh/fresh.ts";
import { readForm } from "../server/pages/forms.ts";
import { islandPage } from "../server/pages/island_page.ts";

/** Loads the plots on first use, because their library would slow down the dashboard's start. */
const plotsModule = onDemand("127.0.0.1", () => import("../islands/pbs/pbs_plots.ts"));

async function firstView({ values, chosen }: PbsState): Promise<PbsView | null> {
  const asked = questionOf(values);
  if ("errors" in asked) return null;
  const { target } = asked.question;
  const tally = runWars(asked.question, FIRST_TRIALS, SeededRandom.from(SEED));
  const answer = answerOf(tally, target, chosen);
  const { pbsPlots } = await plotsModule();
  return { values, answer, plots: pbsPlots(answer, target, null) };
}

async function view(
  { state: server, url }: RouteContext,
  samplesError: string | null,
): Promise<PageResponse<PbsPageProps>> {
  const state = stateAt(url);
  const { scriptOf } = await server.assets;
  const trials = scriptOf("wars_worker");
  const services = scriptOf("pbs_worker");
  const props: PbsPageProps = {
    state,
    samplesError,
    samplesSummary: url.searchParams.get("samples"),
    view: await firstView(state),
    scripts: trials === null || services === null ? null : { trials, services },
  };
  const status = samplesError === null && props.view !== null ? 200 : 400;
  return islandPage(server, "pbs", "Staleness", props, status);
}

export const handler = define.handlers({
  GET: (ctx) => view(ctx, null),
  /**
   * Takes the latency samples that a browser without scripts submits, and redirects to their
   * result.
   */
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
