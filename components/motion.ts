/** What the pages that move share. */

/** Calls back for each frame of the screen, with the time since the last one, ms. */
export function everyFrame(tick: (ms: number) => void): () => void {
  let last = performance.now();
  let id = requestAnimationFrame(function next(now) {
    tick(now - last);
    last = now;
    id = requestAnimationFrame(next);
  });
  return () => cancelAnimationFrame(id);
}

export function prefersStillness(): boolean {
  return matchMedia("(prefers-reduced-motion: reduce)").matches;
}
