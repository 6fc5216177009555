/**
 * Is loaded into a node before its program. The node's clock stands still, except when a line on its
 * standard input names the milliseconds to pass. So gossip and deadlines take the same share of each
 * operation, however slowly valgrind runs it. The line `count` makes valgrind print its count so far.
 */

type Handle = ReturnType<typeof setTimeout>;
type Callback = (...args: unknown[]) => void;

interface Timer {
  atMs: number;
  readonly everyMs: number | null;
  readonly run: () => void;
}

const NEVER_MS = 2 ** 31 - 1;
/** A pause this short waits for more work, and none comes while the other nodes stand still. */
const PAUSE_MS_MAX = 1;
const real = { setTimeout, clearTimeout };
/** By the handle of a real timer that never rings, so that setting and clearing cost what they do. */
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

/** Valgrind prints a count only when a process ends, and a copy of this process inherits its count. */
function printCount(): void {
  if (libc.fork() === 0) libc._exit(0);
}

async function obey(): Promise<void> {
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
// Deno starts the program only when a preloaded module has nothing left to wait for.
addEventListener("load", obey);
