/**
 * Times a cluster's recovery on real processes: polls the nodes during and after the load, and
 * reports what it finds to a `RecoveryTimer`.
 */
import { setTimeout as delay } from "node:timers/promises";
import type { Ring } from "../../lib/dynamo/ring/ring.ts";
import { type Obstacle, RecoveryTimer } from "../../lib/experiments/figures/recovery_timer.ts";
import { NOT_TIMED, type Timing } from "../../lib/experiments/figures/timing.ts";
import type { Scenario } from "../../lib/simulation/scenario/scenario.ts";
import { memberViews } from "../client/membership_watch.ts";
import { holdingOf } from "../scenario/evidence.ts";
import type { StartedRun } from "../scenario/run.ts";

const POLL_MS = 100;
/**
 * A poll reads only this many keys at once, because it competes for the nodes with the load that is
 * being measured.
 */
const KEYS_AT_ONCE = 4;
/**
 * A recovery is timed up to the start of the poll that finds nothing missing, but may have ended
 * during that poll. So no time is reported if that poll took longer than both this limit and the
 * recovery.
 */
const POLL_DURATION_MS_MAX = 500;

export class LiveRecovery {
  /** The time at which the load and its faults ended, in microseconds. Infinity until then. */
  healedAtUs = Infinity;
  private readonly timer: RecoveryTimer;
  private isRefilling = false;

  constructor(scenario: Scenario, private readonly run: StartedRun) {
    const clockStartUs = (): number => 1_000 * Date.now() - run.nowUs();
    this.timer = new RecoveryTimer(scenario, run.clients.history, clockStartUs);
  }

  /** True while the recovery has neither finished nor been given up. */
  get isUnderWay(): boolean {
    return this.timer.result === null;
  }

  /**
   * Polls the nodes, and returns the recovery's duration. Resolves once the load has ended and the
   * recovery has finished or been given up, or when the run is aborted.
   */
  async watch(): Promise<Timing> {
    const { timer, run: { nowUs, signal } } = this;
    let pollTookMs = 0;
    while (!signal.aborted) {
      // The pause comes before the poll, so that faults scheduled for time 0 have been applied.
      await delay(POLL_MS);
      const atUs = nowUs();
      const { healedAtUs } = this;
      if (timer.advance(atUs, healedAtUs)) {
        // A failed poll counts as a change in progress, as a node that does not answer is being
        // started or stopped.
        const obstacle = await this.obstacle().catch((): Obstacle => "change");
        pollTookMs = (nowUs() - atUs) / 1_000;
        timer.recordPoll(atUs, obstacle, () => obstacle === "gap" && this.isRefilling);
      }
      if (healedAtUs < Infinity && timer.result !== null) {
        return pollTookMs > Math.max(POLL_DURATION_MS_MAX, timer.result.ms)
          ? NOT_TIMED.tooSoon
          : timer.result;
      }
    }
    return NOT_TIMED.unasked;
  }

  /** Polls the cluster once. Returns what still keeps it from counting as recovered, or null. */
  private async obstacle(): Promise<Obstacle | null> {
    const { timer, run: { view, faults } } = this;
    if (!faults.isAtRest) return "change";
    const ring = timer.hasChanges ? await this.settledRing() : undefined;
    if (ring === null) return "change";
    if (ring !== undefined && !timer.hasExpectedMembers(ring)) return "refusal";
    const statuses = await Promise.all(view.running.map((id) => view.status(id)));
    this.isRefilling = statuses.some(({ recovery }) => recovery.status !== "settled");
    if (statuses.some(({ hints }) => Object.values(hints).some((count) => count > 0))) {
      return "hints";
    }
    for (;;) {
      const keys = timer.keys().take(KEYS_AT_ONCE).toArray();
      if (keys.length === 0) return null;
      const obstacles = await Promise.all(keys.map((key) => this.verify(key, ring)));
      const obstacle = obstacles.find((each) => each !== null);
      if (obstacle !== undefined) return obstacle;
    }
  }

  /** Returns the ring once every member knows that all ranges have moved, and null until then. */
  private async settledRing(): Promise<Ring | null> {
    const views = await memberViews(this.run.view) ?? [];
    const ring = views[0]?.ring ?? null;
    return views.every((each) => each.transfersLeft === 0 && each.ring.version === ring?.version)
      ? ring
      : null;
  }

  /**
   * Checks the owners' copies of a key, and returns what keeps the key from counting as recovered,
   * or null. `ring` is the ring after a membership change, which `view` may not know yet.
   */
  private async verify(key: string, ring: Ring | undefined): Promise<Obstacle | null> {
    const { view } = this.run;
    const owners = ring?.primariesOfKey(key) ?? await view.primaries(key);
    const holdings = await Promise.all(
      owners.map(async (node) => holdingOf({ node, record: await view.record(node, key) })),
    );
    return this.timer.verify(key, holdings);
  }
}
