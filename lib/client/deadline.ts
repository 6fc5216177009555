/** The time limit and the abort signal of one client call, which all waits of that call share. */
import type { ClientHost } from "./host.ts";
import { type Refusal, refused } from "./results.ts";

/** The clock that a call uses, and its default time limit. */
export interface Timing {
  readonly host: ClientHost;
  /** The time limit for a call whose options have no `timeoutMs`. */
  readonly timeoutMs: number;
}

/**
 * Two keys by which a set or counter writer shares time limits with its client. The client exposes
 * its {@link Timing} under `TIMING`. The writer passes the time left of its call under `LEFT_MS` in
 * the options of a get or put. They are registered symbols, because a writer and its client may
 * come from different bundles.
 */
export const TIMING = Symbol.for("dynamo-simulator.timing");
export const LEFT_MS = Symbol.for("dynamo-simulator.leftMs");

/** How much longer than a call's `timeoutMs` the client waits, so the node's answer can arrive. */
const GRACE_MS = 500;

export class Deadline {
  readonly signal: AbortSignal | undefined;
  private readonly host: ClientHost;
  private readonly endMs: number;

  constructor(
    { host, timeoutMs }: Timing,
    options: { timeoutMs?: number; signal?: AbortSignal; [LEFT_MS]?: number },
  ) {
    const limitMs = options.timeoutMs === undefined ? timeoutMs : options.timeoutMs + GRACE_MS;
    if (options.signal && typeof options.signal.addEventListener !== "function") {
      throw new TypeError("signal must be an AbortSignal, such as controller.signal");
    }
    this.host = host;
    this.signal = options.signal;
    this.endMs = host.nowMs() + Math.min(limitMs, options[LEFT_MS] ?? Infinity);
  }

  get leftMs(): number {
    return this.endMs - this.host.nowMs();
  }

  /**
   * Waits for `work`. Returns a refusal if the signal aborts or the time runs out first. `what`
   * names the work in the refusal's message.
   */
  wait<T>(
    what: string,
    work: T | PromiseLike<T>,
    limitMs = this.leftMs,
    isPause = false,
  ): Promise<{ readonly value: T } | Refusal> {
    const { host, signal } = this;
    let cancel = () => {};
    let abort = () => {};
    return new Promise<{ readonly value: T } | Refusal>((resolve, reject) => {
      Promise.resolve(work).then((value) => resolve({ value }), reject);
      abort = () => resolve(refused("aborted", `the caller aborted the wait for ${what}`, true));
      if (signal?.aborted) return abort();
      signal?.addEventListener("abort", abort);
      if (limitMs === Infinity) return;
      const late = () =>
        resolve(refused("timed-out", `the time ran out waiting for ${what}`, true));
      cancel = host.after(Math.max(0, limitMs), late, !isPause);
    }).finally(() => {
      cancel();
      signal?.removeEventListener("abort", abort);
    });
  }

  /** Sleeps for `ms`, or until the call's signal aborts. */
  async pause(ms: number): Promise<void> {
    await this.wait("another try", new Promise(() => {}), ms, true);
  }
}
