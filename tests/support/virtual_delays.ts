/** Makes each `DelayLine` deliver its messages without taking real time. */
import { stoppedClock } from "./stopped_clock.ts";
import { DelayLine } from "../../nodes/faults/delay_line.ts";

/**
 * Stops the clock, and makes it jump to the time of the next message that a delay line holds. This
 * lasts until the result is disposed of.
 */
export function virtualDelays(): Disposable {
  const stack = new DisposableStack();
  const clock = stack.use(stoppedClock());
  const { prototype } = DelayLine;
  const real = { start: prototype.start, arm: prototype["arm"] };
  function arm(this: DelayLine): void {
    if (this.length === 0) return;
    setImmediate(() => {
      clock.nowMs = Math.max(clock.nowMs, (this["held"].peek()?.atUs ?? 0) / 1_000);
      this["deliverDue"]();
    });
  }
  Object.assign(prototype, { start: () => {}, arm });
  stack.defer(() => void Object.assign(prototype, real));
  return stack;
}
