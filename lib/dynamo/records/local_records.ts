/**
 * Reads and changes this node's own records. A change loads the record, modifies it and stores it.
 * Each key has one such sequence at a time: two interleaved changes would start from the same
 * record, and one would overwrite the other's siblings.
 *
 * Changes that arrive while their key is busy wait, and are then applied together in one store. So
 * a hot key needs fewer commits than it has writes. Changes are data instead of callbacks, so that
 * a replica can be cloned. Their outcomes are returned as {@link StorageCompletion}s.
 */
import type { Outbox } from "../outbox.ts";
import { isWithin } from "../ring/ownership.ts";
import { type Position, positionOf } from "../ring/position.ts";
import { refusal } from "../types/errors.ts";
import type { StoredRecord } from "../types/records.ts";
import { assert } from "../util/assert.ts";
import { IdTable } from "../util/id_table.ts";
import { merged } from "../versions/sound.ts";
import { sameSiblings, type Siblings, type Versioning, withoutPast } from "../versions/versions.ts";
import { hintChange, withoutHint } from "./hints.ts";
import type { Change, PendingRead, Read, StorageCompletion } from "./record_changes.ts";
import {
  type Applied,
  deliveredBy,
  failures,
  idleWork,
  needsProbe,
  outcomesAhead,
  refusals,
  settle,
  type StoreFailure,
  type Work,
} from "./record_work.ts";
import { caveatOf, isDeleted, isSame, markedIfEmpty } from "./stored_state.ts";
import { type RecordBounds, type RecordOwner, VersionChanges } from "./version_changes.ts";

const NO_SIBLINGS: Siblings = [];

export class LocalRecords {
  private readonly reads = new IdTable<PendingRead>();
  private readonly versions: VersionChanges;
  /**
   * The work on each key that is being changed. Idle entries stay until `addWork` drops them all at
   * once, because frequent deletions from a `Map` are costly: see `util/id_table.ts`.
   */
  private works = new Map<string, Work>();
  private worksBusy = 0;
  /** The work that waits for each open load or store, by the id of that disk access. */
  private readonly workOf = new IdTable<Work>();
  /**
   * How the last disk write of a record failed; null if it succeeded. While this field is set, a
   * write is sent to the replicas only after it is stored. That is because each failure to store a
   * sent write makes this node take new names (actors) in vector clocks, which lengthens them. The
   * exceptions are buffered writes, and a whole batch if one write in it has no other coordinator.
   */
  storeFailure: StoreFailure | null = null;

  constructor(
    private readonly versioning: Versioning,
    bounds: RecordBounds,
    private readonly owner: RecordOwner,
  ) {
    this.versions = new VersionChanges(versioning, bounds, owner);
  }

  /** The number of open reads plus the number of keys that are being changed. */
  get busy(): number {
    return this.reads.size + this.worksBusy;
  }

  isBusyWith(key: string): boolean {
    return (this.works.get(key)?.phase ?? "idle") !== "idle";
  }

  isBusyWithin(start: Position, end: Position): boolean {
    for (const { key, phase } of this.works.values()) {
      if (phase !== "idle" && isWithin(positionOf(key), start, end)) return true;
    }
    return false;
  }

  /** Returns the range's keys still being stored that may already be sent or acknowledged. */
  keysSentWithin(start: Position, end: Position): string[] {
    const keys: string[] = [];
    for (const { key, sent } of this.works.values()) {
      if (sent.length > 0 && isWithin(positionOf(key), start, end)) keys.push(key);
    }
    return keys;
  }

  /**
   * Returns a scanned page with the old siblings, if known, of each record still being stored. A
   * scan can see a store before the store is reported. The Merkle trees apply the change when it is
   * reported, and would apply it twice if the page already had the new siblings.
   */
  asHeard(records: readonly StoredRecord[]): readonly StoredRecord[] {
    if (this.worksBusy === 0) return records;
    return records.map((record) => {
      const work = this.works.get(record.key);
      if (work?.phase !== "storing" || work.before === null) return record;
      return { ...record, siblings: work.before };
    });
  }

  /** Returns each key that is being stored, with the siblings that its record had, if known. */
  *beingStored(): Iterable<readonly [key: string, before: Siblings]> {
    for (const { key, phase, before } of this.works.values()) {
      if (phase === "storing" && before !== null) yield [key, before];
    }
  }

  /**
   * The number of accepted hints that are not on the disk yet. A hint either waits for its key's
   * record, or is in a disk write. A buffered hint is acknowledged before that write ends.
   */
  get hintsBeingStored(): number {
    let sum = this.owner.hints.pending;
    for (const { waiting } of this.works.values()) {
      for (const change of waiting) {
        if ("hintFor" in change && change.hintFor !== null) sum++;
      }
    }
    return sum;
  }

  read(key: string, read: Read, out: Outbox): void {
    const id = out.load(key, positionOf(key));
    const work = this.works.get(key);
    const withSent = read.kind === "request" && read.withSent === true;
    const ahead = (withSent ? work?.sent : work?.buffered) ?? NO_SIBLINGS;
    // A read for a repair or a transfer gets no warning of a lost range. A reply has room for one
    // warning only, and a transfer needs the one that passes on the mark of a lost record.
    const isLost = !withSent && this.owner.ownership.wasNeverComplete(key);
    this.reads.set(id, { key, read, ahead, isLost });
    this.owner.disk.onStart(id, out.now);
  }

