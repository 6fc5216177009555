/**
 * The "Consistent hashing" view of a real cluster: the partitions around the stage, and those that
 * a planned change would move. The user can zoom in on a part of the ring.
 */
import { useEffect, useMemo, useState } from "preact/hooks";
import { QuietButton } from "../../components/buttons.tsx";
import { ownerClass } from "../../components/owner.tsx";
import { PlotFrame } from "../../components/plots/plot_frame.tsx";
import { ZoomedRanges } from "../../components/ring/zoomed_ranges.tsx";
import { bandPath, type KeyOnRing, sharesOf, turnOf } from "../../components/ring/ring_geometry.ts";
import { describeTracks } from "../../components/ring/ring_words.ts";
import {
  moved,
  positionAt,
  rangesInView,
  type RingZoom,
  spanOf,
  WHOLE_RING,
  zoomed,
} from "../../components/ring/track_geometry.ts";
import { CENTRE, type Layout } from "../../components/stage/layout.ts";
import { BAND, Partitions } from "../../components/stage/partitions.tsx";
import type { Ring } from "../../lib/dynamo/ring/ring.ts";
import { movesLeft } from "./change_model.ts";
import type { ModelProps } from "./cluster_model.ts";
import { LiveStage } from "./live_stage.tsx";

interface PartitionsViewProps extends ModelProps {
  readonly ring: Ring;
  readonly place: KeyOnRing | null;
}

export function PartitionsView({ model, ring, place }: PartitionsViewProps) {
  const [zoom, setZoom] = useState(WHOLE_RING);
  const moves = useMemo(() => {
    const plan = model.change.planned.value?.plan ?? model.change.committed.value;
    return plan === null ? [] : movesLeft(plan, ring);
  }, [ring, model.change.planned.value, model.change.committed.value]);
  // A node's menu needs the whole ring, so opening a menu resets the zoom.
  useEffect(() => {
    if (model.menu.value !== null) setZoom(WHOLE_RING);
  }, [model.menu.value]);
  const selection = model.selection.value;
  const shares = sharesOf(ring);
  const nodes = model.ringNodes.value;
  const range = selection?.kind === "range" ? selection.range : place?.partition ?? Infinity;
  const tracks = {
    ring,
    selected: model.selected.value,
    marks: new Map(nodes.map(({ id, mark }) => [id, mark])),
    marked: range < ring.rangeCount ? spanOf(ring, range) : null,
    onSelectTurn: (turn: number) =>
      model.selection.value = { kind: "range", range: ring.rangeAt(positionAt(turn)) },
  };
  const isNear = zoom.factor > 1;
  const labels = rangesInView(ring, zoom).length > 0 ? ", with the owners of each partition" : "";
  const zoomedCaption = `${zoom.factor} times nearer${labels}.`;
  const copied = model.change.planned.value === null ? "are still to be copied" : "would be copied";
  const wholeCaption = moves.length > 0
    ? `Dashed arcs outside: partitions that ${copied}, in the colour of their new owner.`
    : describeTracks(ring.n);
  const band = (layout: Layout) => (
    <Partitions {...tracks} layout={layout} name={place?.key ?? null}>
      {moves.map(({ start, share, to }) => {
        const span = { fromTurn: turnOf(start), toTurn: turnOf(start) + share };
        const mark = tracks.marks.get(to ?? "") ?? Math.max(-1, ...tracks.marks.values()) + 1;
        const d = bandPath(span, BAND[1] + 2, BAND[1] + 12, CENTRE);
        return <path key={`${to} ${start}`} class={`ghost ${ownerClass(mark)}`} d={d} />;
      })}
    </Partitions>
  );
  return (
    <PlotFrame
      title="The ring"
      level={2}
      fileName={`${model.cluster.value.id}-ring`}
      caption={isNear ? zoomedCaption : wholeCaption}
      columns={["node", "partitions", "share of the ring, %"]}
      rows={nodes.map(({ id }) => {
        const entry = shares.get(id);
        return [id, entry?.ranges ?? 0, Number(((entry?.share ?? 0) * 100).toFixed(2))];
      })}
    >
      <div class="ring-stage">
        {isNear
          ? <ZoomedRanges {...tracks} zoom={zoom} />
          : <LiveStage model={model} place={place} request={null} band={band} />}
      </div>
      <ZoomButtons
        zoom={zoom}
        place={tracks.marked?.fromTurn ?? 0}
        onChange={setZoom}
      />
    </PlotFrame>
  );
}

function ZoomButtons(
  { zoom, place, onChange }: {
    readonly zoom: RingZoom;
    /** The position on the ring that the first zoom step centres on, in turns. */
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
