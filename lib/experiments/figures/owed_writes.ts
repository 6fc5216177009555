/**
 * Tracks the *owed* writes: those that were acknowledged, but have not yet been seen on all their
 * owners. The figure `recoverMs` ends only when no write is owed.
 *
 * Waiting until the owners' copies are equal would not do. While the load runs, the copies of a hot
 * key may never be equal, and owners that have all lost a write are equal too.
 */
import { compareDots } from "../../dynamo/versions/clock.ts";
import { type Version, type Versioning, versioning } from "../../dynamo/versions/versions.ts";
import { clocksMs } from "../../faults/fault_traits.ts";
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
  /** For each key, the operation ids of its deletes, whether or not they succeeded. */
  private readonly deletes = new Map<string, number[]>();
  /** The ids of the writes that had not ended at `untilUs`, and so are not owed yet. */
  private unfinished: number[] = [];
  private operationsRead = 0;
  /** Writes that were acknowledged by this time are owed. */
  private untilUs = 0;
  /**
   * True if an owner's acknowledgement proves that the owner has the write. That holds if
   * acknowledgements wait for the commit, and until a disk may have lost something.
   */
  private trustsAcks: boolean;
  /** The largest possible error of a version's timestamp, caused by skewed clocks. */
  private readonly skewUs: number;

  /** `clockStartUs` returns the time that the nodes' clocks showed at the start of the run. */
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

  /**
   * Forgets which writes were verified, because an owner may have lost them since. The next call of
   * {@link extendTo} makes every acknowledged write owed again.
   */
  startOver(): void {
    this.trustsAcks = false;
    this.owed.clear();
    this.deletes.clear();
    this.unfinished = [];
    this.operationsRead = 0;
  }

  /** Returns the keys that have a write which has not yet been seen on all their owners. */
  keys(): MapIterator<string> {
    return this.owed.keys();
  }

  /**
   * Adds the writes that were acknowledged by `untilUs` to the owed ones. A write that was already
   * verified is not added again.
   */
  extendTo(untilUs: number): void {
    this.untilUs = untilUs;
    this.readHistory();
    const writes = this.unfinished.map((id) => this.history.get(id));
    this.unfinished = writes.filter(({ endedAt }) => endedAt > untilUs).map(({ id }) => id);
    for (const write of writes) {
      if (this.wasAcknowledged(write)) append(this.owed, write.key, write);
    }
  }

  /**
   * Returns true if every owner holds each owed write of the key, or a version that replaces it. In
   * that case the key's writes stop being owed.
   */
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
      if (isWrite(operation)) this.unfinished.push(operation.id);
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
   * Returns true if the owner may hold a replacement of `write` that the history does not link to
   * it. There are two such cases: a tombstone does not say which delete made it, and in the mode
   * `lww` a put replaces values that its client never saw. The owner then passes, unless it lacks a
   * version of another owner that could be the write or its replacement.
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

  /**
   * Returns true if an owner still holds a value that one of the deletes among `writes` should have
   * removed. `held` lists the ids of the puts whose values the owner holds.
   */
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

  /**
   * Returns true if the version may come from a write that was acknowledged by `untilUs`. A
   * tombstone reveals only when it was made, so the tombstone of a delete that was still in
   * progress counts too.
   */
  private mayBeOwed(version: Version): boolean {
    const put = this.putOf(version);
    if (put !== undefined) return this.wasAcknowledged(put);
    return version.stampUs - this.clockStartUs() - this.skewUs <= this.untilUs;
  }

  /**
   * Returns true if a delete of the same key may have taken effect after `write`, or if `write` is
   * itself a delete.
   */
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

  /** Returns the put that wrote the version, or undefined if the version is a tombstone. */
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
