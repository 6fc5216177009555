/**
 * Prints the seed of a run that hangs. An endless loop of promises blocks the event loop, so no
 * timer or signal handler could report it. A worker thread can, if it writes to stderr directly
 * instead of through the blocked thread's `console`.
 */
import { Worker } from "node:worker_threads";

const LIMIT_S = 10;
/** The indexes of the cells that both threads share. `turn` is 0 while the simulator is running. */
const CELLS = { turn: 0, isWatching: 1 };

const MESSAGE = `has been in one turn for ${LIMIT_S} s, so virtual time stands still and ` +
  "timeLimitMs cannot end it. Look for a loop that awaits neither a timer nor a request, such as a " +
  "retry without a pause, or for a hash or a call on a file that takes so long. The test goes on";

/** The worker's source. It stops when idle for a while, as Jest loads this module once per file. */
const WORKER = `
const { cells, seed } = require("node:worker_threads").workerData;
let [last, seconds] = [0, 0];
const looking = setInterval(() => {
  const turn = Atomics.load(cells, ${CELLS.turn});
  [last, seconds] = [turn, turn === last ? seconds + 1 : 0];
  if (seconds !== ${LIMIT_S}) return;
  if (turn !== 0) {
    require("node:fs").writeSync(2, "dynamo-simulator: Seed " + seed[0] + " ${MESSAGE}\\n");
  } else {
    Atomics.store(cells, ${CELLS.isWatching}, 0);
    clearInterval(looking);
  }
}, 1000);`;

let shared: { readonly cells: Int32Array; readonly seed: Float64Array } | undefined;
let turns = 0;

export function watch(seed: number | null): void {
  shared ??= {
    cells: new Int32Array(new SharedArrayBuffer(8)),
    seed: new Float64Array(new SharedArrayBuffer(8)),
  };
  if (seed === null) {
    Atomics.store(shared.cells, CELLS.turn, 0);
    return;
  }
  shared.seed[0] = seed;
  Atomics.store(shared.cells, CELLS.turn, ++turns);
  if (Atomics.exchange(shared.cells, CELLS.isWatching, 1) === 1) return;
  try {
    // The worker does not inherit this thread's flags, which may load a test runner's hooks.
    const options = { eval: true, workerData: shared, execArgv: [], env: {} };
    new Worker(WORKER, options).on("error", () => {}).unref();
  } catch {
    // Node.js may lack the permission for workers. No verdict depends on the watchdog.
  }
}
