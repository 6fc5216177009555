/**
 * The page of a real cluster, on one screen: tabs with controls, the ring, a drawer with details of
 * the selection, and below them plots and events. It has one model and one event stream. The server
 * renders the same tree first, so the page is useful before scripts load, and without them.
 */
import { useComputed } from "@preact/signals";
import type { ComponentChildren } from "preact";
import { useEffect, useMemo } from "preact/hooks";
import { FailureText } from "../components/failure_text.tsx";
import { Tabs } from "../components/tabs.tsx";
import { whileVisible } from "../components/while_visible.ts";
import { ServerControls } from "./cluster/server_controls.tsx";
import { AutoscalePanel } from "./cluster/autoscale_panel.tsx";
import { ChangePanel } from "./cluster/change_panel.tsx";
import { ClusterHead } from "./cluster/cluster_head.tsx";
import { ClusterViews } from "./cluster/cluster_views.tsx";
import { Drawer } from "./cluster/drawer.tsx";
import { FaultsTab } from "./cluster/faults/faults_tab.tsx";
import { FeedPanel } from "./cluster/requests/feed_panel.tsx";
import { GossipTab } from "./cluster/nodes/gossip_tab.tsx";
import { KeyList } from "./cluster/keys/key_list.tsx";
import { KeysPanel } from "./cluster/keys/keys_panel.tsx";
import { LivePlots } from "./cluster/live_plots.tsx";
import { LoadPanel } from "./cluster/load/load_panel.tsx";
import { OtherLoads } from "./cluster/load/other_loads.tsx";
import { PresetLoadNote } from "./cluster/load/preset_load_note.tsx";
import { NodeTable } from "./cluster/nodes/node_table.tsx";
import { Trouble } from "./cluster/trouble.tsx";
import type { ClusterDetail, LoadRunView } from "../contract/api.ts";
import type { ChangeStart } from "./cluster/change_model.ts";
import { ClusterApi } from "./cluster/cluster_api.ts";
import { ClusterModel, type ModelProps, type TabId, TABS } from "./cluster/cluster_model.ts";
import { KeysModel, type KeysStart } from "./cluster/keys/keys_model.ts";
import { followCluster } from "./cluster/live_stream.ts";
import { LoadModel } from "./cluster/load/load_model.ts";
import { presetLoadOf } from "../contract/forms/presets.ts";

export interface ClusterPageProps {
  readonly cluster: ClusterDetail;
  readonly runs: readonly LoadRunView[];
  readonly keys: KeysStart;
  readonly change: ChangeStart;
}

/** How often the feed shows new events: often enough to feel live, and seldom enough to be read. */
const FLUSH_MS = 200;

export default function ClusterPage(props: ClusterPageProps) {
  const api = useMemo(() => new ClusterApi(props.cluster.id), []);
  const model = useMemo(() => {
    const load = new LoadModel(api, props.runs, presetLoadOf(props.cluster)?.fields);
    const keys = new KeysModel(api, props.keys, props.cluster.config);
    return new ClusterModel(props.cluster, api, load, keys, props.change);
  }, []);
  useEffect(() => {
    // The URL's fragment selects a tab, as in `/clusters/NAME#load`.
    const tab = TABS.find((id) => `#${id}` === location.hash);
    if (tab !== undefined && hasTab(props.cluster, tab)) model.tab.value = tab;
    if (document.hidden) model.disconnected("connecting");
    const end = whileVisible(() => followCluster(model, api));
    const flushing = setInterval(() => model.feed.flush(), FLUSH_MS);
    return () => {
      clearInterval(flushing);
      end();
    };
  }, []);
  const cluster = model.cluster.value;
  const isStale = !model.canAct.value;
  const isSheetOpen = model.selection.value !== null && model.selection.value.kind !== "node";
  return (
    <div class={`cockpit ${isStale ? "cockpit-stale" : ""} ${isSheetOpen ? "cockpit-sheet" : ""}`}>
      <ClusterHead model={model} />
      <Trouble model={model} />
      {cluster.state === "starting" && (
        <p class="notice" role="status">
          <span aria-busy="true">Starting the nodes</span>{" "}
          <span class="no-js-only">Reload this page in a second.</span>
        </p>
      )}
      {cluster.failure !== null && (
        <div class="problem" role="alert">
          <strong>The cluster did not start</strong>
          <FailureText text={cluster.failure} />
        </div>
      )}
      {cluster.state === "running" && <Views model={model} />}
    </div>
  );
}

function Views({ model }: ModelProps) {
  const isLoadOver = useComputed(() => model.isLoadWide.value && model.load.current.value === null);
  const loadClass = model.isLoadWide.value ? "cockpit-loading" : "";
  return (
    <>
      <div class={`cockpit-views is-${model.view.value} ${loadClass}`}>
        <div class="cockpit-tabs">
          <ClusterTabs model={model} />
        </div>
        <div class="cockpit-ring">
          <ClusterViews model={model} />
        </div>
        <Drawer model={model} />
      </div>
      <div class={`cockpit-live ${isLoadOver.value ? "cockpit-aside" : ""}`}>
        <LivePlots model={model} />
        <FeedPanel model={model} />
      </div>
    </>
  );
}

/**
 * True if the cluster's page has this tab. An attached cluster has no tabs for load and faults: a
 * load would overwrite its keys, and a fault would hurt its users.
 */
function hasTab({ isAttached }: ClusterDetail, tab: TabId): boolean {
  return !isAttached || (tab !== "load" && tab !== "faults");
}

function ClusterTabs({ model }: ModelProps) {
  const tabs: { id: TabId; title: string; content: ComponentChildren }[] = [
    {
      id: "keys",
      title: "Keys",
      content: (
        <ServerControls model={model}>
          <KeysPanel model={model} />
          <KeyList model={model} />
        </ServerControls>
      ),
    },
    {
      id: "load",
      title: "Load",
      content: (
        <ServerControls model={model}>
          <PresetLoadNote cluster={model.cluster.value} />
          <LoadPanel model={model} />
          <OtherLoads model={model} />
        </ServerControls>
      ),
    },
    { id: "gossip", title: "Gossip", content: <GossipTab model={model} /> },
    {
      id: "membership",
      title: "Membership",
      content: (
        <>
          <ServerControls model={model}>
            <ChangePanel model={model} />
            <AutoscalePanel model={model} />
          </ServerControls>
          <NodeTable model={model} />
        </>
      ),
    },
    {
      id: "faults",
      title: "Faults",
      content: (
        <ServerControls model={model}>
          <FaultsTab model={model} />
        </ServerControls>
      ),
    },
  ];
  return (
    <Tabs
      label="Acts and details"
      tabs={tabs.filter(({ id }) => hasTab(model.cluster.value, id))}
      selected={model.tab.value}
      onSelect={(id) => model.tab.value = id as TabId}
    />
  );
}
