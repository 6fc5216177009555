/**
 * One range on its way to this node, the receiver (SOSP 2007, section 4.9: bootstrapping a new node),
 * as bookkeeping; `RangeReceiver` asks and listens.
 *
 * It copies what the sender holds while the sender goes on serving; has the sender fence itself; copies
 * what came in between, which is little; makes it durable that it has everything; and asks the range's
 * register writer to advance the register. Where the sender is dead, it copies from every surviving owner
 * instead, and there is no sender to fence.
 *
 * An owner that recovers copies in the same way what another owner holds (`holdings.ts`): nothing is
 * fenced, and no register changes.
 */
import { hexOf, recordDigest, type TreeHash } from "../repair/merkle.ts";
import type { Position } from "../ring/position.ts";
import type { TransferPhase } from "../types/admin.ts";
import type { MissingDisk } from "../types/doubt.ts";
import type { Micros, NodeId } from "../types/ids.ts";
import type { PeerReply } from "../types/peer_messages.ts";
import type { KeyDigest, KeyPlace } from "../types/records.ts";
import { assert } from "../util/assert.ts";

/** Which phases may follow which. Only where no sender is alive to fence is `saving` next to `copying`. */
const NEXT_PHASES: Readonly<Record<TransferPhase, readonly TransferPhase[]>> = {
  reading: ["copying"],
  copying: ["fencing", "saving"],
  fencing: ["closing"],
  closing: ["saving"],
  saving: ["advancing"],
  advancing: [],
};

/** A source lists a key with this while its record is damaged, lost or changing. Two such may well differ. */
const UNKNOWN = hexOf(recordDigest("", []));

export class RangeTransfer {
  readonly kind = "transfer";
  private current: TransferPhase = "reading";
  /** Where the page under way begins; null at the beginning. */
  after: KeyPlace | null = null;
  /** By key, the digest of a source's record that this node already holds. */
  private readonly covered = new Map<string, TreeHash>();
  readonly queue: KeyDigest[] = [];
  /** Keys being fetched. */
  pulling = 0;
  /** A key could not be fetched. */
  hasFailed = false;
  /** Keys copied so far. */
  keys = 0;
  /** Whether it can be asked to fence itself: then it is the only source. */
  readonly isSenderAlive: boolean;
  /** Whose keys are still to be listed in this pass, the current one first. */
  sources: NodeId[];
  /** Whether all was copied from a source whose disk has ever been complete. */
  hasCompleteSource = false;
  /** The missing disks that the sources have named. */
  readonly missing: MissingDisk[] = [];
  /** Goes with every further call of this pass over the source, so that one disk answers them all. */
  sameLife: { readonly listedBy?: number } = {};
  private isSourceIncomplete = false;

  constructor(
    readonly id: number,
    readonly start: Position,
    readonly end: Position,
    readonly epoch: number,
    readonly range: number,
    /** Null when an owner is added without another giving way. */
    readonly sender: NodeId | null,
    sources: readonly NodeId[],
    readonly startedAt: Micros,
    /** The owner that a recovering owner merges the range from; null where the range moves. */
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
    // The sender may have taken writes since the first pass, and then lost its disk. So only the pass
    // behind the fence can show that the range is complete.
    if (phase === "closing") this.hasCompleteSource = false;
    this.current = phase;
  }

  /** The next key to fetch, if fewer than `most` are under way. */
  startPull(most: number): KeyDigest | undefined {
    if (this.pulling >= most) return undefined;
    const next = this.queue.shift();
    if (next !== undefined) this.pulling++;
    assert(this.pulling <= most, "keys under way stay within transferKeysMax", this.pulling, most);
    return next;
  }

  endPull(): void {
    this.pulling--;
    assert(this.pulling >= 0, "keys under way are never negative", this.pulling);
  }

  onOwn(keys: readonly KeyDigest[]): void {
    for (const [key, digest] of keys) this.covered.set(key, digest);
  }

  /** A page of a source's keys: queues those that this node does not hold yet. */
  onPage(
    { keys, next, incomplete, bootNumber, missing = [] }: PeerReply & { status: "keys" },
  ): void {
    // A source that ends its own copy between two pages has not had all for the first.
    if (this.after === null) this.missing.push(...missing);
    this.isSourceIncomplete ||= incomplete === true;
    if (bootNumber !== undefined) this.sameLife = { listedBy: bootNumber };
    this.after = next;
    for (const entry of keys) {
      if (entry[1] === UNKNOWN || this.covered.get(entry[0]) !== entry[1]) this.queue.push(entry);
    }
  }

  /** All keys of the current source are here. */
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

  /** Whether all keys of the page that has arrived are here. */
  get isPageDone(): boolean {
    return this.queue.length === 0 && this.pulling === 0;
  }
}

/** One key being fetched from a source. */
export class KeyPull {
  readonly kind = "key-pull";
  constructor(
    readonly id: number,
    readonly transfer: number,
    readonly source: NodeId,
    readonly key: string,
    readonly digest: TreeHash,
  ) {}
}
