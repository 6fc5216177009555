/**
 * Measures `recoverMs`, in simulated and in live runs. It is the time from the end of the last
 * fault until membership changes are complete, no hint is left, and every owner holds the writes
 * that were acknowledged by the end of that fault.
 *
 * Which fault is the last is not known until the load has ended, so the timer restarts after each
 * fault. While the timer runs, the engine polls its cluster and reports what is still missing.
 */
import type { Ring } from "../../dynamo/ring/ring.ts";
import {
  isMembershipFault,
  isRemoval,
  mayDestroy,
  memberChangeOf,
} from "../../faults/fault_traits.ts";
import { ANY_NODE, endOf, type Fault } from "../../faults/faults.ts";
import { US_PER_MS, usOf } from "../../faults/link_rules.ts";
import { type Recurrence, recurrencesOf, singleFaults } from "../../faults/recurrence.ts";
import { areEqual, type Holding } from "../../simulation/healing.ts";
import type { Scenario } from "../../simulation/scenario/scenario.ts";
import type { History } from "../../simulation/workload/history.ts";
import { OwedWrites } from "./owed_writes.ts";
import { NOT_TIMED, type Timing } from "./timing.ts";

/** The reason why a cluster does not count as recovered yet. */
export type Obstacle =
  /** A membership change is in progress. */
  | "change"
  /**
   * No membership change is in progress, but the members are not those that the scenario's faults
   * asked for.
   */
  | "refusal"
  /** An owner lacks an acknowledged write that another owner may have. */
  | "gap"
  /** An owner cannot read its record of a key, because the record is damaged. */
  | "damage"
  /** An acknowledged write is on none of its owners. */
  | "loss"
  | "hints";

/** For each obstacle, the result to report if the timer gives up because nothing is removing it. */
const GIVE_UP_RESULTS: Readonly<Record<Obstacle, Timing>> = {
  change: NOT_TIMED.late,
  refusal: NOT_TIMED.refused,
  gap: NOT_TIMED.unrepaired,
  damage: NOT_TIMED.damaged,
  loss: NOT_TIMED.lost,
  hints: NOT_TIMED.undelivered,
};

/**
 * Returns the result to report if the obstacle can never go away because its repair is switched off
 * in `config`. Returns null if more time might have helped.
 */
export function disabledRepair(config: Scenario["config"], obstacle: Obstacle): Timing | null {
  if (obstacle === "hints" && !config.hintedHandoff) return NOT_TIMED.undelivered;
  // Repairing a damaged record takes two mechanisms: the scrub finds it, and anti-entropy replaces
  // it.
  const repairsDamage = config.scrubIntervalMs > 0 && config.antiEntropyIntervalMs > 0;
  return obstacle === "damage" && !repairsDamage ? NOT_TIMED.damaged : null;
}

/**
 * Returns a function that computes when a fault ends, in ms. A fault of a node ends early if a
 * `replace` or `remove` stops that node for good in the meantime.
 */
export function faultEnds(faults: readonly Fault[]): (fault: Fault) => number {
  const deathsMs = new Map<string, number>();
  for (const change of faults.filter(isMembershipFault).sort((a, b) => a.atMs - b.atMs)) {
    const dies = isRemoval(change) && !("alive" in change && change.alive);
    if (dies && change.node !== ANY_NODE) deathsMs.set(change.node, change.atMs);
    else deathsMs.delete(change.node);
  }
  return (fault) => {
    const deathMs = "node" in fault ? deathsMs.get(fault.node) ?? Infinity : Infinity;
    return Math.min(endOf(fault), Math.max(fault.atMs, deathMs));
  };
}

export class RecoveryTimer {
  /**
   * The recovery time, or the reason why there is none. Null from the start of a fault until the
   * cluster has recovered or the timer has given up.
   */
  result: Timing | null = NOT_TIMED.noFault;
  /** The time from which the recovery is measured: the latest end of any fault that has begun. */
  sinceUs = 0;
  private readonly owed: OwedWrites;
  private readonly endMsOf: (fault: Fault) => number;
  /**
   * The non-recurring faults that have not begun yet, sorted so that `pop` returns the next one.
   */
  private readonly upcoming: Fault[];
  private readonly recurring: { readonly recurrence: Recurrence; begun: number }[];
  /**
   * For each node that a membership change has named so far: true if the node should end up as a
   * member, and false if it should not.
   */
  private readonly expectedMembership = new Map<string, boolean>();
  private isRunning = false;
  private healedAtUs = Infinity;
  /** The last time at which the recovery was seen to make progress. */
  private progressUs = 0;
  private nowUs = 0;

