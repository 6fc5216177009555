/** Looks at real processes for a `RecoveryTimer`, while the load runs and after it. */
import { setTimeout as delay } from "node:timers/promises";
import type { Ring } from "../../lib/dynamo/ring/ring.ts";
import { type Obstacle, RecoveryTimer } from "../../lib/experiments/figures/recovery_timer.ts";
import { NOT_TIMED, type Timing } from "../../lib/experiments/figures/timing.ts";
import type { Scenario } from "../../lib/simulation/scenario/scenario.ts";
import { memberViews } from "../client/membership_watch.ts";
import { holdingOf } from "../scenario/evidence.ts";
import type { StartedRun } from "../scenario/run.ts";

const POLL_MS = 100;
/** The looks share the nodes with the load that is being measured, so they read few keys at once. */
const KEYS_AT_ONCE = 4;
/**
 * The recovery counts as over from the start of the look that finds nothing missing, but may have ended
 * during that look. So there is no figure if the look took longer than this, and than the recovery.
 */
const LOOK_MS_MAX = 500;

export class LiveRecovery {
  /** Infinite during the load. */
  healedAtUs = Infinity;
  private readonly timer: RecoveryTimer;
  private isRefilling = false;

  constructor(scenario: Scenario, private readonly run: StartedRun) {
    const clockStartUs = (): number => 1_000 * Date.now() - run.nowUs();
    this.timer = new RecoveryTimer(scenario, run.clients.history, clockStartUs);
  }

  /** Whether the recovery is neither over nor given up. */
  get isUnderWay(): boolean {
    return this.timer.result === null;
  }

  /** Resolves after the load, when the recovery is timed or given up, or when the run is aborted. */
  async watch(): Promise<Timing> {
    const { timer, run: { nowUs, signal } } = this;
    let lookMs = 0;
    while (!signal.aborted) {
      // The pause comes first, so that the faults of time 0 have been applied.
      await delay(POLL_MS);
      const [atUs, healedAtUs] = [nowUs(), this.healedAtUs];
      if (timer.advance(atUs, healedAtUs)) {
        // A node that does not answer is being started or stopped.
        const obstacle = await this.obstacle().catch((): Obstacle => "change");
        lookMs = (nowUs() - atUs) / 1_000;
        timer.saw(atUs, obstacle, () => obstacle === "gap" && this.isRefilling);
      }
      if (healedAtUs < Infinity && timer.result !== null) {
        return lookMs > Math.max(LOOK_MS_MAX, timer.result.ms) ? NOT_TIMED.tooSoon : timer.result;
      }
    }
    return NOT_TIMED.unasked;
  }

  private async obstacle(): Promise<Obstacle | null> {
    const { timer, run: { view, faults } } = this;
    if (!faults.isAtRest) return "change";
    const ring = timer.hasChanges ? await this.settledRing() : undefined;
    if (ring === null) return "change";
    if (ring !== undefined && !timer.hasWantedMembers(ring)) return "refusal";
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

  /** The ring, once every member knows that all ranges have moved; null until then. */
  private async settledRing(): Promise<Ring | null> {
    const views = await memberViews(this.run.view) ?? [];
    const ring = views[0]?.ring ?? null;
    return views.every((each) => each.transfersLeft === 0 && each.ring.version === ring?.version)
      ? ring
      : null;
  }

  /** `ring`: the ring after a change, which the view may not have heard of yet. */
  private async verify(key: string, ring: Ring | undefined): Promise<Obstacle | null> {
    const { view } = this.run;
    const owners = ring?.primariesOfKey(key) ?? await view.primaries(key);
    const holdings = await Promise.all(
      owners.map(async (node) => holdingOf({ node, record: await view.record(node, key) })),
    );
    return this.timer.verify(key, holdings);
  }
}
