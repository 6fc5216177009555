/**
 * Counts the live and the deleted keys on this node's disk, and knows the age of the oldest
 * tombstone. The disk's index does not tell tombstones from values, so a *count* reads every record
 * once, and from then on each change of a record updates the result.
 *
 * The first count reads the pages of the scan that builds the Merkle trees. The census scans the
 * disk itself only if anti-entropy is off, or to count again after a change whose effect on the
 * disk is unknown.
 */
import type { Due } from "../due.ts";
import type { Outbox } from "../outbox.ts";
import { positionOf } from "../ring/position.ts";
import type { ClusterConfig } from "../types/config.ts";
import type { Event } from "../types/events.ts";
import { MICROS_PER_MS } from "../types/ids.ts";
import type { Knobs } from "../types/knobs.ts";
import { isAfter, type KeyPlace } from "../types/records.ts";
import type { Deadlines } from "../util/deadlines.ts";
import type { Siblings } from "../versions/versions.ts";
import { type KeyCounts, type KeyState, stateOf, Tally } from "./tally.ts";

/** After a failure of the disk, the census leaves it alone for this many request timeouts. */
const PAUSE_TIMEOUTS = 5;

interface Context {
  readonly config: ClusterConfig;
  readonly knobs: Knobs;
  readonly out: Outbox;
  readonly deadlines: Deadlines<Due>;
  readonly records: { beingStored(): Iterable<readonly [key: string, before: Siblings]> };
}

/** A count that has not reached the end of the disk. */
interface Count {
  /** The last place that is counted; null at the start. */
  cursor: KeyPlace | null;
  /** `trees` if the pages come from the scan that builds the trees; else the id of the last scan. */
  scan: "trees" | number;
  /**
   * The present states of the keys after the cursor that have changed since the next page was
   * requested. A page is not a snapshot, so it may have the old or the new record of such a key.
   */
  readonly changed: Map<string, KeyState>;
}

export class Census {
  /** The keys that are counted so far; null while the census waits to begin a count. */
  private tally: Tally | null = null;
  private count: Count | null = null;
  /** The keys whose records were damaged when they were to be counted. They count as neither. */
  private readonly unread = new Set<string>();
  private isPaused = false;

  constructor(private readonly node: Context) {}

  /** The result; null until a count has reached the end of the disk. */
  get counts(): KeyCounts | null {
    return this.count === null ? this.tally?.counts ?? null : null;
  }

  start(hasRecords: boolean): void {
    this.tally = new Tally();
    if (!hasRecords) return;
    this.count = { cursor: null, scan: "trees", changed: new Map() };
    if (this.node.config.antiEntropyIntervalMs === 0) this.resume();
  }

  /** Continues the count with a scan of the census's own, or begins a count if none is under way. */
  resume(): void {
    const { out, knobs } = this.node;
    this.isPaused = false;
    this.tally ??= new Tally();
    this.count ??= { cursor: null, scan: 0, changed: new Map() };
    this.count.scan = out.scan("census", {}, this.count.cursor, knobs.pageRecords);
  }

  /** Updates the result after a record was stored. `after` is empty for a removal. */
  onCommitted(key: string, before: Siblings, after: Siblings): void {
    const { count, tally, unread } = this;
    if (count !== null && isAfter({ key, position: positionOf(key) }, count.cursor)) {
      count.changed.set(key, stateOf(after));
      return;
    }
    const wasUnread = unread.size > 0 && unread.delete(key);
    if (!wasUnread) tally?.add(stateOf(before), -1);
    tally?.add(stateOf(after), 1);
  }

  /**
   * Discards the result, and counts again after a pause. The record may have changed from anything
   * to anything: a failed store may have reached the disk, or a damaged record was replaced.
   */
  onUnknownChange(): void {
    this.tally = this.count = null;
    this.unread.clear();
    this.pause();
  }

  /**
   * Counts the page's records after the cursor, if the count follows this scan. The scan for the
   * trees begins anew if the ranges change, so its page may begin, or even end, before the cursor.
   */
  onScanned(scan: Count["scan"], { records, damaged, next }: Event & { kind: "scanned" }): void {
    const { count, tally } = this;
    if (count?.scan !== scan || tally === null) return;
    if (next !== null && !isAfter(next, count.cursor)) return;
    const known = new Map<string, KeyState | "damaged">();
    for (const key of damaged ?? []) known.set(key, "damaged");
    for (const { key, siblings } of records) known.set(key, stateOf(siblings));
    for (const [key, state] of count.changed) known.set(key, state);
    // A scan can see a store before the store is reported, and the report will count that change.
    for (const [key, before] of this.node.records.beingStored()) known.set(key, stateOf(before));
    for (const [key, state] of known) {
      const place = { key, position: positionOf(key) };
      if (!isAfter(place, count.cursor) || (next !== null && isAfter(place, next))) continue;
      if (state === "damaged") this.unread.add(key);
      else tally.add(state, 1);
    }
    count.changed.clear();
    count.cursor = next;
    if (next === null) this.count = null;
    else if (scan !== "trees") this.resume();
  }

  onScanFailed(scan: number): void {
    if (this.count?.scan === scan) this.pause();
  }

  private pause(): void {
    if (this.isPaused) return;
    this.isPaused = true;
    const { config, deadlines, out } = this.node;
    deadlines.add(out.now + PAUSE_TIMEOUTS * config.timeoutMs * MICROS_PER_MS, { kind: "census" });
  }
}
