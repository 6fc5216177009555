/**
 * Navigation through a lesson by other means than its buttons: a presenter's keys, and the page's
 * URL.
 */
import { useEffect } from "preact/hooks";
import type { LessonPlayer } from "./player.ts";

const MOVES: Readonly<Record<string, "forward" | "back">> = {
  ArrowRight: "forward",
  PageDown: "forward",
  ArrowLeft: "back",
  PageUp: "back",
};

/**
 * Lets the arrow and page keys move through the lesson. The time machine, which appears after the
 * last stop, uses the arrow keys too. A presenter who got there by key keeps them for the lesson,
 * until a click or Tab.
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
      // Form fields keep their keys. A presenter's remote must still work after a click in a
      // picture, so a checkbox keeps none, and a picture's knob keeps only the arrow keys.
      const knobs = key.startsWith("Page") ? ", .picture-knob *" : "";
      const fields = `select, textarea, input:not([type=checkbox]${knobs})`;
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

/**
 * Keeps the lesson's step in the URL's query. The fragment is not free, because it may hold a
 * teacher's lesson.
 */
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
