/**
 * The attempts to open a session to one peer. The first that opens or fails decides for all.
 *
 * An attempt that hangs may be slow, or its packets may be lost in a cut. If it is slow, only waiting
 * helps. After a cut, only a new attempt is quick, as TCP waits ever longer before it repeats a packet.
 * So a new attempt begins when the latest has hung for a second, and some older ones go on beside it.
 */
import type { Step } from "./http2/steps.ts";
import type { RpcSession } from "./session.ts";

const STALLED_MS = 1_000;

type Attempt = Pick<RpcSession, "steps" | "drop">;

export class Attempts {
  /** By {@link slotOf}. */
  private readonly slots = new Map<number, Attempt>();
  private latest: Attempt | null = null;
  private stalledAt: Step | null = null;
  private count = 0;

  constructor(private readonly begin: () => Attempt) {}

  /** The step that keeps a session from opening; null if there is no attempt. */
  get slowStep(): Step | null {
    return this.stalledAt ?? this.latest?.steps.current ?? null;
  }

  has(session: Attempt): boolean {
    return [...this.slots.values()].includes(session);
  }

  /** Begins an attempt, unless the latest is still making progress. */
  tryAgain(): void {
    const steps = this.latest?.steps;
    if (steps !== undefined && steps.waitedMs <= STALLED_MS) return;
    this.stalledAt = steps?.current ?? null;
    const slot = slotOf(this.count++);
    const replaced = this.slots.get(slot);
    this.slots.set(slot, this.latest = this.begin());
    replaced?.drop("a new attempt has begun");
  }

  /** Ends all attempts but the one that has opened. */
  end(opened?: Attempt): void {
    const others = [...this.slots.values()].filter((attempt) => attempt !== opened);
    this.slots.clear();
    this.latest = this.stalledAt = null;
    this.count = 0;
    for (const attempt of others) attempt.drop("the attempt is no longer needed");
  }
}

/**
 * An attempt replaces the last one of its slot, so at most four are under way. The first has no time
 * limit. Every 16th has at least 16 s, every 4th 4 s, and the others 1 s.
 */
function slotOf(attempt: number): number {
  return attempt === 0 ? 0 : [16, 4].find((every) => attempt % every === 0) ?? 1;
}
