/** The time and the signal of one call, which all its waits share. */
import type { ClientHost } from "./host.ts";
import { type Refusal, refused } from "./results.ts";

/** What a call takes its time from. */
export interface Timing {
  readonly host: ClientHost;
  /** The limit of a call that has none of its own. */
  readonly timeoutMs: number;
}

/**
 * A writer and its client may come from different bundles, so these two keys are registered symbols.
 * A client has its {@link Timing} under the first. Under the second, the options of a get or put have
 * the time that is left of the writer's call.
 */
export const TIMING = Symbol.for("dynamo-simulator.timing");
export const LEFT_MS = Symbol.for("dynamo-simulator.leftMs");

/** How much longer than the node's time limit the client waits. */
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

  /** Waits for `work` until the signal or the time ends the wait. `what` is for the message. */
  wait<T>(
    what: string,
    work: T | PromiseLike<T>,
    mostMs = this.leftMs,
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
      if (mostMs === Infinity) return;
      const late = () =>
        resolve(refused("timed-out", `the time ran out waiting for ${what}`, true));
      cancel = host.after(Math.max(0, mostMs), late, !isPause);
    }).finally(() => {
      cancel();
      signal?.removeEventListener("abort", abort);
    });
  }

  /** Sleeps, unless the signal ends the sleep. */
  async pause(ms: number): Promise<void> {
    await this.wait("another try", new Promise(() => {}), ms, true);
  }
}
