/** The stage, for both routes that respond with it. */
import SimulatePage, { type SimulatePageProps } from "../../islands/simulate.tsx";
import type { RouteContext } from "../define.ts";
import { page, type PageResponse } from "../fresh/fresh.ts";

export async function stageView(
  { state }: RouteContext,
  isDrawerOpen: boolean,
): Promise<PageResponse<SimulatePageProps>> {
  const { scriptOf } = await state.assets;
  const real = state.clusters.list().map(({ live }) => live.summary())
    .find((each) => each.state !== "ending");
  // A put from here would overwrite a key of an attached cluster's users.
  const node = real?.isAttached ? undefined : real?.nodes.find((each) => each.state === "running");
  const cluster = real === undefined
    ? null
    : { id: real.id, url: node?.url ?? null, failure: real.failure };
  const props = { script: scriptOf("timeline_worker"), isDrawerOpen, cluster };
  state.document = { title: "Explore", island: { name: "simulate", props } };
  return page(props);
}

export function StageView({ data }: { readonly data: SimulatePageProps }) {
  return <SimulatePage {...data} />;
}
