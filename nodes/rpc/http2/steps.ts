/** The steps that open a connection, timed so that a message can name the slow one. */
import { formatSeconds } from "../../../lib/text/format.ts";

const STEPS = ["name lookup", "TCP connect", "TLS handshake", "first answer"] as const;
export type Step = typeof STEPS[number];

/** A connection that takes longer to open is reported, in ms. */
const SLOW_MS = 1_000;

let report: (message: string) => void = () => {};
/** The origins whose last connection was slow. */
const reported = new Set<string>();
let slowestMs = 0;

/** The longest that a connection of this process has taken to open, if that was slow; otherwise 0. */
export function slowestConnectionMs(): number {
  return slowestMs;
}

/** `listener` hears of each server's first slow connection, and again after a fast one. */
export function onSlowConnections(listener: (message: string) => void): void {
  report = listener;
}

export class Steps {
  current: Step = "name lookup";
  private sinceMs = performance.now();
  private readonly tookMs = new Map<Step, number>();

  /** The time in the current step, or since the connection opened. A lookup has its own time limits. */
  get waitedMs(): number {
    return this.current === "name lookup" ? 0 : performance.now() - this.sinceMs;
  }

  get lookupMs(): number {
    return this.tookMs.get("name lookup") ?? 0;
  }

  /** Never goes back: several addresses of a host are tried side by side. */
  begin(step: Step): void {
    if (STEPS.indexOf(step) <= STEPS.indexOf(this.current)) return;
    this.endStep();
    this.current = step;
  }

  onOpen({ origin }: URL): void {
    this.endStep();
    const steps = [...this.tookMs];
    const totalMs = steps.reduce((sum, [, ms]) => sum + ms, 0);
    if (totalMs < SLOW_MS) return void reported.delete(origin);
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
