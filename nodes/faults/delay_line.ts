/**
 * Delays messages or disk accesses by the time that an injected fault asks for.
 *
 * `setTimeout` is too coarse for this. It counts whole milliseconds, and on Deno 2.9 it fires
 * over 1 ms late, which is as long as a whole write on a fast disk. Instead, a worker sleeps on a
 * futex and wakes this thread when something is due. That is only 0.2 ms late, and needs no busy
 * waiting. The first delay starts the worker, so a node without injected latency has none.
 */
import TinyQueue from "tinyqueue";

/** While this many callbacks are held, `after` delays no further ones, which bounds memory. */
const HELD_MAX = 200_000;
/** A callback that is due within this time runs at once, as another wake-up would take longer. */
const NEAR_US = 60;
/** The measured round trip to the worker and back. Each sleep is shortened by this much. */
const WAKE_US = 150;
/**
 * A sleep longer than this ends `EARLY_US` early, and a short sleep follows. A CPU wakes slowly
 * from a long sleep: one of 10 ms takes 10.24 ms.
 */
const LONG_SLEEP_US = 4_000;
const EARLY_US = 600;
/** The worker's longest sleep. It fits in an Int32, and waking too early does no harm. */
const SLEEP_US_MAX = 1_000_000_000;
/** The sleep duration that tells the worker to exit. */
const END = -1;

interface Held {
  readonly atUs: number;
  readonly order: number;
  readonly callback: () => void;
}

export class DelayLine {
  private readonly held = new TinyQueue<Held>(
    [],
    (a, b) => a.atUs - b.atUs || a.order - b.order,
  );
  private lastOrder = 0;
  private lastInOrderUs = -Infinity;
  private worker: Worker | null = null;
  /** Memory shared with the worker: a counter that each new sleep raises, then that sleep in µs. */
  private readonly cells = new Int32Array(new SharedArrayBuffer(8));
  private armedForUs = Infinity;

  /** `nowUs` returns the current time in microseconds. Tests pass a clock of their own. */
  constructor(private readonly nowUs: () => number = elapsedUs) {}

  /** Starts the worker early. Otherwise the first delay is late by the worker's start-up time. */
  start(): void {
    this.worker ??= this.startWorker();
  }

  /** Runs the callback after the delay, or at once if the delay is 0 or too many are held. */
  after(delayMs: number, callback: () => void): void {
    if (!(delayMs > 0) || this.held.length >= HELD_MAX) {
      callback();
      return;
    }
    this.hold(this.nowUs() + delayMs * 1_000, callback);
  }

  /**
   * Like {@link after}, but callbacks run in the order of the calls even if delays become shorter.
   * There is no limit on how many are held, because running one early would break that order.
   */
  afterInOrder(delayMs: number, callback: () => void): void {
    if (!(delayMs > 0) && this.held.length === 0) {
      callback();
      return;
    }
    this.lastInOrderUs = Math.max(this.lastInOrderUs, this.nowUs() + delayMs * 1_000);
    this.hold(this.lastInOrderUs, callback);
  }

  private hold(atUs: number, callback: () => void): void {
    this.held.push({ atUs, order: ++this.lastOrder, callback });
    this.arm();
  }

  /** The number of messages or disk accesses that are being delayed. */
  get length(): number {
    return this.held.length;
  }

  /** Ends the worker and drops everything held, without running it. */
  close(): void {
    // `terminate` does not wake a thread that sleeps on a futex, so the worker is told to exit.
    if (this.worker !== null) this.setSleep(END);
    this.worker = null;
    this.held.data = [];
    this.held.length = 0;
  }

  private arm(): void {
    const next = this.held.peek();
    if (next === undefined || next.atUs >= this.armedForUs) return;
    this.armedForUs = next.atUs;
    this.start();
    const sleepUs = Math.max(0, Math.round(next.atUs - this.nowUs() - WAKE_US));
    const earlyUs = sleepUs > LONG_SLEEP_US ? EARLY_US : 0;
    this.setSleep(Math.min(sleepUs - earlyUs, SLEEP_US_MAX));
  }

  private setSleep(sleepUs: number): void {
    Atomics.store(this.cells, 1, sleepUs);
    Atomics.add(this.cells, 0, 1);
    Atomics.notify(this.cells, 0);
  }

  private deliverDue(): void {
    this.armedForUs = Infinity;
    for (;;) {
      const next = this.held.peek();
      if (next === undefined || next.atUs > this.nowUs() + NEAR_US) break;
      this.held.pop();
      next.callback();
    }
    this.arm();
  }

  private startWorker(): Worker {
    // The worker is loaded from a data URL, which needs no permission to read files.
    const source = `(${sleeper.toString()})()`;
    const url = `data:text/javascript,${encodeURIComponent(source)}`;
    const worker = new Worker(url, { type: "module", name: "delay line" });
    worker.onmessage = () => this.deliverDue();
    worker.postMessage(this.cells);
    return worker;
  }
}

function elapsedUs(): number {
  return performance.now() * 1_000;
}

/** The worker's code. It is copied as text, so it cannot use anything else from this file. */
function sleeper(): void {
  const scope = globalThis as unknown as {
    onmessage: (message: { data: Int32Array }) => void;
    postMessage(change: number): void;
    close(): void;
  };
  scope.onmessage = ({ data: cells }) => {
    let change = 0;
    // Wait for a sleep to be set, and sleep that long. Start over if it changes meanwhile.
    for (;;) {
      Atomics.wait(cells, 0, change);
      do {
        change = Atomics.load(cells, 0);
        if ((cells[1] as number) < 0) return scope.close();
      } while (Atomics.wait(cells, 0, change, (cells[1] as number) / 1_000) !== "timed-out");
      scope.postMessage(change);
    }
  };
}
