/** The page of all clusters, for all routes that respond with it. */
import ClustersPage, { type ClustersPageProps } from "../../islands/clusters.tsx";
import type { Problem } from "../../contract/api.ts";
import type { FieldValues } from "../../contract/forms/fields.ts";
import type { RouteContext } from "../define.ts";
import type { PageResponse } from "../fresh/fresh.ts";
import { islandPage } from "./island_page.ts";

export function clustersView(
  { state }: RouteContext,
  values: FieldValues,
  problem: Problem | null,
): PageResponse<ClustersPageProps> {
  const clusters = state.clusters.list().map(({ live }) => live.summary());
  const props = { clusters, values, problem };
  return islandPage(state, "clusters", "Real clusters", props, problem?.status);
}

export function ClustersView({ data }: { readonly data: ClustersPageProps }) {
  return <ClustersPage {...data} />;
}
