/** Times the steps of opening a connection, so that a message can name the slow one. */
import { formatSeconds } from "../../../lib/text/format.ts";

const STEPS = ["name lookup", "TCP connect", "TLS handshake", "first answer"] as const;
export type Step = typeof STEPS[number];

/** A connection that takes at least this long to open is reported as slow. */
const SLOW_MS = 1_000;

let report: (message: string) => void = () => {};
/** The origins whose last connection was slow, and has already been reported. */
const reported = new Set<string>();
let slowestMs = 0;

/** Returns the longest time that any slow connection took to open, or 0 if none was slow. */
export function slowestConnectionMs(): number {
  return slowestMs;
}

/** Sets the listener for slow connections. A server is reported again only after a fast one. */
export function onSlowConnections(listener: (message: string) => void): void {
  report = listener;
}

export class Steps {
  current: Step = "name lookup";
  private sinceMs = performance.now();
  private readonly tookMs = new Map<Step, number>();

  /**
   * The time since the last step began or ended. It is 0 during a lookup, which has its own limits.
   */
  get waitedMs(): number {
    return this.current === "name lookup" ? 0 : performance.now() - this.sinceMs;
  }

  get lookupMs(): number {
    return this.tookMs.get("name lookup") ?? 0;
  }

  /**
   * Moves on to a later step. Earlier steps are ignored, as several addresses are tried at once.
   */
  begin(step: Step): void {
    if (STEPS.indexOf(step) <= STEPS.indexOf(this.current)) return;
    this.endStep();
    this.current = step;
  }

  onOpen({ origin }: URL): void {
    this.endStep();
    const steps = [...this.tookMs];
    const totalMs = steps.reduce((sum, [, ms]) => sum + ms, 0);
    if (totalMs < SLOW_MS) {
      reported.delete(origin);
      return;
    }
    slowestMs = Math.max(slowestMs, totalMs);
    if (reported.has(origin)) return;
    reported.add(origin);
    const slow = steps.filter(([, ms]) => ms >= totalMs / 10)
      .map(([step, ms]) => `the ${step} took ${formatSeconds(ms)}`);
    report(`connecting to ${origin} is slow: ${slow.join(", ")}`);
  }

  private endStep(): void {
    const nowMs = performance.now();
    this.tookMs.set(this.current, nowMs - this.sinceMs);
    this.sinceMs = nowMs;
  }
}
