/** Real work that a whole run has overtaken shows only when it ends, so a verdict waits a little for it. */
import { routerOf } from "../../client/ambient.ts";
import type { Setting } from "../setting.ts";

/** In real time. A program may call `simulate` many times, while a failure of `fuzz` ends a whole search. */
export const LATE_MS = { usual: 250, failedSearch: 1_000 };

export async function waitForRace(
  { platform }: Setting,
  ms: number,
  isKnown: () => boolean,
): Promise<void> {
  if (routerOf() === undefined) return;
  await platform.pause(ms, isKnown);
  // On a busy machine, the time may have passed without a look at what has ended.
  await platform.nextTurn();
}
