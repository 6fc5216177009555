/**
 * A manual clock, preloaded into a node whose instructions are counted. The clock stands still
 * until a line on standard input gives a number of milliseconds to advance it by. So gossip and
 * deadlines take the same share of each operation, however slowly valgrind runs the node. The line
 * `count` makes valgrind print the number of instructions so far.
 */

type Handle = ReturnType<typeof setTimeout>;
type Callback = (...args: unknown[]) => void;

interface Timer {
  atMs: number;
  readonly everyMs: number | null;
  readonly run: () => void;
}

const NEVER_MS = 2 ** 31 - 1;
/**
 * Timers up to this length fire without the clock advancing. The node uses them to wait for more
 * work, and none can arrive while the other nodes are stopped.
 */
const PAUSE_MS_MAX = 1;
const real = { setTimeout, clearTimeout };
/**
 * The pending timers. Each is keyed by the handle of a real timer that never fires, so that setting
 * and clearing a timer cost as many instructions as in production.
 */
const timers = new Map<Handle, Timer>();
let nowMs = 0;

function setter(repeats: boolean): (callback: Callback, ms?: number, ...args: unknown[]) => Handle {
  return (callback, ms = 0, ...args) => {
    const handle = real.setTimeout(callback, NEVER_MS);
    const run = () => callback(...args);
    timers.set(handle, {
      atMs: ms > PAUSE_MS_MAX ? nowMs + ms : nowMs,
      everyMs: repeats ? ms : null,
      run,
    });
    if (ms <= PAUSE_MS_MAX) setImmediate(() => pass(0));
    return handle;
  };
}

function clear(handle: Handle): void {
  timers.delete(handle);
  real.clearTimeout(handle);
}

function pass(ms: number): void {
  nowMs += ms;
  for (const [handle, timer] of [...timers]) {
    if (timer.atMs > nowMs || !timers.has(handle)) continue;
    if (timer.everyMs === null) clear(handle);
    else timer.atMs = nowMs + timer.everyMs;
    timer.run();
  }
}

const { symbols: libc } = Deno.dlopen("libc.so.6", {
  fork: { parameters: [], result: "i32" },
  _exit: { parameters: ["i32"], result: "void" },
});

/**
 * Makes valgrind print the instruction count so far. Valgrind prints it only when a process ends,
 * so this forks a child, which inherits the count and exits at once.
 */
function printCount(): void {
  if (libc.fork() === 0) libc._exit(0);
}

async function readCommands(): Promise<void> {
  for await (
    const text of Deno.stdin.readable.pipeThrough(
      new TextDecoderStream("utf-8", { ignoreBOM: true }),
    )
  ) {
    for (const line of text.trim().split("\n")) {
      if (line === "count") printCount();
      else pass(Number(line));
    }
  }
  Deno.exit();
}

Object.assign(globalThis, {
  setTimeout: setter(false),
  setInterval: setter(true),
  clearTimeout: clear,
  clearInterval: clear,
});
performance.now = () => nowMs;
Date.now = () => Math.floor(performance.timeOrigin + nowMs);
// Reading standard input begins only after `load`, because Deno does not start the program while a
// preloaded module still waits for something.
addEventListener("load", readCommands);