  /** Starts the change, or queues it if its key is busy. Returns false if the queue is full. */
  change(key: string, change: Change, out: Outbox): boolean {
    const work = this.works.get(key) ?? this.addWork(key);
    if (work.phase === "idle") {
      work.phase = "loading";
      this.worksBusy++;
      work.waiting = [change];
      this.workOf.set(out.load(key, work.position), work);
      return true;
    }
    if (work.waiting.length >= this.owner.knobs.changesPerKeyMax) return false;
    work.waiting.push(change);
    return true;
  }

  private addWork(key: string): Work {
    if (this.works.size >= this.owner.knobs.worksKept + 2 * this.worksBusy) {
      const busy = new Map<string, Work>();
      for (const work of this.works.values()) if (work.phase !== "idle") busy.set(work.key, work);
      this.works = busy;
    }
    const work = idleWork(key);
    this.works.set(key, work);
    return work;
  }

  /** Marks the key as idle. The key's next change loads the record from the disk again. */
  private end(work: Work): void {
    const { key, position } = work;
    assert(this.works.get(key) === work, "a change ends once", key);
    this.works.set(key, idleWork(key, position));
    this.worksBusy--;
  }

  /** Handles a finished disk read. `full` means that there is no record and no room for one. */
  onLoaded(id: number, record: StoredRecord | null, out: Outbox, full?: true): StorageCompletion[] {
    this.owner.disk.onEnd(id, out.now);
    const waiting = this.reads.take(id);
    if (waiting !== undefined) {
      const { read, key, ahead, isLost } = waiting;
      const done = { kind: "read", read, key, record: this.withAhead(key, record, ahead) } as const;
      const caveat = caveatOf(record, isLost, full);
      const hasCaveat = caveat !== undefined && out.guard(`absent-but-${caveat}`, true);
      return [hasCaveat ? { ...done, caveat } : done];
    }
    const work = this.workOf.take(id);
    if (work === undefined) return [];
    if (record !== null) work.record = record;
    work.stored = work.record;
    if (!out.guard("store-unsure", needsProbe(work, this.storeFailure))) {
      return this.advance(work, out, []);
    }
    this.save(work, work.record, out);
    work.phase = "probing";
    return [];
  }

  onStored(id: number, out: Outbox): StorageCompletion[] {
    this.owner.disk.onEnd(id, out.now);
    const work = this.workOf.take(id);
    if (work === undefined) return [];
    assert(work.record === work.stored, "what is stored is what was applied", work.key);
    // A store that has failed may still reach the disk, but not after a later one has succeeded.
    if (work.before === null || this.storeFailure === "other") this.owner.census.onUnknownChange();
    else this.owner.census.onCommitted(work.key, work.before, work.record.siblings);
    this.storeFailure = null;
    if (work.hints !== null) this.owner.hints.settleChange(work.hints, true);
    if (work.before === null) this.owner.tombstones.onUnknownChange(work.key);
    else {
      this.owner.tombstones.onCommitted(work.key, work.before, work.record.siblings);
      if (work.record.siblings.length === 0) {
        this.versions.formerActors.note(work.key, work.before, work.givenAway);
      }
    }
    return this.advance(work, out, settle(work));
  }

  onFailed(
    id: number,
    reason: string,
    unreadable: boolean,
    out: Outbox,
    isFull = false,
  ): StorageCompletion[] {
    this.owner.disk.onEnd(id, out.now);
    const waiting = this.reads.take(id);
    if (waiting !== undefined) {
      const { key, read } = waiting;
      if (unreadable) this.owner.tombstones.onUnknownChange(key);
      const failed: StorageCompletion = { kind: "read-failed", read, key, reason, unreadable };
      return unreadable ? [failed, { kind: "unreadable", key, reason, read }] : [failed];
    }
    const work = this.workOf.take(id);
    if (work === undefined) return [];
    return work.phase === "loading"
      ? this.onLoadFailed(work, reason, unreadable, out)
      : this.onStoreFailed(work, reason, isFull, out);
  }

  private withAhead(
    key: string,
    record: StoredRecord | null,
    ahead: Siblings,
  ): StoredRecord | null {
    if (ahead.length === 0) return record;
    const siblings = merged(this.versioning, record?.siblings ?? [], ahead);
    return { ...record, key, siblings };
  }

  /**
   * Applies the key's waiting changes, and begins a disk write if any of them needs one.
   * Otherwise completes the changes at once, and marks the key as idle.
   */
  private advance(work: Work, out: Outbox, completions: StorageCompletion[]): StorageCompletion[] {
    while (work.waiting.length > 0) {
      const before = work.record;
      const changes = work.waiting;
      work.waiting = [];
      work.applied = changes.map((change) => this.apply(work, change, out));
      if (work.record !== before) {
        this.save(work, before, out);
        completions.push(...outcomesAhead(work, this.storeFailure));
        return completions;
      }
      completions.push(...settle(work));
    }
    this.end(work);
    return completions;
  }

