/**
 * The stage in its frame. It shows the key that is typed in the form with its latest request, the
 * selected node, and what a planned change would move. One can look at a part of the ring from near.
 */
import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import { QuietButton } from "../../components/buttons.tsx";
import { PlotFrame } from "../../components/plots/plot_frame.tsx";
import { NearRanges } from "../../components/ring/near_ranges.tsx";
import { nodesOnRing, placeOf, sharesOf } from "../../components/ring/ring_geometry.ts";
import { describeHolders, describeOwners } from "../../components/ring/ring_words.ts";
import {
  moved,
  positionAt,
  rangesInView,
  type RingZoom,
  spanOf,
  WHOLE_RING,
  zoomed,
} from "../../components/ring/track_geometry.ts";
import { movesLeft } from "./change_model.ts";
import type { ClusterModel, ModelProps } from "./cluster_model.ts";
import type { ShownRequest } from "./live_scene.ts";
import { LiveStage } from "./live_stage.tsx";

export function RingFigure({ model }: ModelProps) {
  const ring = model.ring.value;
  const [zoom, setZoom] = useState(WHOLE_RING);
  const moves = useMemo(() => {
    const plan = model.change.planned.value?.plan ?? model.change.committed.value;
    return ring === null || plan === null ? [] : movesLeft(plan, ring);
  }, [ring, model.change.planned.value, model.change.committed.value]);
  const isReplaying = model.replay.value !== null;
  const frame = useRef<HTMLDivElement>(null);
  useEffect(() => {
    // In a narrow window the ring may be under the sheet from which the replay is started.
    if (isReplaying) frame.current?.scrollIntoView({ block: "start" });
  }, [isReplaying]);
  // A menu opens on the whole ring.
  useEffect(() => void (model.menu.value !== null && setZoom(WHOLE_RING)), [model.menu.value]);
  if (ring === null) return null;
  const selection = model.selection.value;
  const request = requestOf(model);
  const key = request?.waterfall.key ?? model.keys.key.value;
  const place = key === "" ? null : placeOf(ring, key);
  const shares = sharesOf(ring);
  const nodes = nodesOnRing(ring, model.cluster.value.nodes);
  const range = selection?.kind === "range" ? selection.range : place?.partition ?? Infinity;
  const tracks = {
    ring,
    selected: model.selected.value,
    marks: new Map(nodes.map(({ id, mark }) => [id, mark])),
    marked: range < ring.rangeCount ? spanOf(ring, range) : null,
    onSelectTurn: (turn: number) =>
      model.selection.value = { kind: "range", range: ring.rangeAt(positionAt(turn)) },
  };
  const isNear = zoom.factor > 1 && !isReplaying;
  const near = `${zoom.factor} times nearer${
    rangesInView(ring, zoom).length > 0 ? ", with the owners of each partition" : ""
  }.`;
  const found = request === null
    ? " A get shows its copies."
    : ` The chips are what ${isReplaying ? "this" : "your last"} ${request.waterfall.method} ${
      request.waterfall.method === "get" ? "found" : "stored"
    }.`;
  return (
    <PlotFrame
      title="The ring"
      level={2}
      fileName={`${model.cluster.value.id}-ring`}
      caption={isNear ? near : captionOf(
        place === null ? null : describeOwners(place, nodes) + found,
        describeHolders(model.hints.value),
        moves.length > 0,
        model.change.planned.value === null,
        ring.n,
      )}
      columns={["node", "partitions", "share of the ring, %"]}
      rows={nodes.map(({ id }) => {
        const entry = shares.get(id);
        return [id, entry?.ranges ?? 0, Number(((entry?.share ?? 0) * 100).toFixed(2))];
      })}
    >
      <div class="ring-stage" ref={frame}>
        {isNear ? <NearRanges {...tracks} zoom={zoom} /> : (
          <LiveStage
            tracks={tracks}
            model={model}
            nodes={nodes}
            place={place}
            request={request}
            moves={moves}
          />
        )}
      </div>
      <ZoomButtons
        zoom={zoom}
        place={tracks.marked?.fromTurn ?? 0}
        onChange={setZoom}
      />
    </PlotFrame>
  );
}

/** The request that is replayed, or else the page's own last one while that is current and in the form. */
function requestOf({ replay: { value: replay }, keys }: ClusterModel): ShownRequest | null {
  const own = keys.isOutdated.value || keys.busy.value !== null ? null : keys.waterfall.value;
  const waterfall = replay?.waterfall ?? (own?.key === keys.key.value ? own : null);
  if (waterfall === null) return null;
  const versions = keys.history.of(waterfall.key);
  const isWritten = waterfall === own && keys.outcome.value?.kind === "written";
  const written = isWritten ? versions.at(-1) : undefined;
  return { waterfall, atMs: replay?.atMs ?? Infinity, versions, written };
}

function captionOf(
  owners: string | null,
  holders: string | null,
  hasGhosts: boolean,
  isCommitted: boolean,
  n: number,
): string {
  if (hasGhosts) {
    return `Dashed arcs outside: partitions that ${
      isCommitted ? "are still to be copied" : "would be copied"
    }, in the colour of their new owner.`;
  }
  if (owners !== null || holders !== null) return [owners, holders].join(" ").trim();
  return `Outside: the hashes, clockwise from 0 to 2¹²⁸. ${
    n === 1 ? "The track shows" : "Each track shows one copy and"
  } who owns it.`;
}

function ZoomButtons(
  { zoom, place, onChange }: {
    readonly zoom: RingZoom;
    /** Where the first step goes, in turns. */
    readonly place: number;
    readonly onChange: (zoom: RingZoom) => void;
  },
) {
  const isWhole = zoom.factor === 1;
  const buttons: [string, string, RingZoom][] = [
    ["+", "Nearer", zoomed(zoom, true, place)],
    ["−", "Farther", zoomed(zoom, false, place)],
    ["↺", "Back along the ring", moved(zoom, false)],
    ["↻", "On along the ring", moved(zoom, true)],
  ];
  return (
    <div class="row ring-zoom">
      {buttons.map(([sign, name, next], i) => (
        <QuietButton
          key={name}
          aria-label={name}
          title={name}
          disabled={i > 0 && isWhole}
          onClick={() => onChange(next)}
        >
          {sign}
        </QuietButton>
      ))}
    </div>
  );
}
