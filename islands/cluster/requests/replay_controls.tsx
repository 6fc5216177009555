/** Shows a request again on the ring, slowly enough to be followed, or at one instant. */
import { useEffect } from "preact/hooks";
import { SecondaryButton } from "../../../components/buttons.tsx";
import { everyFrame } from "../../../components/motion.ts";
import { formatMs } from "../../../lib/text/format.ts";
import type { ModelProps } from "../cluster_model.ts";
import { motionOf, playedOn, replayOf } from "./request_motion.ts";
import type { Waterfall } from "../../../components/plots/waterfall.ts";

export function ReplayControls(
  { model, waterfall }: ModelProps & { readonly waterfall: Waterfall },
) {
  const { replay } = model;
  const current = replay.value?.waterfall === waterfall ? replay.value : null;
  const isPlaying = current?.isPlaying === true;
  const { fromMs, toMs } = current?.motion ?? motionOf(waterfall);
  const atMs = current?.atMs ?? toMs;
  useEffect(() => () => void (replay.value = null), [waterfall]);
  useEffect(() => {
    if (!isPlaying) return;
    return everyFrame((ms) => {
      const shown = replay.peek();
      if (shown !== null) replay.value = playedOn(shown, Math.max(0, ms));
    });
  }, [isPlaying]);
  return (
    <div class="replay js-only">
      <SecondaryButton
        onClick={() =>
          replay.value = current === null
            ? replayOf(waterfall)
            : { ...current, isPlaying: !isPlaying }}
      >
        {isPlaying ? "Pause" : current === null ? "Replay" : "Go on"}
      </SecondaryButton>
      <input
        type="range"
        min="0"
        max="1"
        step="any"
        value={(atMs - fromMs) / (toMs - fromMs)}
        aria-label="Instant of the request that the ring shows"
        aria-valuetext={formatMs(Math.max(0, atMs))}
        onInput={(event) =>
          replay.value = {
            ...replayOf(waterfall, event.currentTarget.valueAsNumber),
            isPlaying: false,
          }}
      />
      <output>{formatMs(Math.max(0, atMs))}</output>
    </div>
  );
}
