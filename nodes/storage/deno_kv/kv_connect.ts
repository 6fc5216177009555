/**
 * Adds deadlines to the calls of a database behind a KV Connect URL.
 *
 * Deno's client retries a request until the service answers, without a limit and without reporting
 * it. Here a call fails at its deadline, and the service is then considered *silent*. The client
 * keeps retrying that call, so further calls fail at once instead of piling up. Any answer ends the
 * silence.
 */
import { MARK_KEY } from "../log/commit_mark.ts";
import { StorageError } from "../storage.ts";

/** The default deadline of a call to the service, in milliseconds. */
const ANSWER_MS = 5_000;

export class KvConnection {
  /** The database, with a deadline on each call that a store makes. */
  readonly kv: Deno.Kv;
  readonly #inner: Deno.Kv;
  /** The `reject` function of each call that is still waiting for its answer. */
  readonly #waiting = new Set<(error: StorageError) => void>();
  readonly #watch: ReturnType<typeof setInterval>;
  #failure: string | null = null;
  #isSilent = false;
  #answeredAt = performance.now();
  #probedAt = 0;
  #openProbes = 0;

  /**
   * Waits for the database to open, and wraps it. Opening contacts the service too, so it has the
   * same deadline as every call: `answerMs`.
   */
  static async of(
    opening: Promise<Deno.Kv>,
    url: string,
    answerMs = ANSWER_MS,
  ): Promise<KvConnection> {
    const late = Promise.withResolvers<never>();
    const timer = setTimeout(() => {
      late.reject(silence(url, answerMs));
      opening.then((kv) => kv.close(), () => {});
    }, answerMs);
    try {
      return new KvConnection(await Promise.race([opening, late.promise]), url, answerMs);
    } finally {
      clearTimeout(timer);
    }
  }

  private constructor(kv: Deno.Kv, readonly url: string, readonly answerMs: number) {
    this.#inner = kv;
    const calls: Partial<Record<keyof Deno.Kv, unknown>> = {
      get: (key: Deno.KvKey) => this.#call(() => kv.get(key)),
      getMany: (keys: Deno.KvKey[]) => this.#call(() => kv.getMany(keys)),
      delete: (key: Deno.KvKey) => this.#call(() => kv.delete(key)),
      list: (...query: Parameters<Deno.Kv["list"]>) => this.#list(kv.list(...query)),
      atomic: () => {
        const atomic = kv.atomic();
        const commit = atomic.commit.bind(atomic);
        return Object.assign(atomic, { commit: () => this.#call(commit) });
      },
      close: () => this.#close(),
    };
    this.kv = calls as Deno.Kv;
    this.#watch = setInterval(() => this.#probe(answerMs / 5), answerMs / 5);
    Deno.unrefTimer(Number(this.#watch));
  }

  /** The reason why the service cannot be used at present; null if the service answers. */
  get failure(): string | null {
    return this.#failure;
  }

  /**
   * Reads a key if the service has not answered for `pauseMs`, so that an idle node also notices
   * when the service fails or recovers.
   */
  #probe(pauseMs: number): void {
    // Deno's client keeps retrying each unanswered probe, so every open probe doubles the wait.
    const waitMs = pauseMs * 2 ** this.#openProbes;
    if (performance.now() - Math.max(this.#answeredAt, this.#probedAt) < waitMs) return;
    this.#probedAt = performance.now();
    this.#openProbes++;
    this.#withDeadline(() => this.#inner.get(MARK_KEY).finally(() => this.#openProbes--))
      .catch((error) => {
        if (error instanceof StorageError) return;
        this.#failure = `The KV Connect service ${this.url} fails: ${error.message}`;
      });
  }

  #call<T>(call: () => Promise<T>): Promise<T> {
    return this.#isSilent
      ? Promise.reject(silence(this.url, this.answerMs))
      : this.#withDeadline(call);
  }

  async #withDeadline<T>(call: () => Promise<T>): Promise<T> {
    const answer = call();
    const { promise, resolve, reject } = Promise.withResolvers<T>();
    const timer = setTimeout(() => {
      const error = silence(this.url, this.answerMs);
      reject(error);
      // A single request may hang while the service answers others. That is not yet silence.
      if (performance.now() - this.#answeredAt < this.answerMs / 2) return;
      this.#isSilent = true;
      this.#failure = error.message;
    }, this.answerMs);
    this.#waiting.add(reject);
    answer.then((value) => {
      this.#answeredAt = performance.now();
      this.#failure = null;
      resolve(value);
    }, reject).finally(() => this.#isSilent = false);
    try {
      return await promise;
    } finally {
      clearTimeout(timer);
      this.#waiting.delete(reject);
    }
  }

  async *#list<T>(entries: AsyncIterator<T>): AsyncGenerator<T> {
    for (;;) {
      const { done, value } = await this.#call(() => entries.next());
      if (done) return;
      yield value;
    }
  }

  #close(): void {
    clearInterval(this.#watch);
    for (const reject of this.#waiting) reject(new StorageError("closed", "The store is closed"));
    this.#inner.close();
  }
}

function silence(url: string, answerMs: number): StorageError {
  const message = `The KV Connect service ${url} has not answered for ${answerMs / 1_000} s`;
  return new StorageError("io", message);
}
