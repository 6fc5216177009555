/**
 * Times `recoverMs`, for both engines: from the end of the last fault until changes of the members are
 * complete, no hint is left, and every owner holds the writes that were acknowledged by that end.
 *
 * Nobody knows which fault is the last before the load has ended. So the timer starts again after each
 * fault. The engine looks at its cluster while the timer runs, and tells it what is still missing.
 */
import type { Ring } from "../../dynamo/ring/ring.ts";
import { endOf, type Fault, FAULTS, isMembershipFault } from "../../faults/faults.ts";
import { US_PER_MS, usOf } from "../../faults/link_rules.ts";
import { type Recurrence, recurrencesOf, singleFaults } from "../../faults/recurrence.ts";
import { areEqual, type Holding } from "../../simulation/healing.ts";
import type { Scenario } from "../../simulation/scenario/scenario.ts";
import type { History } from "../../simulation/workload/history.ts";
import { OwedWrites } from "./owed_writes.ts";
import { NOT_TIMED, type Timing } from "./timing.ts";

/** What keeps a cluster from having recovered. */
export type Obstacle =
  /** A change of the members is under way. */
  | "change"
  /** No change is under way, but the members are not those that the faults have asked for. */
  | "refusal"
  /** An owner lacks a write that another one may have. */
  | "gap"
  /** An owner cannot read its record. */
  | "damage"
  /** No owner has the write. */
  | "loss"
  | "hints";

const WHY_NEVER: Readonly<Record<Obstacle, Timing>> = {
  change: NOT_TIMED.late,
  refusal: NOT_TIMED.refused,
  gap: NOT_TIMED.unrepaired,
  damage: NOT_TIMED.damaged,
  loss: NOT_TIMED.lost,
  hints: NOT_TIMED.undelivered,
};

/** The reason to give for a repair that has not ended, if more time would not have helped. */
export function lackingSetting(config: Scenario["config"], obstacle: Obstacle): Timing | null {
  if (obstacle === "hints" && !config.hintedHandoff) return NOT_TIMED.undelivered;
  // The scrub finds a damaged record, and anti-entropy replaces it.
  const repairsDamage = config.scrubIntervalMs > 0 && config.antiEntropyIntervalMs > 0;
  return obstacle === "damage" && !repairsDamage ? NOT_TIMED.damaged : null;
}

/** Gives the end of a fault in ms. A node's fault ends early if the node dies for good meanwhile. */
export function faultEnds(faults: readonly Fault[]): (fault: Fault) => number {
  const deathsMs = new Map<string, number>();
  for (const change of faults.filter(isMembershipFault).sort((a, b) => a.atMs - b.atMs)) {
    const dies = change.kind === "replace" || (change.kind === "remove" && !change.alive);
    if (dies) deathsMs.set(change.node, change.atMs);
    else deathsMs.delete(change.node);
  }
  return (fault) => {
    const deathMs = "node" in fault ? deathsMs.get(fault.node) ?? Infinity : Infinity;
    return Math.min(endOf(fault), Math.max(fault.atMs, deathMs));
  };
}

export class RecoveryTimer {
  /** Null from the start of a fault until its recovery is timed or given up. */
  result: Timing | null = NOT_TIMED.noFault;
  /** When the last of the faults that have begun ends. */
  sinceUs = 0;
  private readonly owed: OwedWrites;
  private readonly endMsOf: (fault: Fault) => number;
  /** The single faults that have not begun, the next one last. */
  private readonly toCome: Fault[];
  private readonly recurring: { readonly recurrence: Recurrence; begun: number }[];
  /** For each node that a change has named: whether it should end as a member. */
  private readonly wanted = new Map<string, boolean>();
  private isRunning = false;
  private healedAtUs = Infinity;
  /** When the recovery was last seen to go on. */
  private progressUs = 0;
  private nowUs = 0;

  /** `clockStartUs` gives what the nodes' clocks showed at the start of the run. */
  constructor(private readonly scenario: Scenario, history: History, clockStartUs: () => number) {
    this.owed = new OwedWrites(scenario, history, clockStartUs);
    this.endMsOf = faultEnds(scenario.faults);
    this.toCome = singleFaults(scenario).sort((a, b) => a.atMs - b.atMs).reverse();
    this.recurring = recurrencesOf(scenario).map((recurrence) => ({ recurrence, begun: 0 }));
  }

  /** Whether a fault has asked for a change of the members. */
  get hasChanges(): boolean {
    return this.wanted.size > 0;
  }

  /** Returns whether the engine should look at the cluster. `healedAtUs` is infinite during the load. */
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

  hasWantedMembers({ state: { members } }: Ring): boolean {
    const ids = new Set(members.map(({ id }) => id));
    return [...this.wanted].every(([id, isMember]) => ids.has(id) === isMember);
  }

  /** The keys that the engine has yet to verify, once the changes of the members are complete. */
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
   * Takes what a look has found. After the load, the timer gives up if two timeouts pass in which
   * nothing works on the obstacle. `isCopying` tells whether copies are on their way to a disk.
   */
  saw(atUs: number, obstacle: Obstacle | null, isCopying: () => boolean): void {
    const { config, convergeWithinMs } = this.scenario;
    const ms = Math.max(0, atUs - this.sinceUs) / US_PER_MS;
    const idleUs = atUs - Math.max(this.healedAtUs, this.progressUs);
    if (obstacle === null) {
      this.result = ms > convergeWithinMs
        ? NOT_TIMED.late
        : { ms, startUs: this.sinceUs, endUs: atUs };
    } else if (ms >= convergeWithinMs || idleUs >= usOf(2 * config.timeoutMs)) {
      this.progressUs = atUs;
      if (!this.isWorkedOn(obstacle) && !isCopying()) this.result = WHY_NEVER[obstacle];
      else if (ms >= convergeWithinMs) {
        this.result = lackingSetting(config, obstacle) ?? NOT_TIMED.late;
      }
    }
  }

  private isWorkedOn(obstacle: Obstacle): boolean {
    const { antiEntropyIntervalMs, hintedHandoff } = this.scenario.config;
    switch (obstacle) {
      case "change":
        return true;
      case "gap":
      case "damage":
        // The load's own reads and writes repair too.
        return antiEntropyIntervalMs > 0 || this.healedAtUs === Infinity;
      case "hints":
        return hintedHandoff;
      case "refusal":
      case "loss":
        return false;
    }
  }

  private beginFaults(untilUs: number): void {
    while (usOf(this.toCome.at(-1)?.atMs ?? Infinity) <= untilUs) {
      this.begin(this.toCome.pop() as Fault);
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
    if (isMembershipFault(fault)) {
      this.wanted.set(fault.node, fault.kind === "join" || fault.kind === "return");
      if (fault.kind === "replace") this.wanted.set(fault.by, true);
    }
    // After these faults, an owner may lack a write that was verified earlier.
    const mayTear = fault.kind === "kill" && fault.torn > 0;
    if (isMembershipFault(fault) || FAULTS[fault.kind].destroys || mayTear) this.owed.startOver();
  }
}
