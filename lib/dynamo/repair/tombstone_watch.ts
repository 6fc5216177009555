/**
 * Watches the keys that are being reaped (`reaping.ts`), so that a member can tell whether a key
 * has changed since the ask step. Every change of this node's records passes through
 * `TombstoneWatch` on its way to the Merkle trees. A key under watch has one of three states:
 *
 * - `watched`: the record has not changed since the ask step.
 * - `marked`: the tombstone is on the disk, but is hidden from the tree and its lists of keys.
 * - `dropped`: the tombstone is deleted, and is ignored if a repair brings it again.
 *
 * `marked` and `dropped` exist because owners do not drop at the same moment. Without these states:
 *
 * 1. n1 drops the tombstone, while n2 still has it.
 * 2. Anti-entropy finds the difference, and copies the tombstone back to n1.
 * 3. n2 drops the tombstone, and gets it back from n1. The round has removed nothing.
 *
 * Apart from the drop of a marked tombstone, any change of the record ends the watch. Watches are
 * only in memory. Losing a watch is safe: at worst the tombstone stays for a later round.
 */
import type { Micros } from "../types/ids.ts";
import type { StoredRecord } from "../types/records.ts";
import { sameSiblings, type Siblings } from "../versions/versions.ts";

interface Watched {
  readonly round: string;
  /**
   * The key's tombstone, once it has been read for reaping. Stays empty if the key has a value, or
   * if this node does not own the key.
   */
  readonly tombstone: Siblings;
  state: "watched" | "marked" | "dropped";
}

interface Round {
  readonly since: Micros;
  readonly keys: readonly string[];
}

/** The part of `TreeKeeper` that keeps the Merkle trees in step with the records. */
interface Trees {
  onChange(key: string, before: Siblings, after: Siblings): void;
  onUnknownChange(key: string): void;
}

const NOTHING: Siblings = [];

export class TombstoneWatch {
  private readonly keys = new Map<string, Watched>();
  private readonly rounds = new Map<string, Round>();
  /** The number of keys in all remembered rounds of reaping, even keys that have changed since. */
  private asked = 0;

  /** `trees` is null if anti-entropy is off. `watchedMax` limits the keys being reaped at once. */
  constructor(private readonly trees: Trees | null, private readonly watchedMax: number) {}

  // What is asked ---------------------------------------------------------------------------------

  hasRoom(keys: number): boolean {
    return this.asked + keys <= this.watchedMax;
  }

  /**
   * Begins to watch the keys for a round of reaping, and ends any earlier watches of these keys.
   * `round` must be a name that was never used before. If a duplicate of a request got the same
   * name, this could happen:
   *
   * 1. n1 asks n4, which holds nothing and begins to watch.
   * 2. n4 stores an old value, which ends the watch. n4 sends the value on and drops its copy.
   * 3. A duplicate of n1's request arrives, and begins the watch again.
   * 4. In the mark step, n4 wrongly tells n1 that the key has not changed.
   */
  begin(round: string, keys: readonly string[], now: Micros): void {
    this.asked += keys.length;
    this.rounds.set(round, { since: now, keys });
    for (const key of keys) {
      this.release(key);
      this.keys.set(key, { round, tombstone: NOTHING, state: "watched" });
    }
  }

  /** Remembers the tombstone that was read for a key being reaped, for {@link mark}. */
  noteTombstone(round: string, key: string, tombstone: Siblings): void {
    if (this.isUnchanged(round, key)) this.keys.set(key, { round, tombstone, state: "watched" });
  }

  /** Keeps a key from being reaped in this round, as its record is unexpected or unreadable. */
  end(round: string, key: string): void {
    if (this.isUnchanged(round, key)) this.keys.delete(key);
  }

  /** Returns the keys that a round of reaping began to watch; undefined for a forgotten round. */
  keysOf(round: string): readonly string[] | undefined {
    return this.rounds.get(round)?.keys;
  }

  /**
   * True if the key is still in this round of reaping, so only the reaping can have changed it. A
   * disk write that is still in progress does not count as a change yet.
   */
  isUnchanged(round: string, key: string): boolean {
    return this.keys.get(key)?.round === round;
  }

  /** Takes the key's tombstone out of the Merkle tree, if it is being reaped, ahead of its drop. */
  mark(key: string): void {
    const watched = this.keys.get(key);
    if (watched?.state !== "watched" || watched.tombstone.length === 0) return;
    watched.state = "marked";
    this.trees?.onChange(key, watched.tombstone, NOTHING);
  }

  /**
   * Forgets the rounds of tombstone reaping that began before `since`, or that have no key left.
   *
   * Without the second rule, reaping could starve. A tombstone that one member refuses is asked
   * about again and again, and each new round takes the key from the previous round. If the emptied
   * rounds counted towards `watchedMax`, they could fill a member's limit, and that member would
   * refuse every key.
   */
  forget(since: Micros): void {
    for (const [name, { since: began, keys }] of this.rounds) {
      if (began >= since && keys.some((key) => this.isUnchanged(name, key))) continue;
      this.rounds.delete(name);
      this.asked -= keys.length;
      for (const key of keys) if (this.isUnchanged(name, key)) this.release(key);
    }
  }

  /** Stops reaping the key. A tombstone that is hidden but still on disk returns to the tree. */
  private release(key: string): void {
    const watched = this.keys.get(key);
    this.keys.delete(key);
    if (watched?.state === "marked") this.trees?.onChange(key, NOTHING, watched.tombstone);
  }

  // What becomes of the records -------------------------------------------------------------------

  /** Tells reaping and the Merkle tree of a record's change. `after` is empty for a removal. */
  onCommitted(key: string, before: Siblings, after: Siblings): void {
    const watched = this.keys.get(key);
    const isInTree = watched === undefined || watched.state === "watched";
    if (!isInTree && after.length === 0) {
      watched.state = "dropped";
      return;
    }
    if (watched !== undefined) this.keys.delete(key);
    this.trees?.onChange(key, isInTree ? before : NOTHING, after);
    // A scan that builds the Merkle tree may have missed the removed record before its removal was
    // reported. The tree has then xored out a digest that it never had, so the leaf is read again.
    if (after.length === 0) this.trees?.onUnknownChange(key);
  }

  /**
   * Handles a key whose record on the disk is unknown, as after a failed store or damage. That
   * counts as a change: any reaping of the key ends, and its Merkle leaf is read again.
   */
  onUnknownChange(key: string): void {
    this.keys.delete(key);
    this.trees?.onUnknownChange(key);
  }

  /** True if this node has dropped exactly this tombstone of the key, and still remembers that. */
  isReaped(key: string, siblings: Siblings): boolean {
    const watched = this.keys.get(key);
    return watched?.state === "dropped" && sameSiblings(watched.tombstone, siblings);
  }

  /**
   * Returns the records that anti-entropy may see. Leaves out tombstones in the last steps of
   * reaping, and the empty records that stand for lost records.
   */
  visible(records: readonly StoredRecord[]): readonly StoredRecord[] {
    return records.filter(({ key, isLost }) =>
      !isLost && (this.keys.get(key)?.state ?? "watched") === "watched"
    );
  }
}
