/**
 * Logs when tombstones, long clocks and hints have expired, so that a node may end them. Checkers
 * excuse what follows from a reaping or from an expired hint, so they must judge those acts too.
 *
 * The log measures with the clock and the settings of the node that decides. It does not trust the
 * dates in the records, because a node that dates a tombstone wrongly would then excuse itself.
 */
import { copyFields } from "../../copy_fields.ts";
import type { ClusterConfig } from "../../dynamo/types/config.ts";
import type { NodeId } from "../../dynamo/types/ids.ts";
import type { Hint, KeyDigest, StoredRecord } from "../../dynamo/types/records.ts";
import { pastOf, type Siblings, type Version } from "../../dynamo/versions/versions.ts";
import { usOf } from "../../faults/link_rules.ts";

/** A node in one of its steps, with the time on its own clock and its own settings. */
export interface NodeMoment {
  readonly node: NodeId;
  readonly clockUs: number;
  readonly config: ClusterConfig;
}

/** Records that a node reaped a key's tombstones or shortened its clocks before that was due. */
interface UndueReaping {
  readonly node: NodeId;
  readonly key: string;
  readonly what: "tombstone" | "clock";
  readonly at: number;
}

export class ExpiryLog {
  /** The number of times that a node has removed a key's tombstones or shortened its clocks. */
  reapings = 0;
  readonly undue: UndueReaping[] = [];
  /** The removal of the tombstone that was the youngest, in virtual time. */
  youngest: (Omit<UndueReaping, "what"> & { readonly ageUs: number }) | null = null;
  /** For each tombstone, when the first node began to store it: by its clock, and in virtual time. */
  private readonly dates = new Map<string, { readonly clockUs: number; readonly at: number }>();
  /** Names each tombstone together with each node that has found it old enough on its disk. */
  private readonly old = new Set<string>();
  /** The versions of each record in which some node has found a clock that is long enough. */
  private readonly long = new Set<string>();
  /** For each key, the nodes that have ordered other owners to reap it. */
  private readonly reapers = new Map<string, readonly NodeId[]>();
  /** Names each node with each key whose record it last began to remove as a non-owner. */
  private readonly handedOver = new Set<string>();
  /** For each hint, the virtual time at which its holder's `hintTtlMs` is over. */
  private readonly hintEnds = new Map<string, number>();

  clone(): ExpiryLog {
    return copyFields<ExpiryLog>(this, new ExpiryLog());
  }

  /** Notes the dates of the new tombstones and hints in a record that a node begins to store. */
  onStoring({ node, clockUs, config }: NodeMoment, record: StoredRecord, at: number): void {
    for (const version of record.siblings) {
      if (version.value !== null) continue;
      const name = nameOf(record.key, version);
      if (!this.dates.has(name)) this.dates.set(name, { clockUs, at });
    }
    for (const hint of record.hintFor ?? []) {
      const name = nameOfHint(node, hint);
      if (!this.hintEnds.has(name)) this.hintEnds.set(name, at + usOf(config.hintTtlMs));
    }
  }

  /** Returns the virtual time at which the holder's hint expires, unless a clock is set. */
  expiryOf(holder: NodeId, hint: Hint): number {
    return this.hintEnds.get(nameOfHint(holder, hint)) ?? 0;
  }

  /**
   * Notes which of the records that a node has read from its disk are due for reaping. A node
   * decides at that moment. The owners drop the records eras later, when its clock may be set back.
   */
  onScanned(moment: NodeMoment, records: readonly StoredRecord[], pastMax: number): void {
    if (moment.config.reapIntervalMs === 0) return;
    for (const { key, siblings } of records) {
      if (siblings.every(({ value }) => value === null)) {
        if (!this.isOld(moment, key, siblings)) continue;
        for (const version of siblings) this.old.add(`${moment.node} ${nameOf(key, version)}`);
      } else if (siblings.some((version) => pastOf(version) >= pastMax)) {
        for (const version of siblings) this.long.add(nameOf(key, version));
      }
    }
  }

  /**
   * True if the newest tombstone is a grace time old. Also true if it is dated more than a grace
   * time ahead, because the node's clock might never reach that date.
   */
  private isOld({ clockUs, config }: NodeMoment, key: string, siblings: Siblings): boolean {
    const graceUs = usOf(config.tombstoneGraceMs);
    const dateOf = (each: Version): number =>
      this.dates.get(nameOf(key, each))?.clockUs ?? each.stampUs;
    const date = Math.max(...siblings.map(dateOf));
    // With last-write-wins, a tombstone is dated after all that it replaces, whatever the clock
    // says.
    const stamps = config.mode === "lww" ? siblings.map(({ stampUs }) => stampUs) : [];
    return clockUs - date >= graceUs || Math.max(date, ...stamps) - clockUs > graceUs;
  }

  onDropOrdered(reaper: NodeId, keys: readonly KeyDigest[]): void {
    for (const [key] of keys) {
      const reapers = this.reapers.get(key) ?? [];
      if (!reapers.includes(reaper)) this.reapers.set(key, [...reapers, reaper]);
    }
  }

  /** Notes that a node begins to remove a record. `isOwner` is what the node's own ring says. */
  onRemoving(node: NodeId, key: string, isOwner: boolean): void {
    if (isOwner) this.handedOver.delete(`${node} ${key}`);
    else this.handedOver.add(`${node} ${key}`);
  }

  /**
   * True if the node removed its record as a stand-in or former owner, which is no reaping. The log
   * of registers may list the node as an owner all the same, as after a restore has undone a move.
   */
  wasHandedOver(node: NodeId, key: string): boolean {
    return this.handedOver.has(`${node} ${key}`);
  }

  /** Logs that an owner has removed these tombstones, by its own decision or on an order. */
  onRemoved(node: NodeId, key: string, siblings: Siblings, at: number): void {
    this.reapings++;
    const isDue = [node, ...this.reapers.get(key) ?? []].some((reaper) =>
      siblings.every((version) => this.old.has(`${reaper} ${nameOf(key, version)}`))
    );
    if (!isDue) this.undue.push({ node, key, what: "tombstone", at });
    const ageUs = at -
      Math.max(...siblings.map((each) => this.dates.get(nameOf(key, each))?.at ?? 0));
    if (ageUs < (this.youngest?.ageUs ?? Infinity)) this.youngest = { node, key, at, ageUs };
  }

  /** Logs that a node has cleared the clocks of these versions. */
  onShortened(node: NodeId, key: string, siblings: Siblings, at: number): void {
    this.reapings++;
    const isDue = siblings.some((version) => this.long.has(nameOf(key, version)));
    if (!isDue) this.undue.push({ node, key, what: "clock", at });
  }
}

function nameOf(key: string, { dot, stampUs }: Version): string {
  return `${dot[0]} ${dot[1]} ${stampUs} ${key}`;
}

function nameOfHint(holder: NodeId, { node, since }: Hint): string {
  return `${holder} ${node} ${since}`;
}
