/**
 * A run can end while unwrapped real work is still under way. That race shows only when the work
 * finishes, so `simulate` and `fuzz` wait a little before they report a failure, or pass a `strict`
 * test.
 */
import { routerOf } from "../../client/ambient.ts";
import type { Setting } from "../setting.ts";

/**
 * How long to wait for a late race, in real time. The usual wait is short, because a program may
 * call `simulate` many times. A failure of `fuzz` comes once per search, so it can wait longer.
 */
export const LATE_MS = { usual: 250, failedSearch: 1_000 };

export async function waitForRace(
  { platform }: Setting,
  ms: number,
  isKnown: () => boolean,
): Promise<void> {
  if (routerOf() === undefined) return;
  await platform.pause(ms, isKnown);
  // On a busy machine the pause may end before finished I/O was polled, so allow one more turn.
  await platform.nextTurn();
}
