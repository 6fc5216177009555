/** Draws a real cluster on the stage, with its injected faults and its moving messages. */
import { useSignal } from "@preact/signals";
import type { ComponentChildren } from "preact";
import { useEffect, useMemo } from "preact/hooks";
import { prefersReducedMotion } from "../../components/motion.ts";
import type { KeyOnRing } from "../../components/ring/ring_geometry.ts";
import type { Layout } from "../../components/stage/layout.ts";
import { Stage } from "../../components/stage/stage.tsx";
import type { ModelProps } from "./cluster_model.ts";
import { FaultLayer } from "./faults/fault_layer.tsx";
import { liveScene, type ShownRequest } from "./live_scene.ts";
import { liveActs } from "./nodes/live_acts.ts";
import { movingAt } from "./requests/request_motion.ts";

/**
 * The time between animation frames. That is smooth enough for these slow dots, at a third of the
 * work of 60 Hz.
 */
const FRAME_MS = 50;

interface LiveStageProps extends ModelProps {
  readonly place: KeyOnRing | null;
  readonly request: ShownRequest | null;
  /** Draws the partitions around the nodes. */
  readonly band?: (layout: Layout) => ComponentChildren;
}

export function LiveStage(props: LiveStageProps) {
  const { model, place, request, band } = props;
  const { faults } = model.cluster.value;
  const nodes = model.ringNodes.value;
  const seats = model.seats.value;
  const hints = model.hints.value;
  const scene = useMemo(() => liveScene({ nodes, seats, place, hints, faults, request }), [
    props,
    nodes,
    faults,
    hints,
  ]);
  const replay = model.replay.value;
  const now = useMotion(model.requests.isMoving.value && replay === null);
  // A replay hides the live requests.
  const live = replay !== null || now === null ? [] : model.requests.at(now);
  const moving = replay === null ? live : movingAt(replay.motion, replay.atMs);
  const written = replay === null ? undefined : request?.written;
  const flights = moving.map(({ from, to, ...message }, id) => {
    const chips = written === undefined || message.isReply ? [] : [written.chip];
    return { ...message, id, from: from ?? 0, to: to ?? 0, chips, isFaint: false };
  });
  const layer = (layout: Layout) => (
    <>
      {band?.(layout)}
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
      hasBand={band !== undefined}
    />
  );
}

/**
 * Returns the current time in milliseconds, and re-renders on each frame, while requests are
 * moving. Returns null otherwise, and if the user prefers reduced motion.
 */
function useMotion(isMoving: boolean): number | null {
  const now = useSignal<number | null>(null);
  useEffect(() => {
    if (!isMoving || prefersReducedMotion()) return undefined;
    const drawing = setInterval(() => now.value = performance.now(), FRAME_MS);
    return () => {
      clearInterval(drawing);
      now.value = null;
    };
  }, [isMoving]);
  return now.value;
}
