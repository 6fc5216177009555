/**
 * A browser opens at most six connections to one server, for all of its tabs together. Six tabs
 * that each hold a stream would block every other request, so a page follows a stream only while it
 * is visible.
 */

/**
 * Calls `start` at once if the page is visible, and whenever it becomes visible. Calls the function
 * that `start` returned when the page is hidden. A page in the back/forward cache counts as hidden.
 * Returns a function that stops all this.
 */
export function whileVisible(start: () => () => void): () => void {
  let stop: (() => void) | null = null;
  const onChange = () => {
    stop?.();
    stop = document.hidden ? null : start();
  };
  document.addEventListener("visibilitychange", onChange);
  onChange();
  return () => {
    document.removeEventListener("visibilitychange", onChange);
    stop?.();
  };
}
