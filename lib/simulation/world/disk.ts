/**
 * A node's disk: its records, operations and faults.
 *
 * A store is durable once it is completed. An operation that a crash interrupts may be lost, done,
 * or after a power loss torn. A damaged record is reported as unreadable, never as absent.
 */
import type { MembershipDocument } from "../../dynamo/membership/membership_state.ts";
import { type Position, positionOf } from "../../dynamo/ring/position.ts";
import type { Boot, DiskCondition, DiskState } from "../../dynamo/types/boot.ts";
import type { NodeId } from "../../dynamo/types/ids.ts";
import type { HintChange, KeyPlace, StoredRecord } from "../../dynamo/types/records.ts";
import { US_PER_MS } from "../../faults/link_rules.ts";
import type { Distribution } from "../../random/latency.ts";
import type { SeededRandom } from "../../random/seeded.ts";
import { type Corruption, damageInScan, DiskDamage } from "./disk_damage.ts";
import {
  type ChangeRequest,
  type DiskAnswer,
  type DiskHealth,
  type DiskOperation,
  type DiskRequest,
  type DiskWatcher,
  HEALTHY,
  isChange,
  NO_SPACE,
  OPERATION_US_MAX,
} from "./disk_operations.ts";
import { PlaceIndex } from "./place_index.ts";

/** The data id of a machine's first disk. */
export const FIRST_DATA_ID = "d1";

/** The state that a starting process finds on its disk. */
type DiskBoot = Omit<Boot, "self">;

export class SimulatedDisk {
  condition: Readonly<DiskHealth> = HEALTHY;
  /** The id of the data directory on this disk. */
  dataId = FIRST_DATA_ID;
  /** The disk's record of its own condition; null until the node has been a member. */
  state: DiskState | null = null;
  /** The node's last start on this disk; null if no process has used the disk. */
  lastBoot: { readonly incarnation: number; readonly bootNumber: number } | null = null;
  /** The number of changes that the disk has stored so far. Each start of a process is one. */
  writes = 0;
  /**
   * How often a key's next write had to draw another actor: its record was replaced or removed, or
   * a store failed.
   */
  actorsRenewed = 0;
  /**
   * A counter that grows whenever a result of {@link peek} may have changed. A clone starts again
   * at 0.
   */
  revision = 0;
  /** The membership document on the disk; null if none was saved. */
  document: MembershipDocument | null = null;
  private readonly records = new Map<string, StoredRecord>();
  private places = new PlaceIndex();
  private readonly damaged = new DiskDamage();
  /** The index of hints by key: the nodes to which each key's record is to be handed. */
  private readonly hints = new Map<string, readonly NodeId[]>();
  /** The index of hints by target: the keys whose records are to be handed to each node. */
  private readonly hinted = new Map<NodeId, PlaceIndex>();

  constructor(
    private readonly loadLatency: Distribution,
    private readonly storeLatency: Distribution,
    private readonly random: SeededRandom,
  ) {}

  clone(): SimulatedDisk {
    const copy = new SimulatedDisk(this.loadLatency, this.storeLatency, this.random.clone());
    copy.condition = this.condition;
    copy.actorsRenewed = this.actorsRenewed;
    copy.copyFrom(this);
    return copy;
  }

  /** Copies the contents of the other disk to this one, which must be empty. */
  private copyFrom(other: SimulatedDisk): void {
    this.dataId = other.dataId;
    this.state = other.state;
    this.lastBoot = other.lastBoot;
    this.writes = other.writes;
    this.document = other.document;
    for (const [key, record] of other.records) this.records.set(key, record);
    this.places = other.places.clone();
    this.damaged.copyFrom(other.damaged);
    for (const [key, nodes] of other.hints) this.hints.set(key, nodes);
    for (const [node, places] of other.hinted) this.hinted.set(node, places.clone());
  }

  /**
   * The disk's data and health, in a form that lets two disks be compared. Leaves out the last
   * start and the number of writes.
   */
  get contents(): readonly unknown[] {
    const { dataId, state, document, records, damaged, hints, condition } = this;
    return [dataId, state, document, records, damaged, hints, condition];
  }

  get refusesNewKeys(): boolean {
    return this.condition.full || this.condition.isAtKeyLimit;
  }

  /** The number of records on the disk, including unreadable ones. */
  get size(): number {
    return this.records.size;
  }

  /** Returns the key's durable record: undefined if there is none, and null if it is unreadable. */
  peek(key: string): StoredRecord | null | undefined {
    return this.damaged.isReadable(key) ? this.records.get(key) : null;
  }

  get hasDamage(): boolean {
    return this.damaged.size > 0;
  }

  /** True if the key's record is damaged, even if it can still be read from the cache. */
  isDamaged(key: string): boolean {
    return !this.damaged.isReadable(key) || this.damaged.isCached(key);
  }

  keys(): Iterable<string> {
    return this.records.keys();
  }