  private save(work: Work, before: StoredRecord, out: Outbox): void {
    const { key, position, record } = work;
    const hints = hintChange(before, record, deliveredBy(work.applied));
    // The disk's index of hints drops a delivered hint even if the record no longer had it, but the
    // hint counts drop only hints that the record had. A hint can be delivered twice, and counting
    // both could leave another hint undelivered.
    work.hints = hintChange(before, record, []);
    if (work.hints !== null) this.owner.hints.expect(work.hints);
    const isOver = record.hintFor === undefined && record.siblings.length === 0 && !record.isLost;
    if (isOver) work.record = { key, siblings: [] };
    work.givenAway = isOver ? before.actor : undefined;
    work.before = before.siblings;
    work.phase = "storing";
    const id = isOver ? out.remove(key, position, hints) : out.store(record, position, hints);
    work.stored = work.record;
    this.workOf.set(id, work);
    this.owner.disk.onStart(id, out.now);
  }

  private apply(work: Work, change: Change, out: Outbox): Applied {
    switch (change.kind) {
      case "write":
        return this.versions.write(work, change, out);
      case "merge":
        return this.versions.merge(work, change, out);
      case "recover":
        // The damaged record has become readable or has been removed. A node that neither owns the
        // key nor is about to skips the merge, which could bring back a copy that it handed over.
        if (!this.owner.ownership.isForeign(work.key)) {
          return this.versions.merge(work, change, out);
        }
        return { change, context: null, refusal: null };
      case "drop":
        if (!out.guard("drop-of-changed", !isSame(work.record, change.digest))) {
          const { key, siblings } = work.record;
          work.record = { key, siblings: isDeleted(work.record) ? [] : withoutPast(siblings) };
        }
        return { change, context: null, refusal: null };
      case "let-go":
        if (
          !out.guard("orphan-in-use", !this.mayLetGo(work.key)) &&
          !out.guard("orphan-changed", !isSame(work.record, change.digest))
        ) {
          work.record = { key: work.key, siblings: [] };
        }
        return { change, context: null, refusal: null };
      case "rewrite":
        work.record = { ...work.record };
        return { change, context: null, refusal: null };
      case "hint-done":
        // The hint stays if the siblings have changed since they were sent: its node may lack some.
        if (!out.guard("hint-changed", !sameSiblings(work.record.siblings, change.siblings))) {
          work.record = withoutHint(work.record, change.target);
        }
        return { change, context: null, refusal: null };
    }
  }

  /**
   * True if this node may drop its copy of the key: it neither owns the key nor is about to, and no
   * read of the key is open. A read that began while this node owned the key counts as an owner's
   * answer, so it must still find the record. Reads for reaping are ignored: reaping asks again and
   * again until the copy is gone, so those reads could keep the copy for ever.
   */
  private mayLetGo(key: string): boolean {
    for (const [, each] of this.reads.entries()) {
      if (each.key === key && each.read.kind !== "reap") return false;
    }
    return this.owner.ownership.isForeign(key);
  }

  private onLoadFailed(
    work: Work,
    reason: string,
    unreadable: boolean,
    out: Outbox,
  ): StorageCompletion[] {
    const change = work.waiting.find((each) => each.kind === "recover");
    if (unreadable && change !== undefined) {
      work.waiting = work.waiting.filter((each) => each !== change);
      // This node's actor, its name in the damaged record's clocks, is unknown, so none is stored.
      work.record = { key: work.key, siblings: change.siblings };
      if (!this.owner.ownership.isForeign(work.key)) work.record = markedIfEmpty(work.record);
      work.applied = [{ change, context: null, refusal: null }];
      this.save(work, work.record, out);
      work.before = null;
      return [];
    }
    this.end(work);
    if (unreadable) this.owner.tombstones.onUnknownChange(work.key);
    const code = unreadable ? "record-damaged" : "storage-failed";
    const failed = refusals(work, refusal(code, `Cannot read '${work.key}': ${reason}`));
    return unreadable ? [...failed, { kind: "unreadable", key: work.key, reason }] : failed;
  }

  private onStoreFailed(
    work: Work,
    reason: string,
    isFull: boolean,
    out: Outbox,
  ): StorageCompletion[] {
    const { key, waiting, sent } = work;
    if (work.hints !== null) this.owner.hints.settleChange(work.hints, false);
    // The failed write may have reached the disk, so waiting changes must load the record again.
    this.end(work);
    if (sent.length > 0) this.owner.actors.onSentLost();
    this.storeFailure = isFull ? "full" : "other";
    if (!isFull) this.owner.census.onUnknownChange();
    this.owner.tombstones.onUnknownChange(key);
    if (work.phase === "probing" && needsProbe(work, "other")) {
      return refusals(work, refusal("storage-failed", `Cannot store '${key}': ${reason}`));
    }
    for (const change of waiting) this.change(key, change, out);
    return failures(work, reason, isFull);
  }
}
