/** A real cluster on the stage. Its layers are the partitions, a planned change, and injected faults. */
import { useSignal } from "@preact/signals";
import { useEffect, useMemo } from "preact/hooks";
import { prefersStillness } from "../../components/motion.ts";
import { ownerClass } from "../../components/owner.tsx";
import {
  bandPath,
  type KeyOnRing,
  type RingNode,
  turnOf,
} from "../../components/ring/ring_geometry.ts";
import { CENTRE, type Layout } from "../../components/stage/layout.ts";
import { BAND, Partitions, type TracksProps } from "../../components/stage/partitions.tsx";
import { Stage } from "../../components/stage/stage.tsx";
import type { ChangePlan } from "../../contract/api.ts";
import type { ModelProps } from "./cluster_model.ts";
import { FaultLayer } from "./faults/fault_layer.tsx";
import { liveScene, type ShownRequest } from "./live_scene.ts";
import { liveActs } from "./nodes/live_acts.ts";
import { movingAt } from "./requests/request_motion.ts";

/** Smooth enough for dots this slow, at a third of the work of drawing every frame of the screen. */
const FRAME_MS = 50;

interface LiveStageProps extends ModelProps {
  readonly tracks: TracksProps;
  readonly nodes: readonly RingNode[];
  readonly place: KeyOnRing | null;
  readonly request: ShownRequest | null;
  readonly moves: ChangePlan["moves"];
}

export function LiveStage(props: LiveStageProps) {
  const { model, tracks, tracks: { marks }, nodes, place, request, moves } = props;
  const { faults } = model.cluster.value;
  const hints = model.hints.value;
  const scene = useMemo(() => liveScene({ nodes, place, hints, faults, request }), [
    props,
    faults,
    hints,
  ]);
  const replay = model.replay.value;
  const now = useMotion(model.requests.isMoving.value && replay === null);
  const moving = replay !== null
    ? movingAt(replay.motion, replay.atMs)
    : now === null
    ? []
    : model.requests.at(now);
  const flights = moving.map(({ from, to, ...message }, id) => (
    { ...message, id, from: from ?? 0, to: to ?? 0, chips: [], isFaint: false }
  ));
  const layer = (layout: Layout) => (
    <>
      <Partitions {...tracks} layout={layout} name={scene.key}>
        {moves.map(({ start, share, to }) => {
          const span = { fromTurn: turnOf(start), toTurn: turnOf(start) + share };
          const mark = marks.get(to ?? "") ?? Math.max(-1, ...marks.values()) + 1;
          const d = bandPath(span, BAND[1] + 2, BAND[1] + 12, CENTRE);
          return <path key={`${to} ${start}`} class={`ghost ${ownerClass(mark)}`} d={d} />;
        })}
      </Partitions>
      <FaultLayer faults={faults} layout={layout} />
    </>
  );
  return (
    <Stage
      scene={{ ...scene, flights }}
      acts={liveActs(model)}
      menu={model.menu}
      onSelect={(id) => model.select(id)}
      layer={layer}
      hasBand
    />
  );
}

/** The present while requests move, ms; otherwise, and with reduced motion, null. */
function useMotion(isMoving: boolean): number | null {
  const now = useSignal<number | null>(null);
  useEffect(() => {
    if (!isMoving || prefersStillness()) return undefined;
    const drawing = setInterval(() => now.value = performance.now(), FRAME_MS);
    return () => {
      clearInterval(drawing);
      now.value = null;
    };
  }, [isMoving]);
  return now.value;
}
