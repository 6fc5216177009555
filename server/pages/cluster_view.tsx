/** The page of one cluster, for all routes that respond with it. */
import ClusterPage, { type ClusterPageProps } from "../../islands/cluster.tsx";
import { type ChangeStart, NO_CHANGE } from "../../islands/cluster/change_model.ts";
import type { KeysStart } from "../../islands/cluster/keys/keys_model.ts";
import type { Registered } from "../clusters/registry.ts";
import type { RouteContext } from "../define.ts";
import type { PageResponse } from "../fresh/fresh.ts";
import { islandPage } from "./island_page.ts";

const NO_KEY: KeysStart = { key: "", outcome: null };

interface ViewOptions {
  readonly keys?: KeysStart;
  readonly change?: ChangeStart;
  readonly status?: number;
}

export async function clusterView(
  { state }: RouteContext,
  { live, loads }: Registered,
  { keys = NO_KEY, change = NO_CHANGE, status = 200 }: ViewOptions = {},
): Promise<PageResponse<ClusterPageProps>> {
  await live.refresh();
  const props = { cluster: live.detail(), runs: loads.list(), keys, change };
  return islandPage(state, "cluster", live.id, props, status);
}

export function ClusterView({ data }: { readonly data: ClusterPageProps }) {
  return <ClusterPage {...data} />;
}
