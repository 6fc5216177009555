/**
 * What a run needs from the real runtime. This file has the implementation for browsers, and
 * `nodes/client/simulation.ts` has the one for Node.js and Deno.
 */
export interface Platform {
  /** Resolves in the next turn of the event loop, when the program's microtasks have all run. */
  nextTurn(): Promise<void>;
  /** Waits about `ms` of real time, or until `isOver` returns true. */
  pause(ms: number, isOver: () => boolean): Promise<void>;
  /** Returns the real time in milliseconds, counted from an arbitrary start. */
  nowMs(): number;
  /** Saves a scenario's text to a file. Returns the path, or undefined if nothing was saved. */
  save(text: string, seed: number): string | undefined;
  /**
   * Tells the watchdog whose code is about to run: the user's program for `seed`, which may hang,
   * or the simulator if `seed` is null.
   */
  watch(seed: number | null): void;
}

const POLL_MS = 10;

// The real timers are captured on load, because test runners may install fake timers later.
const { setTimeout, setImmediate, MessageChannel, performance } = globalThis as
  & typeof globalThis
  & {
    setImmediate?: (callback: () => void) => unknown;
  };

export const BROWSER: Platform = {
  nextTurn: () =>
    new Promise((resolve) => {
      if (setImmediate !== undefined) {
        setImmediate(resolve);
        return;
      }
      // A message channel is faster than `setTimeout`, which browsers delay by 4 ms when nested.
      const { port1, port2 } = new MessageChannel();
      port1.onmessage = () => resolve(port1.close());
      port2.postMessage(null);
    }),
  async pause(ms, isOver) {
    for (let waitedMs = 0; waitedMs < ms && !isOver(); waitedMs += POLL_MS) {
      await new Promise((resolve) => setTimeout(resolve, POLL_MS));
    }
  },
  nowMs: () => performance.now(),
  save: () => undefined,
  watch: () => {},
};
