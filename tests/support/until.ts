/** Helpers that wait for a condition. */
import assert from "node:assert/strict";

/**
 * The pause between two polls, as a share of the time waited so far. It grows because each poll
 * costs the nodes CPU time.
 */
const PAUSE_SHARE = 0.1;
const PAUSE_MS_MAX = 250;
/**
 * How long a test waits for a condition. It is generous, because it is only meant to catch a hang.
 */
export const PATIENCE_MS = 120_000;

/** Waits until the condition holds; fails with `what` if it does not. */
export async function until(what: string, holds: () => unknown): Promise<void> {
  const begunAtMs = performance.now();
  while (!await holds()) {
    const waitedMs = performance.now() - begunAtMs;
    assert.ok(waitedMs < PATIENCE_MS, `not within ${PATIENCE_MS} ms: ${what}`);
    const pauseMs = Math.min(1 + waitedMs * PAUSE_SHARE, PAUSE_MS_MAX);
    await new Promise((resolve) => setTimeout(resolve, pauseMs));
  }
}

/**
 * Blocks this thread, as if the process were stopped, for at least `ms` and until the condition
 * holds.
 */
export function pause(ms: number, holds: () => boolean = () => true): void {
  const begunAtMs = performance.now();
  while (performance.now() < begunAtMs + ms || !holds()) {
    assert.ok(
      performance.now() < begunAtMs + PATIENCE_MS,
      `not within ${PATIENCE_MS} ms: ${holds}`,
    );
  }
}
