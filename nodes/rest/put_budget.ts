/**
 * Limits the total bytes of the puts that a node serves at once.
 *
 * Puts share the CPU, the disk and the connections to peers, so if too many run together, they all
 * time out. A few at a time keep the node just as busy, and finish. The others queue for up to half
 * of their timeout.
 */

/**
 * The budget for each ms of a put's timeout. Even a small, overloaded machine replicates far more.
 */
const BYTES_PER_MS = 2 * 1_048_576 / 1_000;
const BUDGET_BYTES_MIN = 4 * 1_048_576;
/** The cap on a put's budget, and on the bytes queued. A put uses several times its size in RAM. */
const BYTES_MAX = 64 * 1_048_576;
/** Values up to this size may exceed the budget by half, so that large ones cannot starve them. */
const SMALL_BYTES_MAX = 65_536;
/** Smaller values are not counted. The replica's limit on the number of requests covers them. */
const COUNTED_BYTES_MIN = 4_096;

export class PutBudget {
  private servingBytes = 0;
  private waitingBytes = 0;
  /** The queued puts, oldest first. Each function starts its put, and returns true, if it fits. */
  private readonly queue = new Set<() => boolean>();

  /**
   * Reserves a put's bytes. Returns its remaining timeout, or why it is refused. The result is a
   * promise only if the bytes do not fit at once.
   */
  take(bytes: number, timeoutMs: number): number | Promise<number | string> {
    const inTime = Math.round(timeoutMs * BYTES_PER_MS);
    const budget = Math.min(BYTES_MAX, Math.max(BUDGET_BYTES_MIN, inTime));
    if (bytes < COUNTED_BYTES_MIN || this.tryTake(bytes, budget)) return timeoutMs;
    return this.wait(bytes, budget, timeoutMs);
  }

  private async wait(bytes: number, budget: number, timeoutMs: number): Promise<number | string> {
    if (this.waitingBytes + bytes <= BYTES_MAX) {
      const startedAt = performance.now();
      const { promise, resolve } = Promise.withResolvers<boolean>();
      const leave = (isTaken: boolean): boolean => {
        this.queue.delete(start);
        resolve(isTaken);
        return isTaken;
      };
      const start = () => this.tryTake(bytes, budget) && leave(true);
      const timer = setTimeout(leave, timeoutMs / 2, false);
      this.queue.add(start);
      this.waitingBytes += bytes;
      const isTaken = await promise;
      this.waitingBytes -= bytes;
      clearTimeout(timer);
      if (isTaken) return Math.max(1, Math.floor(timeoutMs - (performance.now() - startedAt)));
    }
    return `with a timeout of ${timeoutMs} ms the node stores at most ${budget} bytes of values ` +
      `at once: it is storing ${this.servingBytes}, and ${this.waitingBytes} are waiting`;
  }

  /** Frees the bytes that {@link take} reserved, and starts the queued puts that then fit. */
  release(bytes: number): void {
    if (bytes >= COUNTED_BYTES_MIN) this.servingBytes -= bytes;
    for (const start of this.queue) if (!start()) break;
  }

  private tryTake(bytes: number, budget: number): boolean {
    const fits = this.servingBytes + bytes <= (bytes <= SMALL_BYTES_MAX ? budget * 1.5 : budget);
    if (fits) this.servingBytes += bytes;
    return fits;
  }
}
