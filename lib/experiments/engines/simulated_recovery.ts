/**
 * Polls a simulated cluster, and reports to a `RecoveryTimer` what is still missing.
 * `cluster/experiments` does the same for real processes.
 */
import { hasHints, holdingsOf } from "../../simulation/healing.ts";
import type { Run } from "../../simulation/run.ts";
import { hasBacklog } from "../../simulation/unfinished.ts";
import { CLOCK_START_US } from "../../simulation/world/machine.ts";
import { activeReplicasOf } from "../../simulation/world/running.ts";
import type { World } from "../../simulation/world/world.ts";
import { type Obstacle, RecoveryTimer } from "../figures/recovery_timer.ts";
import { NOT_TIMED, type Timing } from "../figures/timing.ts";

/**
 * The pause between two polls, as a share of the time that the repair has taken so far. A measured
 * repair time is too long by at most this share.
 */
export const PRECISION = 0.01;

export class SimulatedRecovery {
  private readonly timer: RecoveryTimer;
  /**
   * The next poll is due at `atUs`. It is due at once if the timer has restarted, so that its
   * `sinceUs` differs from the one kept here.
   */
  private due = { sinceUs: NaN, atUs: 0 };

  constructor(private run: Run) {
    this.timer = new RecoveryTimer(run.scenario, run.driver.history, () => CLOCK_START_US);
  }

  /** Polls the cluster if a poll is due. Call this before each step of the simulation. */
  pollIfDue(): void {
    const { timer, run: { simulation, driver } } = this;
    const { now, nextAt = Infinity } = simulation;
    if (nextAt === now) return;
    // Nothing changes between steps, so the present state holds until just before the next step.
    if (!timer.advance(nextAt - 1, driver.phase === "safety" ? Infinity : driver.healedAt)) return;
    const { sinceUs } = timer;
    if (sinceUs === this.due.sinceUs && nextAt <= this.due.atUs) return;
    this.due = { sinceUs, atUs: nextAt + PRECISION * (nextAt - sinceUs) };
    const obstacle = this.obstacle();
    timer.recordPoll(now, obstacle, () => isCopying(simulation, obstacle));
  }

  /**
   * Returns the recovery time. Call this before the run's final reads repair anything. If the
   * recovery is not over, a clone of the run waits for it, so that the wait changes no other
   * figure.
   */
  end(): Timing {
    const { timer, run: { simulation, driver } } = this;
    if (timer.advance(simulation.now, driver.healedAt)) {
      const copy = this.run.clone();
      this.run = copy;
      copy.driver.holdsReads = true;
      while (timer.result === null && copy.driver.phase === "healing" && !copy.isDone) {
        this.pollIfDue();
        copy.step();
      }
      throwIfRunCrashed(copy);
    }
    return timer.result ?? NOT_TIMED.late;
  }

  private obstacle(): Obstacle | null {
    const { timer, run: { simulation } } = this;
    if (timer.hasChanges) {
      if (isChanging(simulation)) return "change";
      if (!timer.hasExpectedMembers(simulation.ring)) return "refusal";
    }
    if (hasHints(simulation)) return "hints";
    for (const key of timer.keys()) {
      const obstacle = timer.verify(key, holdingsOf(simulation, key));
      if (obstacle !== null) return obstacle;
    }
    return null;
  }
}

export function throwIfRunCrashed({ exception, scenario: { seed } }: Run): void {
  if (exception !== null) throw new Error(`the run of seed ${seed} broke off: ${exception}`);
}

/**
 * Returns true while a membership change is in progress. A change is complete when every member
 * knows that all its ranges have moved.
 */
export function isChanging({ orders, machines }: World): boolean {
  const rings = activeReplicasOf(machines).map(({ ring }) => ring);
  return !orders.isIdle ||
    rings.some(({ steps, version }) => steps.length > 0 || version !== rings[0]?.version);
}

/**
 * Returns true if a write is still waiting in the network, in a node or for a disk, or if the
 * obstacle is a gap that the refill of a disk may yet close.
 */
export function isCopying(world: World, obstacle: Obstacle | null): boolean {
  const isRefilling = activeReplicasOf(world.machines)
    .some(({ recovery }) => recovery.status !== "settled");
  const hasWrites = world.waiting.some((task) =>
    task.kind === "disk" ||
    (task.kind === "delivery" && task.event.kind === "peer" &&
      task.event.request.method === "replica.put")
  );
  return hasWrites || hasBacklog(world) || (obstacle === "gap" && isRefilling);
}
