/** A `performance.now` that moves only when its test moves it. */

interface StoppedClock extends Disposable {
  nowMs: number;
}

/**
 * Replaces this isolate's `performance.now` with a stopped clock, until it is disposed of. Timers
 * stay real.
 */
export function stoppedClock(): StoppedClock {
  const { now } = performance;
  const clock = { nowMs: 0, [Symbol.dispose]: () => void (performance.now = now) };
  performance.now = () => clock.nowMs;
  return clock;
}
