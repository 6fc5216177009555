/** The ways through a lesson besides its buttons: a presenter's keys, and the page's address. */
import { useEffect } from "preact/hooks";
import type { LessonPlayer } from "./player.ts";

const MOVES: Readonly<Record<string, "forward" | "back">> = {
  ArrowRight: "forward",
  PageDown: "forward",
  ArrowLeft: "back",
  PageUp: "back",
};

/**
 * The time machine, which appears after the last stop, has a use for the arrows too. They stay with
 * the lesson for a presenter who got there by key, until a click or the Tab key ends that.
 */
export function usePresenterKeys(player: LessonPlayer | null): void {
  useEffect(() => {
    if (player === null) return;
    let isPresenting = false;
    const onKey = (event: KeyboardEvent): void => {
      const { key, target, shiftKey, ctrlKey, metaKey, altKey } = event;
      if (key === "Tab") isPresenting = false;
      const move = MOVES[key];
      if (move === undefined || shiftKey || ctrlKey || metaKey || altKey) return;
      // A presenter's remote must go on after a click on a picture's checkbox or knob.
      const fields = `select, textarea, input:not([type=checkbox]${
        key.startsWith("Page") ? ", .picture-knob *" : ""
      })`;
      if (target instanceof Element && target.matches(fields)) return;
      const hasMachine = document.querySelector(".time-machine") !== null;
      if (key.startsWith("Arrow") && hasMachine && !isPresenting) return;
      if (!player[move]()) return;
      isPresenting = true;
      event.preventDefault();
      event.stopPropagation();
    };
    const listening = new AbortController();
    const options = { capture: true, signal: listening.signal };
    addEventListener("keydown", onKey, options);
    addEventListener("pointerdown", () => isPresenting = false, options);
    return () => listening.abort();
  }, []);
}

/** The step is in the query, because the fragment may hold a teacher's lesson. */
export function useStepInAddress(player: LessonPlayer | null): void {
  useEffect(() => {
    player?.show(new URLSearchParams(location.search).get("step"));
    return player?.step.subscribe((step) => {
      const address = new URL(location.href);
      if (step === null) address.searchParams.delete("step");
      else address.searchParams.set("step", step);
      history.replaceState(null, "", address);
    });
  }, []);
}
