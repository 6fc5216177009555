/**
 * Tracks the transfer of one range to this node, the receiver (SOSP 2007, section 4.9).
 * `RangeReceiver` sends the calls. For the reasons, see "Moving a range" in docs/design.md.
 *
 * A transfer has these phases:
 *
 * 1. `reading`: the receiver reads the digests of the records that it already holds.
 * 2. `copying`: it lists the sender's keys and fetches what differs, while the sender still serves.
 * 3. `fencing`: it asks the sender to fence the range.
 * 4. `closing`: it lists the keys again, and fetches what was written before the fence took effect.
 * 5. `saving`: it stores the mark `filled`, which says that its copy is finished.
 * 6. `advancing`: it asks the register writer for a new epoch in which it is an owner.
 *
 * A node that is copied from is a *source*. If the sender was removed, or no owner gives the range
 * up, all owners that were not removed are sources, and phases 3 and 4 are skipped.
 *
 * A *recovery copy* (`recovery/holdings.ts`) uses phases 1 and 2 to merge what one other owner
 * holds. It sets no fence and changes no register.
 */
import type { Turn } from "../context/record_window.ts";
import { hexOf, recordDigest, type TreeHash } from "../repair/merkle.ts";
import type { Position } from "../ring/position.ts";
import type { TransferPhase } from "../types/admin.ts";
import type { MissingDisk } from "../types/doubt.ts";
import type { Micros, NodeId } from "../types/ids.ts";
import type { PeerReply } from "../types/peer_messages.ts";
import type { KeyDigest, KeyPlace } from "../types/records.ts";
import { assert } from "../util/assert.ts";

/** The phases that may follow each phase of a transfer. `fencing` needs a live sender. */
const NEXT_PHASES: Readonly<Record<TransferPhase, readonly TransferPhase[]>> = {
  reading: ["copying"],
  copying: ["fencing", "saving"],
  fencing: ["closing"],
  closing: ["saving"],
  saving: ["advancing"],
  advancing: [],
};

/**
 * The digest under which a source lists a key whose record is damaged or lost, or is still being
 * stored but may already have been sent or acknowledged. This digest says nothing about the
 * record's versions, so the receiver always fetches such a key.
 */
const UNKNOWN = hexOf(recordDigest("", []));

export class RangeTransfer {
  readonly kind = "transfer";
  private current: TransferPhase = "reading";
  /** Where the source's next page of keys begins; null before its first page and after its last. */
  after: KeyPlace | null = null;
  /**
   * For each key, the digest of a record whose versions this node holds: at first its own record,
   * and later the one listed for its last fetch. A key that a source lists with this digest is
   * skipped, unless the digest is `UNKNOWN`.
   */
  private readonly covered = new Map<string, TreeHash>();
  /** The keys of the current page that have yet to be fetched. */
  readonly queue: KeyDigest[] = [];
  /** The sizes of the current page's large records. */
  private large: ReadonlyMap<string, number> = new Map();
  /** The number of keys that wait for their turn on the link, or are being fetched or stored. */
  pulling = 0;
  /**
   * True if a key could not be fetched or stored. The transfer then ends after the current page.
   */
  hasFailed = false;
  /** The number of records that the transfer has fetched and stored so far. */
  keys = 0;
  /**
   * True if an owner gives the range up, and had not been removed when the transfer began. Only
   * that owner is then copied.
   */
  readonly isSenderAlive: boolean;
  /** The nodes from which the range has yet to be copied in this phase, the current one first. */
  sources: NodeId[];
  /**
   * True once the transfer has copied all keys from a node on which the range was complete: that
   * node's disk counts as having got all the range's data, for example from a complete copy. The
   * range can then become complete here too. `closing` resets the flag, so with a live sender only
   * the final copy counts.
   */
  hasCompleteSource = false;
  /** Disks that the copied nodes report as missing. If too many are, writes may have been lost. */
  readonly missing: MissingDisk[] = [];
  /**
   * The random boot number of the node being copied, as of when it listed its keys. Further
   * listings and fetches carry it, and a source that has restarted refuses them. Otherwise a
   * transfer could take its keys from one disk and their records from an emptier one.
   * `onSourceDone` clears the number.
   */
  sameLife: { readonly listedBy?: number } = {};
  /** True if the node being copied has said that its disk never got the range's complete data. */
  private isSourceIncomplete = false;

