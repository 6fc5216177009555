/** The seeded order and durations of a soak's acts. */
import type { SeededRandom } from "../../lib/random/seeded.ts";

/** Waits for 0.5 to 1.5 times `ms`, at most until `signal` is aborted. */
export function waitAbout(ms: number, random: SeededRandom, signal: AbortSignal): Promise<void> {
  // Drawn in any case, so that the later draws do not depend on when the signal came.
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
