/** Shows the current stop's text and the Continue button. */
import { QuietButton } from "../../components/buttons.tsx";
import type { LessonPlayer } from "./player.ts";

export function Narration({ player }: { readonly player: LessonPlayer }) {
  const { machine } = player;
  const stops = player.stops.value;
  const index = player.index.value;
  const isAtStop = player.isAtStop.value;
  const isPlaying = machine.playing.value;
  const isRefused = machine.refusal.value !== null;
  const playOrPause = isPlaying ? "Pause" : "Play";
  const toggle = (): void => {
    if (isAtStop) player.playTo(index);
    else machine.playing.value = !isPlaying;
  };
  return (
    <section class={`lesson-stop ${isAtStop ? "is-reached" : ""}`} aria-label="What happens">
      <p class="small">{stops.length > 0 && `Step ${index + 1} of ${stops.length}`}</p>
      <p class="lesson-sentence" aria-live="polite">
        {isAtStop ? stops[index]?.text : <span aria-hidden="true">Watch the messages…</span>}
      </p>
      <div class="buttons">
        <button
          type="button"
          class={`lesson-next ${isAtStop ? "" : "secondary"}`}
          title="Keys: → or Page Down"
          onClick={() => player.forward()}
        >
          {isAtStop || isRefused ? "Continue" : "Skip ahead"}
        </button>
        <QuietButton
          class="lesson-motion"
          onClick={toggle}
        >
          {isAtStop ? "Replay" : playOrPause}
        </QuietButton>
        <QuietButton onClick={() => player.back()}>Back</QuietButton>
      </div>
    </section>
  );
}
