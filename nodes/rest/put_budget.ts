/**
 * Limits the bytes of the puts that a node serves at once. Puts share the processor, the disk and the
 * connections to peers, so with too many of them all run into their timeout. It is better to refuse some
 * at once and to finish the rest.
 */

/** What three nodes on one small machine replicate in a millisecond, with room to spare. */
const BYTES_PER_MS = 12 * 1_048_576 / 1_000;
const BUDGET_BYTES_MIN = 4 * 1_048_576;
/** A put takes several times its size in memory. */
const BUDGET_BYTES_MAX = 64 * 1_048_576;
/** Values up to this size may exceed the budget by half, so that large ones do not shut them out. */
const SMALL_BYTES_MAX = 65_536;
/** A smaller value costs no more than its request, and the replica limits the number of requests. */
const COUNTED_BYTES_MIN = 4_096;

export class PutBudget {
  private servingBytes = 0;

  /** Takes the bytes of a put and returns null, or returns why the put is refused. */
  take(bytes: number, timeoutMs: number): string | null {
    if (bytes < COUNTED_BYTES_MIN) return null;
    const inTime = Math.round(timeoutMs * BYTES_PER_MS);
    const budget = Math.min(BUDGET_BYTES_MAX, Math.max(BUDGET_BYTES_MIN, inTime));
    if (this.servingBytes + bytes > (bytes <= SMALL_BYTES_MAX ? budget * 1.5 : budget)) {
      return `with a timeout of ${timeoutMs} ms the node stores at most ${budget} bytes of values ` +
        `at once: it is storing ${this.servingBytes}`;
    }
    this.servingBytes += bytes;
    return null;
  }

  /** Gives back what {@link take} has taken. */
  release(bytes: number): void {
    if (bytes >= COUNTED_BYTES_MIN) this.servingBytes -= bytes;
  }
}