  /** Returns the number of hints for each target node, sorted by node id. */
  hintCounts(): [NodeId, number][] {
    return Array.from(this.hinted, ([node, { size }]): [NodeId, number] => [node, size])
      .sort(([a], [b]) => a < b ? -1 : 1);
  }

  /**
   * Begins a disk operation, and decides whether it will fail. The caller must call `finish` after
   * {@link delayUs}.
   */
  begin(request: DiskRequest): DiskOperation {
    const { full, isAtKeyLimit, loadFailures, storeFailures } = this.condition;
    const changes = isChange(request);
    const chance = changes ? storeFailures : loadFailures;
    let failure: string | null = null;
    let doneAnyway = false;
    if (chance > 0 && this.random.float() < chance) {
      failure = "input/output error";
      doneAnyway = changes && this.random.float() < 0.5;
    } else if (full && changes && request.kind !== "remove") {
      failure = NO_SPACE;
    } else if (isAtKeyLimit && request.kind === "store" && !this.records.has(request.record.key)) {
      failure = NO_SPACE;
    }
    return { request, failure, doneAnyway };
  }

  /** Draws the time that the operation takes, in µs. */
  delayUs({ request }: DiskOperation): number {
    const latency = isChange(request) ? this.storeLatency : this.loadLatency;
    const us = latency.sample(this.random) * US_PER_MS * this.condition.slowness;
    return Math.round(Math.min(us, OPERATION_US_MAX));
  }

  /**
   * Completes a disk operation, and returns the event for the replica. A change is durable from
   * this moment.
   */
  finish(operation: DiskOperation, watcher: DiskWatcher): DiskAnswer {
    const { request, failure } = operation;
    const { id } = request;
    if (isChange(request) && (failure === null || operation.doneAnyway)) {
      this.change(request, watcher);
    }
    if (failure !== null) {
      if (isChange(request)) this.actorsRenewed++;
      const failed = { kind: "storage-failed", id, reason: failure } as const;
      return failure === NO_SPACE ? { ...failed, full: true } : failed;
    }
    switch (request.kind) {
      case "store":
      case "remove":
      case "save":
      case "save-disk-state":
        return { kind: "stored", id, writes: this.writes };
      case "load": {
        if (!this.damaged.isReadable(request.key)) {
          return { kind: "storage-failed", id, reason: "the record is damaged", unreadable: true };
        }
        const loaded = {
          kind: "loaded",
          id,
          record: this.records.get(request.key) ?? null,
        } as const;
        return loaded.record === null && this.refusesNewKeys ? { ...loaded, full: true } : loaded;
      }
      case "scan": {
        const { places, next } = this.places.page(request);
        const keys = places.map(({ key }) => key);
        const damaged = keys.filter((key) => !this.damaged.isReadable(key));
        const cached = keys.filter((key) => request.fromDisk && this.damaged.isCached(key));
        const records = keys.filter((key) => !damaged.includes(key) && !cached.includes(key))
          .map((key) => this.records.get(key) as StoredRecord);
        return {
          kind: "scanned",
          id,
          records,
          ...(cached.length > 0 ? { cached } : {}),
          ...damageInScan(damaged),
          ...(this.refusesNewKeys ? { full: true } : {}),
          next,
        };
      }
      case "scan-hints": {
        const places = this.hinted.get(request.target)?.page(request).places ?? [];
        return { kind: "hints-scanned", id, places };
      }
    }
  }

  /**
   * Decides the fate of the operations that were in progress when the process ended, given in the
   * order of their starts. Each change is stored with a probability of one half. After a power
   * loss, `torn` is the probability that a change leaves an unreadable record.
   */
  interrupt(underWay: readonly DiskOperation[], torn: number, watcher: DiskWatcher): void {
    for (const { request } of underWay) {
      if (!isChange(request)) continue;
      if (request.kind === "save" || request.kind === "save-disk-state") {
        if (this.random.float() < 0.5) this.change(request, watcher);
        continue;
      }
      const key = request.kind === "store" ? request.record.key : request.key;
      if (torn > 0 && this.random.float() < torn) this.damage(key, request.position, watcher);
      else if (this.random.float() < 0.5) this.change(request, watcher);
    }
  }

  /**
   * Damages up to `records` random records. Returns false if the disk has no readable record. With
   * `cached`, the running process can still read them from its cache.
   */
  corrupt({ records, cached }: Corruption, watcher: DiskWatcher): boolean {
    const readable = [...this.records.keys()].filter((key) => this.damaged.isReadable(key));
    if (readable.length === 0) return false;
    for (let left = records; left > 0 && readable.length > 0; left--) {
      const [drawn] = readable.splice(this.random.uint32() % readable.length, 1);
      if (drawn !== undefined) this.damage(drawn, positionOf(drawn), watcher, cached === true);
    }
    return true;
  }

  damage(key: string, position: Position, watcher: DiskWatcher, isCached = false): void {
    const record = this.records.get(key);
    const isLost = record !== undefined && this.damaged.isReadable(key);
    // A torn first write leaves an unreadable record, although no earlier record is lost.
    if (record === undefined) this.put({ key, siblings: [] }, position);
    this.damaged.add(key, isCached);
    this.revision++;
    if (isLost) watcher.destroyed(key, "damaged");
  }

