/** The page with the simulated cluster (the stage), for both routes that respond with it. */
import SimulatePage, { type SimulatePageProps } from "../../islands/simulate.tsx";
import { opensStory } from "../../islands/stage/beats.ts";
import { realClusterOf } from "../../islands/stage/ways_on.tsx";
import type { RouteContext } from "../define.ts";
import type { PageResponse } from "../fresh/fresh.ts";
import { islandPage } from "./island_page.ts";

export async function stageView(
  { state, url }: RouteContext,
  isDrawerOpen: boolean,
): Promise<PageResponse<SimulatePageProps>> {
  const { scriptOf } = await state.assets;
  const real = state.clusters.list().map(({ live }) => live.summary())
    .find((each) => each.state !== "ending");
  const cluster = real === undefined ? null : realClusterOf(real);
  const isStory = !isDrawerOpen && opensStory(url);
  const props = { script: scriptOf("timeline_worker"), isDrawerOpen, isStory, cluster };
  return islandPage(state, "simulate", "Explore", props);
}

export function StageView({ data }: { readonly data: SimulatePageProps }) {
  return <SimulatePage {...data} />;
}
