/** The layout of the front page while it tells the story: one beat's words, and the ring. */
import { useSignal } from "@preact/signals";
import { useEffect, useMemo, useRef } from "preact/hooks";
import { QuietButton } from "../../components/buttons.tsx";
import { usePresenterKeys } from "../../components/presenter_keys.ts";
import { Stage } from "../../components/stage/stage.tsx";
import { beatScene, openingScene } from "./beat_scene.ts";
import { BEATS } from "./beats.ts";
import type { CartStage } from "./cart_stage.ts";
import { NeedsScripts } from "./view_parts.tsx";
import { FIRST_VIEW } from "./views.ts";
import { type RealCluster, StartFailure, WaysOn } from "./ways_on.tsx";

interface StoryProps {
  /** Null on the server, and if the page is served without scripts. */
  readonly stage: CartStage | null;
  readonly beat: number;
}

export function StoryView(
  { stage, beat, cluster }: StoryProps & { readonly cluster: RealCluster | null },
) {
  const next = useRef<HTMLButtonElement>(null);
  // The server's button is disabled, so that a click is not lost while the script loads.
  const isHydrated = useSignal(false);
  useEffect(() => void (isHydrated.value = stage !== null), []);
  // The browser's Back from the free stage has removed the element that had the focus.
  useEffect(() => {
    if (stage?.isAfterStory) next.current?.focus();
  }, [isHydrated.value]);
  usePresenterKeys(stage);
  const back = () => {
    stage?.back();
    // The first screen has no Back button that could keep the focus.
    if (beat === 1) next.current?.focus();
  };
  const refusal = stage?.machine.refusal.value ?? null;
  const isBehind = beat > 0 && (stage?.machine.progress.value !== null || refusal !== null);
  return (
    <div class="story">
      <header>
        <h1>Break Amazon’s shopping cart</h1>
        <p>
          This is a simulation of Dynamo, the database that kept Amazon’s carts working when servers
          failed.
        </p>
      </header>
      <div class="story-beat">
        <div class="story-words" role="status">
          <p class="story-sentence">{BEATS[beat]?.sentence}</p>
          <p>{BEATS[beat]?.note}</p>
        </div>
        {refusal !== null && (
          <p class="problem" role="alert">{refusal.replace(/\.?$/, ".")} Reload the page.</p>
        )}
        <button
          type="button"
          class="story-next js-only"
          ref={next}
          disabled={!isHydrated.value || refusal !== null}
          onClick={() => stage?.forward()}
        >
          {BEATS[beat + 1]?.button ?? "Take the controls"}
        </button>
        <p class="story-ways small js-only">
          {beat > 0 && <span>Step {beat} of {BEATS.length - 1}</span>}
          {beat > 0 && <QuietButton onClick={back}>Back</QuietButton>}
          {beat < BEATS.length - 1 && <a href={`?view=${FIRST_VIEW}`}>Skip the story</a>}
        </p>
        <NeedsScripts />
        <div class="no-js-only">
          <WaysOn cluster={cluster} />
        </div>
        <div class="js-only">{cluster !== null && <StartFailure {...cluster} />}</div>
      </div>
      <figure class={isBehind ? "is-behind" : ""}>
        <Picture stage={stage} beat={beat} />
      </figure>
    </div>
  );
}

/** It is its own component, so that the words are not rendered again while a beat plays. */
function Picture({ stage, beat }: StoryProps) {
  const opening = useMemo(openingScene, []);
  const { main, frames, at } = stage?.machine ?? {};
  const scene = beat > 0 && main?.value && frames?.main.value && at
    ? beatScene(beat, main.value, frames.main.value, at.value)
    : opening;
  return <Stage scene={scene} hasMenu={() => false} />;
}
