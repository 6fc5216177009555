/** Draws the order and the durations of a soak's faults from its seed. */
import type { SeededRandom } from "../../lib/random/seeded.ts";

/** Waits for a random time between 0.5 and 1.5 times `ms`, or until `signal` is aborted. */
export function waitAbout(ms: number, random: SeededRandom, signal: AbortSignal): Promise<void> {
  // The delay is drawn even if the signal is already aborted, so that later draws do not depend on
  // when the signal came.
  const delayMs = ms * (0.5 + random.float());
  if (signal.aborted) return Promise.resolve();
  const { promise, resolve } = Promise.withResolvers<void>();
  const timer = setTimeout(resolve, delayMs);
  const onAbort = (): void => resolve();
  signal.addEventListener("abort", onAbort);
  return promise.finally(() => {
    clearTimeout(timer);
    signal.removeEventListener("abort", onAbort);
  });
}

export function shuffled<T>(items: readonly T[], random: SeededRandom): T[] {
  return items.map((item) => ({ item, at: random.float() }))
    .toSorted((a, b) => a.at - b.at)
    .map(({ item }) => item);
}