  /**
   * Stores a record directly, bypassing the replica. Mutants use this, and so does the setup of a
   * run.
   */
  overwrite(record: StoredRecord, watcher: DiskWatcher): void {
    this.put(record, positionOf(record.key));
    watcher.committed(record.key, record);
  }

  /** Replaces the disk by an empty one with this data id. */
  wipe(dataId: string, watcher: DiskWatcher): void {
    const lost = [...this.records.keys()];
    this.empty();
    this.document = null;
    this.dataId = dataId;
    this.state = null;
    this.lastBoot = null;
    this.writes = 0;
    watcher.replaced?.();
    for (const key of lost) watcher.destroyed(key, "wiped");
  }

  /** Replaces the disk's contents by those of a backup that was made at `copiedAt`. */
  restore(backup: SimulatedDisk, copiedAt: number, watcher: DiskWatcher): void {
    const readable = [...this.records].filter(([key]) => this.damaged.isReadable(key));
    this.empty();
    this.copyFrom(backup);
    this.damaged.dropCache();
    watcher.replaced?.(copiedAt);
    for (const [key, record] of readable) {
      if (this.peek(key) !== record) watcher.destroyed(key, "restored");
    }
    for (const [key, record] of this.records) {
      if (this.damaged.isReadable(key)) watcher.committed(key, record);
    }
  }

  private empty(): void {
    this.revision++;
    this.records.clear();
    this.places = new PlaceIndex();
    this.damaged.clear();
    this.hints.clear();
    this.hinted.clear();
  }

  /**
   * Records that a process starts on this disk, which durably increases the incarnation. Returns
   * the state that the process finds.
   */
  boot(bootNumber: number): DiskBoot {
    const found = this.bootOver(bootNumber);
    const { incarnation } = found;
    this.lastBoot = { incarnation, bootNumber };
    this.writes++;
    this.revision++;
    this.damaged.dropCache();
    return found;
  }

  /** The id and condition of the data directory, as a joining node reports them. */
  get directory(): { readonly dataId: string; readonly condition?: DiskCondition } {
    const { dataId, state } = this;
    return state === null ? { dataId } : { dataId, condition: state.condition };
  }

  /** The highest incarnation that the disk has stored. */
  get incarnation(): number {
    return Math.max(this.lastBoot?.incarnation ?? 0, this.state?.incarnation ?? 0);
  }

  /**
   * Returns the state that a process would find if it started on this disk, without changing the
   * disk.
   */
  private bootOver(bootNumber: number): DiskBoot {
    const { dataId, state, lastBoot, writes, incarnation: before } = this;
    const incarnation = before + 1;
    return {
      dataId,
      incarnation,
      bootNumber,
      writes,
      ...(lastBoot === null
        ? {}
        : { previous: { incarnation: before, bootNumber: lastBoot.bootNumber } }),
      ...(state === null ? {} : { condition: state.condition }),
      ...(this.document === null ? {} : { membership: this.document }),
      hints: this.hintCounts(),
    };
  }

  private change(request: ChangeRequest, watcher: DiskWatcher): void {
    this.writes++;
    if (request.kind === "save-disk-state") {
      this.state = request.state;
      return;
    }
    if (request.kind === "save") {
      this.document = request.document;
      watcher.saved?.(request.document);
      return;
    }
    if (request.kind === "remove") {
      const { key, position } = request;
      if (this.records.get(key)?.actor !== undefined) this.actorsRenewed++;
      this.revision++;
      this.records.delete(key);
      this.places.delete({ key, position });
      this.damaged.forget(key);
      this.changeHints({ key, position }, { remove: this.hints.get(key) ?? [] });
      watcher.removed(key);
      return;
    }
    const { record, position, hints } = request;
    const { key } = record;
    if (record.actor === undefined && this.records.get(key)?.actor !== undefined) {
      this.actorsRenewed++;
    }
    if (hints !== undefined) this.changeHints({ key, position }, hints);
    this.put(record, position);
    watcher.committed(key, record);
  }

  private put(record: StoredRecord, position: Position): void {
    const { key } = record;
    const { size } = this.records;
    this.revision++;
    this.records.set(key, record);
    this.damaged.forget(key);
    if (this.records.size > size) this.places.add({ key, position });
  }

  private changeHints(place: KeyPlace, { add = [], remove = [] }: HintChange): void {
    for (const node of add) {
      if (!this.hinted.has(node)) this.hinted.set(node, new PlaceIndex());
      this.hinted.get(node)?.add(place);
    }
    for (const node of remove) {
      const places = this.hinted.get(node);
      places?.delete(place);
      if (places?.size === 0) this.hinted.delete(node);
    }
    const nodes = [...new Set([...this.hints.get(place.key) ?? [], ...add])]
      .filter((node) => !remove.includes(node));
    if (nodes.length > 0) this.hints.set(place.key, nodes);
    else this.hints.delete(place.key);
  }
}
