/**
 * Manages the concurrent attempts to open a session to one peer. The first attempt that opens or
 * fails ends all the others.
 *
 * An attempt that hangs may be slow, or its packets may be lost in a network partition. If it is
 * slow, only waiting helps. After a partition, only a new attempt is quick, because TCP backs off
 * before it resends a packet. So a new attempt begins when the latest has hung for a second, and
 * some older ones keep running.
 */
import type { Step } from "./http2/steps.ts";
import type { RpcSession } from "./session.ts";

const STALLED_MS = 1_000;

type Attempt = Pick<RpcSession, "steps" | "drop">;

export class Attempts {
  /** The attempts in progress, by the slot that {@link slotOf} assigns to each. */
  private readonly slots = new Map<number, Attempt>();
  private latest: Attempt | null = null;
  private stalledAt: Step | null = null;
  private count = 0;

  constructor(private readonly begin: () => Attempt) {}

  /** The step of connecting at which the attempts are stuck, or null if there is no attempt. */
  get slowStep(): Step | null {
    return this.stalledAt ?? this.latest?.steps.current ?? null;
  }

  has(session: Attempt): boolean {
    return [...this.slots.values()].includes(session);
  }

  /** Begins a new attempt to connect, unless the latest one is still making progress. */
  tryAgain(): void {
    const steps = this.latest?.steps;
    if (steps !== undefined && steps.waitedMs <= STALLED_MS) return;
    this.stalledAt = steps?.current ?? null;
    const slot = slotOf(this.count++);
    const replaced = this.slots.get(slot);
    this.latest = this.begin();
    this.slots.set(slot, this.latest);
    replaced?.drop("a new attempt has begun");
  }

  /** Drops all attempts, except the one that has `opened`, if any. */
  end(opened?: Attempt): void {
    const others = [...this.slots.values()].filter((attempt) => attempt !== opened);
    this.slots.clear();
    this.latest = null;
    this.stalledAt = null;
    this.count = 0;
    for (const attempt of others) attempt.drop("the attempt is no longer needed");
  }
}

/**
 * Returns the slot of the attempt with this number. An attempt replaces the previous one in its
 * slot, so at most four run at once. The first attempt has no time limit. Every 16th gets at least
 * 16 s, every 4th 4 s, and the others 1 s.
 */
function slotOf(attempt: number): number {
  if (attempt === 0) return 0;
  if (attempt % 16 === 0) return 16;
  return attempt % 4 === 0 ? 4 : 1;
}
