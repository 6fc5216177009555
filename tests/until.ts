/** Waiting for a condition. */
import assert from "node:assert/strict";

const POLL_MS = 20;
/** The deadline only catches a hang. */
export const PATIENCE_MS = 120_000;

/** Waits until the condition holds; fails with `what` if it does not. */
export async function until(what: string, holds: () => unknown): Promise<void> {
  const deadline = performance.now() + PATIENCE_MS;
  for (let polls = 1; !await holds(); polls++) {
    assert.ok(performance.now() < deadline, `not within ${PATIENCE_MS} ms: ${what}`);
    await new Promise((resolve) => setTimeout(resolve, Math.min(polls, POLL_MS)));
  }
}
