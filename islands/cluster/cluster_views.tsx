/**
 * The middle of a cluster's page: the views of quorums, hashing and clocks, for the key in the
 * form.
 */
import type { ComponentChildren } from "preact";
import { useEffect, useMemo, useRef } from "preact/hooks";
import type { RequestTiming } from "../../components/plots/request_timing.ts";
import { type KeyOnRing, placeOf } from "../../components/ring/ring_geometry.ts";
import { describeHolders, describeOwners } from "../../components/ring/ring_words.ts";
import { VIEW_TITLES } from "../../components/stage/views.ts";
import { Tabs } from "../../components/tabs.tsx";
import type { ClusterModel, ClusterView, ModelProps } from "./cluster_model.ts";
import { ClocksView } from "./keys/clocks_view.tsx";
import { drawnVersions } from "./keys/drawn_versions.ts";
import { LiveStage } from "./live_stage.tsx";
import { PartitionsView } from "./partitions_view.tsx";
import { ReplayBar } from "./requests/replay_bar.tsx";

export function ClusterViews({ model }: ModelProps) {
  const ring = model.ring.value;
  const view = model.view.value;
  if (ring === null) return null;
  const timing = timingOf(model);
  const key = timing?.key ?? model.keys.key.value;
  const place = key === "" ? null : placeOf(ring, key);
  const views: Record<ClusterView, ComponentChildren> = {
    quorums: <QuorumsView model={model} place={place} timing={timing} />,
    hashing: <PartitionsView model={model} ring={ring} place={place} />,
    clocks: <ClocksView key={key} model={model} name={key} />,
  };
  // Without scripts every tab's panel is visible, so only the one tab that has content is rendered.
  const ids = model.connection.value === "static" ? [view] : Object.keys(views) as ClusterView[];
  const tabs = ids.map((id) => ({ id, title: VIEW_TITLES[id], content: id === view && views[id] }));
  return (
    <div class="views">
      <Tabs
        label="Protocols"
        tabs={tabs}
        selected={view}
        onSelect={(id) => model.view.value = id as ClusterView}
      />
    </div>
  );
}

/**
 * Returns the request to draw: the one selected in the feed, or else the page's last request for
 * the typed key.
 */
function timingOf({ selection: { value: selection }, keys }: ClusterModel): RequestTiming | null {
  if (selection?.kind === "request") return selection.timing;
  const own = keys.busy.value === null ? keys.timing.value : null;
  return own?.key === keys.key.value ? own : null;
}

interface QuorumsViewProps extends ModelProps {
  readonly place: KeyOnRing | null;
  readonly timing: RequestTiming | null;
}

function QuorumsView({ model, place, timing }: QuorumsViewProps) {
  const { keys, replay: { value: replay } } = model;
  const known = keys.history.of(place?.key ?? "");
  const versions = useMemo(() => drawnVersions(model.cluster.value.config.mode, known), [known]);
  const isOwn = timing === keys.timing.value;
  const written = versions.find(({ write }) => isOwn && write === keys.written.value);
  // If copies may have moved since the page's own request, that request is drawn only during its
  // replay.
  const isShown = timing !== null && (replay !== null || !isOwn || !keys.isOutdated.value);
  const request = isShown ? { timing, atMs: replay?.atMs ?? Infinity, versions, written } : null;
  const frame = useRef<HTMLDivElement>(null);
  // The picture is scrolled into view, because in a narrow window the drawer with the request may
  // cover it.
  useEffect(() => {
    if (timing !== null && !isOwn) frame.current?.scrollIntoView({ block: "start" });
  }, [timing]);
  const method = request?.timing.method;
  const whose = isOwn ? "your last" : "this";
  const verb = method === "get" ? "found" : "stored";
  const found = method === undefined
    ? "A get shows its copies."
    : `The chips are what ${whose} ${method} ${verb}.`;
  const owners = place === null ? "" : `${describeOwners(place, model.ringNodes.value)} ${found}`;
  const caption = `${owners} ${describeHolders(model.hints.value) ?? ""}`.trim();
  return (
    <>
      <div class="ring-stage" ref={frame}>
        <LiveStage model={model} place={place} request={request} />
      </div>
      <p class="stage-sentence">{caption || "Type a key to see its owners."}</p>
      {timing !== null && <ReplayBar model={model} timing={timing} version={written?.chip.mark} />}
    </>
  );
}