  constructor(
    readonly id: number,
    /**
     * Names the range. Its number would not, as ranges are renumbered when one is cut or joined.
     */
    readonly start: Position,
    readonly end: Position,
    readonly epoch: number,
    /** The owner that gives the range up; null if none does, as when an owner copies it again. */
    readonly sender: NodeId | null,
    sources: readonly NodeId[],
    readonly startedAt: Micros,
    /** The peer from which this node recovers a range it owns; null if it takes the range over. */
    readonly mergedFrom: NodeId | null = null,
  ) {
    this.sources = [...sources];
    this.isSenderAlive = sources.some((id) => id === sender);
  }

  get phase(): TransferPhase {
    return this.current;
  }

  enter(phase: TransferPhase): void {
    const { current } = this;
    assert(
      NEXT_PHASES[current].includes(phase),
      "a transfer's phases follow in order",
      current,
      phase,
    );
    const isFenced = current === "closing" || !this.isSenderAlive;
    assert(
      phase !== "saving" || isFenced,
      "a transfer waits for the fence of a live sender",
      this.sender,
    );
    const left = this.queue.length + this.pulling;
    assert(
      phase !== "advancing" || left === 0,
      "a transfer has every key before it advances",
      left,
    );
    // The sender may have taken writes since the first copy, and then lost its disk. So only the
    // copy made after the sender stopped serving can show that the range's data is complete.
    if (phase === "closing") this.hasCompleteSource = false;
    this.current = phase;
  }

  /** Takes the next key to fetch from the queue, if fewer than `most` fetches are under way. */
  startPull(most: number): KeyDigest | undefined {
    if (this.pulling >= most) return undefined;
    const next = this.queue.shift();
    if (next !== undefined) this.pulling++;
    assert(this.pulling <= most, "keys under way stay within transferKeysMax", this.pulling, most);
    return next;
  }

  /** Returns the size of a record of the current page: 0 if it is small. */
  bytesOf(key: string): number {
    return this.large.get(key) ?? 0;
  }

  endPull(): void {
    this.pulling--;
    assert(this.pulling >= 0, "keys under way are never negative", this.pulling);
  }

  onOwn(keys: readonly KeyDigest[]): void {
    for (const [key, digest] of keys) this.covered.set(key, digest);
  }

  /** Takes in a page of a source's keys, and queues those whose records this node may lack. */
  onPage(
    { keys, next, large, incomplete, bootNumber, missing = [] }: PeerReply & { status: "keys" },
  ): void {
    // Reports of missing disks are taken from a node's first page of keys. A node that finishes
    // refilling its own disk between two pages stops reporting them, but it listed its first page
    // before it had all its data.
    if (this.after === null) this.missing.push(...missing);
    this.isSourceIncomplete ||= incomplete === true;
    if (bootNumber !== undefined) this.sameLife = { listedBy: bootNumber };
    this.after = next;
    this.large = new Map(large.map(([key, bytes]) => [key, bytes]));
    for (const entry of keys) {
      if (entry[1] === UNKNOWN || this.covered.get(entry[0]) !== entry[1]) this.queue.push(entry);
    }
  }

  onSourceDone(): void {
    this.sources.shift();
    this.sameLife = {};
    this.hasCompleteSource ||= !this.isSourceIncomplete;
    this.isSourceIncomplete = false;
  }

  onPulled(key: string, digest: TreeHash): void {
    this.covered.set(key, digest);
    this.keys++;
  }

  /**
   * True if no key of the current page is queued or being fetched. Some fetches may have failed.
   */
  get isPageDone(): boolean {
    return this.queue.length === 0 && this.pulling === 0;
  }
}

/** The fetch of one key's record from a source of a transfer. */
export class KeyPull {
  readonly kind = "key-pull";
  constructor(
    readonly id: number,
    readonly transfer: number,
    readonly key: string,
    readonly digest: TreeHash,
    readonly turn: Turn,
  ) {}
}
