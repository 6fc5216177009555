/**
 * The acknowledged writes that have not yet been seen on all their owners, for the figure `recoverMs`.
 *
 * It would not do to wait until the owners are equal. While the load runs, the owners of a hot key may
 * never be equal, and owners that have all lost a write are equal too.
 */
import { compareDots } from "../../dynamo/versions/clock.ts";
import { type Version, type Versioning, versioning } from "../../dynamo/versions/versions.ts";
import { clocksMs } from "../../faults/faults.ts";
import { usOf } from "../../faults/link_rules.ts";
import { pastOf } from "../../simulation/checkers/causality.ts";
import { writesIn } from "../../simulation/checkers/checker.ts";
import { mustHaveRead } from "../../simulation/checkers/deleted_stays_deleted.ts";
import type { Holding } from "../../simulation/healing.ts";
import type { Scenario } from "../../simulation/scenario/scenario.ts";
import {
  type History,
  isWrite,
  type Operation,
  precedes,
} from "../../simulation/workload/history.ts";

export class OwedWrites {
  private readonly rules: Versioning;
  private readonly owed = new Map<string, Operation[]>();
  /** The ids of each key's deletes, whatever their outcome. */
  private readonly deletes = new Map<string, number[]>();
  /** The ids of the writes that had not ended at `untilUs`. */
  private later: number[] = [];
  private operationsRead = 0;
  private untilUs = 0;
  /** While no disk has lost anything, an owner's own acknowledgement shows that it has a write. */
  private trustsAcks: boolean;
  /** By how much the time in a version may be off. */
  private readonly skewUs: number;

  /** `clockStartUs` gives what the nodes' clocks showed at the start of the run. */
  constructor(
    private readonly scenario: Scenario,
    private readonly history: History,
    private readonly clockStartUs: () => number,
  ) {
    const { config, faults, order } = scenario;
    this.rules = versioning(config.mode);
    this.trustsAcks = config.durability === "commit";
    this.skewUs = order === undefined ? usOf(clocksMs(faults)) : Infinity;
  }

  /** Call it when an owner may have lost what was verified. The next {@link extendTo} adds all writes. */
  startOver(): void {
    this.trustsAcks = false;
    this.owed.clear();
    this.deletes.clear();
    this.later = [];
    this.operationsRead = 0;
  }

  /** The keys that have an owed write. */
  keys(): MapIterator<string> {
    return this.owed.keys();
  }

  /** Adds the writes that were acknowledged by that time. Those that were verified stay so. */
  extendTo(untilUs: number): void {
    this.untilUs = untilUs;
    this.readHistory();
    const writes = this.later.map((id) => this.history.get(id));
    this.later = writes.filter(({ endedAt }) => endedAt > untilUs).map(({ id }) => id);
    for (const write of writes) {
      if (this.wasAcknowledged(write)) append(this.owed, write.key, write);
    }
  }

  /** Whether every owner holds the key's owed writes or their successors. Then they are owed no more. */
  verify(key: string, holdings: readonly Holding[]): boolean {
    this.readHistory();
    const writes = this.owed.get(key) ?? [];
    const areHeld = holdings.every((owner) => this.holdsAll(owner, writes, holdings));
    if (areHeld) this.owed.delete(key);
    return areHeld;
  }

  private readHistory(): void {
    while (this.operationsRead < this.history.size) {
      const operation = this.history.get(++this.operationsRead);
      if (isWrite(operation)) this.later.push(operation.id);
      if (operation.kind === "delete") append(this.deletes, operation.key, operation.id);
    }
  }

  private holdsAll(
    owner: Holding,
    owed: readonly Operation[],
    holdings: readonly Holding[],
  ): boolean {
    if (owner.siblings === null) return false;
    const writes = owed.filter(({ acks }) => !this.trustsAcks || !acks.includes(owner.node));
    const held = writesIn(owner, this.history);
    if (this.rules.isExact && this.hasDeletedValue(held, writes)) return false;
    const oldest = writes.reduce((least, { id }) => Math.min(least, id), Infinity);
    const superseded = pastOf(this.history, held, oldest);
    return writes.every((write) =>
      held.includes(write.id) || superseded.has(write.id) ||
      this.holdsUnlistedSuccessor(owner, write, holdings)
    );
  }

  /**
   * The history does not list every successor: a tombstone does not tell which delete made it, and in
   * the mode `lww` a put replaces values that its client never saw. In those cases, an owner passes if
   * it lacks no version of another owner that could stand for the write.
   */
  private holdsUnlistedSuccessor(
    { siblings }: Holding,
    write: Operation,
    holdings: readonly Holding[],
  ): boolean {
    const own = siblings ?? [];
    const hasOnlyOlder = own.every((version) => this.isOlder(version, write));
    const mayBeReplaced = !this.rules.isExact && !hasOnlyOlder;
    if (!mayBeReplaced && !this.mayBeDeleted(write)) return false;
    const merged = holdings.reduce(
      (all, other) => this.rules.merge(all, other.siblings ?? []),
      own,
    );
    const lacking = merged.filter(({ dot }) =>
      own.every((each) => compareDots(each.dot, dot) !== 0)
    );
    return lacking.every((version) => !hasOnlyOlder && !this.mayBeOwed(version));
  }

  /** Whether one of the values is still there although one of these writes has deleted it. */
  private hasDeletedValue(held: readonly number[], writes: readonly Operation[]): boolean {
    const deletes = writes.filter(({ kind }) => kind === "delete");
    const seen = pastOf(this.history, deletes.map(({ id }) => id), Math.min(...held));
    return held.some((id) =>
      seen.has(id) ||
      deletes.some((each) => each.blind && mustHaveRead(each, this.history.get(id), this.scenario))
    );
  }

  private isOlder(version: Version, write: Operation): boolean {
    const put = this.putOf(version);
    if (put !== undefined) return precedes(put, write);
    return version.stampUs - this.clockStartUs() + this.skewUs < write.startedAt;
  }

  /** A tombstone tells only when it was made, so that of a delete in progress counts too. */
  private mayBeOwed(version: Version): boolean {
    const put = this.putOf(version);
    if (put !== undefined) return this.wasAcknowledged(put);
    return version.stampUs - this.clockStartUs() - this.skewUs <= this.untilUs;
  }

  /** True also for a delete itself. */
  private mayBeDeleted(write: Operation): boolean {
    const found = this.deletes.get(write.key)?.findLast((id) => {
      const deletion = this.history.get(id);
      return deletion.outcome === "ok" ? !precedes(deletion, write) : deletion.outcome !== "failed";
    });
    return found !== undefined;
  }

  private wasAcknowledged({ outcome, endedAt }: Operation): boolean {
    return outcome === "ok" && endedAt <= this.untilUs;
  }

  /** Undefined for a tombstone. */
  private putOf({ value }: Version): Operation | undefined {
    const id = value === null ? undefined : this.history.writerOf(value);
    return id === undefined ? undefined : this.history.get(id);
  }
}

function append<T>(lists: Map<string, T[]>, key: string, item: T): void {
  const list = lists.get(key);
  if (list === undefined) lists.set(key, [item]);
  else list.push(item);
}
