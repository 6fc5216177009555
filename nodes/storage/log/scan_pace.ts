/**
 * Lets a node serve requests between the pages of a scan. A page from memory is there at once, and the core
 * then asks for the next one.
 *
 * `setImmediate` is not enough: in a chain of them, Deno 2.9.6 reads its sockets only about every 60th time.
 * A timer lets it read them, but takes over a millisecond. So scans wait for one only after some work.
 */

/** How long scans may work between two timers, in ms: while single records are read too, and otherwise. */
const WORK_MS = { busy: 0.25, idle: 16 };
/** The store counts as busy for so long after a load, in ms. */
const BUSY_MS = 100;

export class ScanPace {
  #workedMs = 0;
  #loads = 0;
  #busyUntilMs = 0;

  /** `loads`: how many single records the store has been asked for since it was opened. */
  async run<Page>(loads: number, scan: () => Promise<Page>): Promise<Page> {
    if (loads !== this.#loads) this.#busyUntilMs = performance.now() + BUSY_MS;
    this.#loads = loads;
    if (this.#workedMs < WORK_MS[performance.now() < this.#busyUntilMs ? "busy" : "idle"]) {
      await new Promise((resolve) => setImmediate(resolve));
    } else {
      await new Promise((resolve) => setTimeout(resolve));
      this.#workedMs = 0;
    }
    const startedMs = performance.now();
    const page = await scan();
    this.#workedMs += performance.now() - startedMs;
    return page;
  }
}
