/** Helpers for the pages that are animated. */

/**
 * Calls `tick` on every animation frame, with the milliseconds since the last. Returns a function
 * that stops it.
 */
export function everyFrame(tick: (ms: number) => void): () => void {
  let last = performance.now();
  let id = requestAnimationFrame(function next(now) {
    tick(now - last);
    last = now;
    id = requestAnimationFrame(next);
  });
  return () => cancelAnimationFrame(id);
}

export function prefersReducedMotion(): boolean {
  return matchMedia("(prefers-reduced-motion: reduce)").matches;
}
