/**
 * Paces scans, so that a node serves requests between their pages. A page from memory is ready at
 * once, and the core then asks for the next page, so an unpaced scan would starve the sockets.
 *
 * `setImmediate` is not enough: in a chain of such calls, Deno 2.9 reads its sockets only about
 * every 60th time. A timer lets it read them, but takes over a millisecond. So scans wait for a
 * timer only after they have done some work.
 */

/**
 * How long scans may work before they wait for a timer, in milliseconds. The store is `busy` while
 * it also serves loads of single records.
 */
const WORK_MS = { busy: 0.25, idle: 16 };
/** The store is considered busy for this many milliseconds after a load of a single record. */
const BUSY_MS = 100;

export class ScanPace {
  #workedMs = 0;
  #loads = 0;
  #busyUntilMs = 0;

  /**
   * Yields to the event loop, and then runs `scan`. `loads` is the number of single records that
   * the store has been asked for since it was opened.
   */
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