  /** `clockStartUs` returns the time that the nodes' clocks showed at the start of the run. */
  constructor(private readonly scenario: Scenario, history: History, clockStartUs: () => number) {
    this.owed = new OwedWrites(scenario, history, clockStartUs);
    this.endMsOf = faultEnds(singleFaults(scenario));
    this.upcoming = singleFaults(scenario).sort((a, b) => a.atMs - b.atMs).reverse();
    this.recurring = recurrencesOf(scenario).map((recurrence) => ({ recurrence, begun: 0 }));
  }

  /** True if a fault that has begun asks for a membership change. */
  get hasChanges(): boolean {
    return this.expectedMembership.size > 0;
  }

  /**
   * Moves the timer to `nowUs`. Returns true if a recovery is being timed, so that the engine
   * should poll the cluster. `healedAtUs` is the time at which all faults were ended, and is
   * infinite while the load runs.
   */
  advance(nowUs: number, healedAtUs: number): boolean {
    this.nowUs = nowUs;
    this.healedAtUs = healedAtUs;
    this.beginFaults(Math.min(nowUs, healedAtUs));
    this.sinceUs = Math.min(this.sinceUs, healedAtUs);
    if (this.result !== null || nowUs < this.sinceUs) return false;
    if (!this.isRunning) this.owed.extendTo(this.sinceUs);
    this.isRunning = true;
    return true;
  }

  hasExpectedMembers({ state: { members } }: Ring): boolean {
    const ids = new Set(members.map(({ id }) => id));
    return [...this.expectedMembership].every(([id, isMember]) => ids.has(id) === isMember);
  }

  /**
   * Returns the keys whose copies the engine still has to verify. The engine does so once the
   * membership changes are complete.
   */
  keys(): MapIterator<string> {
    return this.owed.keys();
  }

  verify(key: string, holdings: readonly Holding[]): Obstacle | null {
    if (this.owed.verify(key, holdings)) {
      this.progressUs = this.nowUs;
      return null;
    }
    if (holdings.some(({ siblings }) => siblings === null)) return "damage";
    return areEqual(holdings) ? "loss" : "gap";
  }

  /**
   * Records the result of one poll of the cluster: the obstacle that was found, or null if the
   * cluster has recovered. The timer gives up once `convergeWithinMs` has passed. After the load,
   * it also gives up if two request timeouts pass in which nothing works on the obstacle.
   * `isCopying` returns true while copies are on their way to a disk.
   */
  recordPoll(atUs: number, obstacle: Obstacle | null, isCopying: () => boolean): void {
    const { config, convergeWithinMs } = this.scenario;
    const ms = Math.max(0, atUs - this.sinceUs) / US_PER_MS;
    if (obstacle === null) {
      const isLate = ms > convergeWithinMs;
      this.result = isLate ? NOT_TIMED.late : { ms, startUs: this.sinceUs, endUs: atUs };
      return;
    }
    const idleUs = atUs - Math.max(this.healedAtUs, this.progressUs);
    const isOutOfTime = ms >= convergeWithinMs;
    const isIdle = idleUs >= usOf(2 * config.timeoutMs);
    if (!isOutOfTime && !isIdle) return;
    this.progressUs = atUs;
    if (!this.isWorkedOn(obstacle) && !isCopying()) {
      this.result = GIVE_UP_RESULTS[obstacle];
    } else if (isOutOfTime) {
      this.result = disabledRepair(config, obstacle) ?? NOT_TIMED.late;
    }
  }

  private isWorkedOn(obstacle: Obstacle): boolean {
    const { antiEntropyIntervalMs, hintedHandoff } = this.scenario.config;
    switch (obstacle) {
      case "change":
        return true;
      case "gap":
      case "damage":
        // Even without anti-entropy, the reads and writes of the load repair copies while it runs.
        return antiEntropyIntervalMs > 0 || this.healedAtUs === Infinity;
      case "hints":
        return hintedHandoff;
      case "refusal":
      case "loss":
        return false;
    }
  }

  private beginFaults(untilUs: number): void {
    while (usOf(this.upcoming.at(-1)?.atMs ?? Infinity) <= untilUs) {
      this.begin(this.upcoming.pop() as Fault);
    }
    for (const each of this.recurring) {
      while (usOf(each.recurrence.occurrence(each.begun).atMs) <= untilUs) {
        this.begin(each.recurrence.occurrence(each.begun++));
      }
    }
  }

  private begin(fault: Fault): void {
    this.sinceUs = Math.max(this.sinceUs, usOf(this.endMsOf(fault)));
    this.result = null;
    this.isRunning = false;
    const { comes, goes } = memberChangeOf(fault);
    if (goes !== undefined) this.expectedMembership.set(goes, false);
    if (comes !== undefined) this.expectedMembership.set(comes, true);
    // After a membership change, a destroyed disk or a torn write, an owner may lack a write that
    // was verified earlier. So all writes must be verified again.
    if (isMembershipFault(fault) || mayDestroy(fault)) this.owed.startOver();
  }
}
