/**
 * Batches the reads of a database. Most of a read's cost is the round trip to the database's
 * thread: ten values in one call take as long as three single reads. So reads that arrive while
 * another is in progress wait for it to end, and are then sent as one group.
 */
/** The most keys that Deno KV allows in one `getMany`. */
export const GROUP_MAX = 10;

interface Read {
  readonly key: Deno.KvKey;
  readonly resolve: (value: unknown) => void;
  readonly reject: (error: unknown) => void;
}

export class GroupReader {
  #waiting: Read[] = [];
  #isReading = false;

  constructor(readonly kv: Deno.Kv) {}

  /** Returns the value of the key, or null if the key is absent. */
  read(key: Deno.KvKey): Promise<unknown> {
    const { promise, resolve, reject } = Promise.withResolvers<unknown>();
    this.#waiting.push({ key, resolve, reject });
    if (!this.#isReading) this.#readAll();
    return promise;
  }

  async #readAll(): Promise<void> {
    this.#isReading = true;
    // Wait for one microtask, so that the caller's other reads join the first group.
    await null;
    while (this.#waiting.length > 0) {
      const group = this.#waiting.splice(0, GROUP_MAX);
      try {
        const entries = await this.kv.getMany<unknown[]>(group.map(({ key }) => key));
        group.forEach(({ resolve }, i) => resolve(entries[i]?.value));
      } catch {
        // Read the keys one by one, so that a damaged page fails only the reads that need it.
        for (const { key, resolve, reject } of group) {
          await this.kv.get(key).then(({ value }) => resolve(value), reject);
        }
      }
    }
    this.#isReading = false;
  }
}
