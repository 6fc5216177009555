/** What a run needs of the real world. `nodes/client/simulation.ts` has that of Node.js and Deno. */
export interface Platform {
  /** Resolves when the program has done all that it can do without waiting: after all microtasks. */
  nextTurn(): Promise<void>;
  /** Lets about this much real time pass, or less if `isOver`. */
  pause(ms: number, isOver: () => boolean): Promise<void>;
  /** Real time, from any start. */
  nowMs(): number;
  /** Saves a scenario, and returns the path of the file. */
  save(text: string, seed: number): string | undefined;
  /** The program of this seed gets a turn, in which it may hang. Null: the simulator has the turn. */
  watch(seed: number | null): void;
}

const LOOK_MS = 10;

// Taken at the start, because test runners replace the timers with fake ones later.
const { setTimeout, setImmediate, MessageChannel, performance } = globalThis as
  & typeof globalThis
  & {
    setImmediate?: (act: () => void) => unknown;
  };

export const BROWSER: Platform = {
  nextTurn: () =>
    new Promise((resolve) => {
      if (setImmediate !== undefined) return void setImmediate(resolve);
      // A browser delays nested timeouts by 4 ms.
      const { port1, port2 } = new MessageChannel();
      port1.onmessage = () => resolve(port1.close());
      port2.postMessage(null);
    }),
  async pause(ms, isOver) {
    for (let waitedMs = 0; waitedMs < ms && !isOver(); waitedMs += LOOK_MS) {
      await new Promise((resolve) => setTimeout(resolve, LOOK_MS));
    }
  },
  nowMs: () => performance.now(),
  save: () => undefined,
  watch: () => {},
};
