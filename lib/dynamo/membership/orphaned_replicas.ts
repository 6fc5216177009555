/**
 * Drops *orphaned copies*: records without a hint, of keys that this node neither owns nor is
 * planned to own. A former owner has such copies, and so has a stand-in whose hints have ended.
 *
 * An orphaned copy may be one of the W copies with which a write was acknowledged. So the node
 * drops the copy only after each node that owned the key when the copy was found has confirmed that
 * it holds the copy's versions. An owner whose record differs is sent the copy first.
 *
 * The node finds orphaned copies in a *pass*, which scans its disk page by page. A pass is due when
 * the disk may hold such copies, for example after a change of the ring. Passes are repeated until
 * no copy has had to stay. A copy whose last hint has just ended usually needs no scan.
 *
 * A missing disk that has returned offers all its records to their owners in the same way, but
 * keeps the records that it owns (`recovery/copying.ts`).
 */
import type { Mover, Turn } from "../context/record_window.ts";
import type { NodeContext } from "../node_context.ts";
import { withEra } from "../repair/era.ts";
import { hexOf, recordDigest, type TreeHash } from "../repair/merkle.ts";
import type { Ring } from "../ring/ring.ts";
import { type Micros, MICROS_PER_MS, type NodeId } from "../types/ids.ts";
import type { PeerReply } from "../types/peer_messages.ts";
import type { KeyDigest, KeyPlace, StoredRecord } from "../types/records.ts";
import { valueBytes } from "../versions/value_bytes.ts";
import type { Siblings } from "../versions/versions.ts";

/** While the disk is busy, the scan for orphaned copies reads at most one page in this interval. */
const BUSY_PAGE_MS = 250;
/**
 * The most pages of records that may queue in memory, after their hints have ended, until their
 * owners are asked whether they hold them. Further records are left for a scan of the disk to find.
 */
const DELIVERED_PAGES = 4;

/** A call that asks an owner whether it holds some records, or sends it one that it may lack. */
export class OrphanCall {
  readonly kind = "orphan";
  constructor(
    readonly id: number,
    readonly owner: NodeId,
    /** The keys that the owner is asked about, with the digests of the records as found here. */
    readonly keys: readonly KeyDigest[],
    /** The turn on the link, if the call sends a record or asks about one for the last time. */
    readonly turn: Turn | null = null,
  ) {}
}

/** A record that is about to be sent to an owner that lacks it. */
interface Offer {
  readonly listed: KeyDigest;
  readonly owner: NodeId;
}

/** A record that waits for its owners to confirm that they hold it. */
interface Copy {
  readonly record: StoredRecord;
  readonly digest: TreeHash;
  /**
   * This node's era (the counter for reaping tombstones) when the scan of the record's page began,
   * or when the record's hint ended. An owner refuses a copy that is two or more eras old.
   */
  readonly era: number;
  /** The owners that have yet to confirm that they hold the record. */
  readonly waiting: Set<NodeId>;
}

/** A peer's `orphan.check` request, while this node reads its own records of the keys. */
interface Question {
  /** The keys that this node has not yet found to match the peer's, with the peer's digests. */
  readonly missing: Map<string, TreeHash>;
  /** The number of this node's reads for the request that are still under way. */
  looking: number;
}

export class OrphanedReplicas implements Mover<Offer> {
  /**
   * True if the whole disk must be scanned for orphaned copies again. The flag is cleared when such
   * a pass begins, so a change during a pass leads to another whole pass.
   */
  private isDirty: boolean;
  /**
   * True if scans for orphaned copies read whole pages even during an overload, because a node's
   * leave, or the end of a warning of possible data loss, may wait for them. A change of the ring
   * and `offerAll` set the flag. `onHintDone` may clear it, if no other cleanup is pending.
   */
  private isAfterMove = false;
  /** The progress of offering all records to their owners, which happens at most once per boot. */
  private offer: "none" | "under-way" | "done" = "none";
  /** The id of the disk access that reads a page in search of orphaned copies; null if none. */
  private scan: number | null = null;
  private lookedAt: Micros = 0;
  /** This node's era, its counter for reaping tombstones, when the latest page's scan began. */
  private lookedIn = 0;
  /** Where the disk scan for records to drop continues; null for the first page or when idle. */
  private cursor: KeyPlace | null = null;
  /** The records whose owners are being asked to confirm them, by key. The scan waits for these. */
  private readonly copies = new Map<string, Copy>();
  /** The keys whose copies all owners have confirmed, and that the disk is still dropping. */
  private readonly leaving = new Set<string>();
  /** The records that may be orphaned by the end of a hint, until their owners are asked. */
  private readonly delivered = new Map<string, Copy>();
  /**
   * The owners that were down or failed to confirm that they hold a record, so that this node could
   * not drop its own copy. A new disk scan becomes due when one of them is up or has ceased to be a
   * member, but no sooner than `handoffIntervalMs` after the last failure (`gaveUpAt`).
   */
  private readonly awaited = new Set<NodeId>();
  private gaveUpAt: Micros = 0;
  private readonly questions = new Map<number, Question>();

  constructor(private readonly node: NodeContext) {
    // A restart may have cut short a scan for records of keys that this node does not own. So the
    // node scans again if a range may have moved, or if the cluster is large enough for this node
    // to have been a stand-in.
    const { membership, boot, peers, config } = node;
    const mayHaveStoodIn = boot.previous !== undefined && peers.length >= config.n;
    this.isDirty = !membership.isInitial || mayHaveStoodIn;
  }

  /** True if no scan for orphaned copies is due or under way, and no known copy is left to drop. */
  get isClean(): boolean {
    return this.isPassOver &&
      [this.copies, this.leaving, this.delivered, this.awaited].every(({ size }) => size === 0);
  }

  private get isPassOver(): boolean {
    return !this.isDirty && this.cursor === null && this.scan === null;
  }

  onRing(before: Ring, after: Ring): void {
    if (before === after) return;
    this.isDirty = this.isAfterMove = true;
    this.awaited.clear();
    this.delivered.clear();
  }

  /**
   * Queues a record for its owners' confirmation after an attempt to remove one of its hints, if
   * this node neither owns the key nor is planned to. `siblings` are the record's versions on the
   * disk. If the queue is full, requests a scan of the disk instead.
   */
  onHintDone(key: string, siblings: Siblings): void {
    if (siblings.length === 0 || !this.node.ownership.isForeign(key)) return;
    if (this.isClean) this.isAfterMove = false;
    if (this.delivered.size >= DELIVERED_PAGES * this.node.knobs.pageRecords) this.isDirty = true;
    else this.delivered.set(key, this.copyOf({ key, siblings }, this.node.membership.era));
  }

  /** Offers each readable record to its owners, once per boot. Returns true once all confirmed. */
  offerAll(): boolean {
    if (this.offer === "none") {
      this.offer = "under-way";
      this.isDirty = this.isAfterMove = true;
    } else if (this.isClean) this.offer = "done";
    return this.offer === "done";
  }

  /** Requests another scan of the disk, because an orphaned copy may have been left behind. */
  onLeftBehind(): void {
    this.isDirty = true;
  }

  onTick(): void {
    const { node } = this;
    if (this.scan !== null || this.copies.size > 0) return;
    if (this.delivered.size > 0) return this.askAboutDelivered();
    const restUs = node.config.handoffIntervalMs * MICROS_PER_MS;
    const hasRested = Math.abs(node.out.now - this.gaveUpAt) >= restUs;
    const isOver = (id: NodeId): boolean => node.liveness.isUp(id) || !node.membership.isActive(id);
    if (hasRested && [...this.awaited].some(isOver)) {
      this.awaited.clear();
      this.isDirty = true;
    }
    if (this.isPassOver) return;
    // A busy disk slows the scan down but does not stop it. Clients may keep the disk busy for
    // ever, and a node cannot leave until it has dropped its orphaned copies.
    const isTime = Math.abs(node.out.now - this.lookedAt) >= BUSY_PAGE_MS * MICROS_PER_MS;
    if (node.disk.isBusy(node.out.now) && !isTime) return;
    if (this.cursor === null) this.isDirty = false;
    this.nextPage();
  }

  /**
   * Returns how many records to offer to their owners at once: `usual`, or one during and just
   * after an overload. Each may have to be sent to all its owners, so a whole page could renew the
   * overload.
   */
  private batch(usual: number): number {
    return this.node.hedges.isPacing ? 1 : usual;
  }

  private askAboutDelivered(): void {
    for (const [key, copy] of [...this.delivered]) {
      if (this.copies.size === this.batch(this.node.knobs.pageRecords)) break;
      if ([...copy.waiting].some((owner) => this.node.hedges.yieldsTo(owner))) continue;
      this.delivered.delete(key);
      this.copies.set(key, copy);
    }
    this.askOwners();
  }

  private nextPage(): void {
    this.lookedAt = this.node.out.now;
    this.lookedIn = this.node.membership.era;
    const { pageRecords } = this.node.knobs;
    const records = this.isAfterMove ? pageRecords : this.batch(pageRecords);
    this.scan = this.node.out.scan("orphaned-replicas", {}, this.cursor, records);
  }

  onScanned(id: number, records: readonly StoredRecord[], next: KeyPlace | null): void {
    if (id !== this.scan) return;
    this.scan = null;
    this.cursor = next;
    for (const record of records) this.consider(record);
    this.askOwners();
  }

  onScanFailed(id: number): void {
    if (id !== this.scan) return;
    this.scan = null;
    this.isDirty = true;
  }

  /**
   * Queues a scanned record for its owners' confirmation if it is an orphaned copy, or if all
   * records are being offered.
   */
  private consider(record: StoredRecord): void {
    if (!this.mayGo(record) && this.offer !== "under-way") return;
    const copy = this.copyOf(record, this.lookedIn);
    if (copy.waiting.size > 0) this.copies.set(record.key, copy);
  }

  /** True if the record has no hint, and this node neither owns its key nor is planned to. */
  private mayGo({ key, hintFor }: StoredRecord): boolean {
    return hintFor === undefined && this.node.ownership.isForeign(key);
  }

  private copyOf(record: StoredRecord, era: number): Copy {
    const digest = hexOf(recordDigest(record.key, record.siblings));
    const waiting = new Set(this.node.ring.primariesOfKey(record.key));
    waiting.delete(this.node.self);
    return { record, digest, era, waiting };
  }

  private askOwners(): void {
    const { node } = this;
    const byOwner = new Map<NodeId, KeyDigest[]>();
    for (const [key, { digest, waiting }] of this.copies) {
      for (const owner of waiting) {
        const keys = byOwner.get(owner) ?? [];
        keys.push([key, digest]);
        byOwner.set(owner, keys);
      }
    }
    for (const [owner, keys] of byOwner) {
      if (!node.liveness.isUp(owner)) this.giveUp(owner, keys);
      else this.call(owner, keys);
    }
  }

  private call(owner: NodeId, keys: readonly KeyDigest[], turn: Turn | null = null): void {
    const { node } = this;
    const call = new OrphanCall(node.out.nextId(), owner, keys, turn);
    const conversation = node.conversations.add(call, { kind: "self" });
    node.calls.ask(conversation, owner, { method: "orphan.check", keys }, turn?.timeoutMs);
  }

  onReply(call: OrphanCall, reply: PeerReply): void {
    const { id, owner, keys, turn } = call;
    if (reply.status !== "missing" && reply.status !== "stored") return this.onFailed(call);
    this.node.conversations.end(id);
    const missing = new Set(reply.status === "missing" ? reply.keys : []);
    for (const listed of keys) {
      const bytes = valueBytes(this.asked(listed)?.record.siblings ?? []);
      if (!missing.has(listed[0])) {
        if (turn !== null) this.node.recordWindow.end(turn, reply.status === "stored" ? bytes : 0);
        this.confirm(listed, owner);
      } else if (turn === null) this.node.recordWindow.enter(owner, bytes, this, { listed, owner });
      else this.send({ listed, owner }, turn);
    }
  }

  onFailed({ id, owner, keys, turn }: OrphanCall): void {
    this.node.conversations.end(id);
    if (turn !== null) this.node.recordWindow.end(turn, 0);
    this.giveUp(owner, keys);
  }

  /** Returns the record with this key and digest, if its owners are still being asked about it. */
  private asked([key, digest]: KeyDigest): Copy | undefined {
    const copy = this.copies.get(key);
    return copy?.digest === digest ? copy : undefined;
  }

  /**
   * Sends a small record at once, and first asks about a large one again. A new owner confirms
   * nothing until it has heard that it is an owner, and on a slow link that news can be late.
   */
  onTurn(offer: Offer, turn: Turn): void {
    if (turn.share === null) this.send(offer, turn);
    else this.call(offer.owner, [offer.listed], turn);
  }

  private send({ listed, owner }: Offer, turn: Turn): void {
    const { node } = this;
    const copy = this.asked(listed);
    if (copy === undefined) return node.recordWindow.end(turn, 0);
    if (node.out.guard("disk-withheld", node.recovery.offersNothingTo(owner))) {
      node.recordWindow.end(turn, 0);
      return this.giveUp(owner, [listed]);
    }
    const { key, siblings } = copy.record;
    const call = new OrphanCall(node.out.nextId(), owner, [listed], turn);
    const conversation = node.conversations.add(call, { kind: "self" });
    const put = { method: "replica.put", key, siblings, purpose: "repair" } as const;
    node.calls.ask(conversation, owner, withEra(put, copy.era), turn.timeoutMs);
  }

  onPeerDown({ listed, owner }: Offer): void {
    this.giveUp(owner, [listed]);
  }

  private confirm(each: KeyDigest, owner: NodeId): void {
    const { node } = this;
    const copy = this.asked(each);
    if (copy === undefined) return;
    const [key] = each;
    copy.waiting.delete(owner);
    if (node.out.guard("orphan-unconfirmed", copy.waiting.size > 0)) return;
    this.copies.delete(key);
    if (!this.mayGo(copy.record)) return;
    if (node.out.guard("orphan-in-use", this.isMoveUnsaved(key))) return this.onLeftBehind();
    node.counters.orphansDropped++;
    if (node.records.change(key, { kind: "let-go", digest: copy.digest }, node.out)) {
      this.leaving.add(key);
    } else this.isDirty = true;
  }

  /**
   * True if the ring on disk still makes this node the one that changes the owners of the key's
   * range. The node has then not saved the list of owners with which it gave the range up. A crash
   * would undo that move, and make the node an owner again, so the node must keep its copy.
   */
  private isMoveUnsaved(key: string): boolean {
    const { membership, registry, self } = this.node;
    return registry.durable.ring.primariesOfKey(key).find((id) => !membership.isGone(id)) === self;
  }

  /** Notes that the disk has finished its attempt to drop the key's copy, successfully or not. */
  onLetGo(key: string): void {
    this.leaving.delete(key);
  }

  /** Leaves these records for a later disk scan, as `owner` has not confirmed that it has them. */
  private giveUp(owner: NodeId, keys: readonly KeyDigest[]): void {
    for (const each of keys) {
      // The failed call to the owner may stem from an earlier disk scan. It must not affect a
      // record that has changed since, or that the owner has already confirmed that it holds.
      if (this.asked(each)?.waiting.has(owner) !== true) continue;
      this.copies.delete(each[0]);
      this.awaited.add(owner);
      this.gaveUpAt = this.node.out.now;
    }
  }

  // The asked side --------------------------------------------------------------------------------

  /**
   * Answers a peer that offers records, usually to drop its orphaned copies. The answer lists each
   * key for which this node cannot confirm that it holds exactly the peer's versions.
   */
  onAsked(request: number, keys: readonly KeyDigest[]): void {
    const { node } = this;
    // This node confirms only keys that it serves as an owner, and for which its disk is trusted.
    const look = keys.slice(0, this.node.knobs.pageRecords)
      .filter(([key]) => node.ownership.isPrimaryOf(key) && node.ownership.isTrustedFor(key));
    const question = { missing: new Map(keys), looking: look.length };
    this.questions.set(request, question);
    for (const [key] of look) node.records.read(key, { kind: "orphan", request }, node.out);
    this.answer(request, question);
  }

  onRead(request: number, key: string, record: StoredRecord | null): void {
    const question = this.questions.get(request) as Question;
    const own = record === null ? null : hexOf(recordDigest(key, record.siblings));
    if (own === question.missing.get(key)) question.missing.delete(key);
    question.looking--;
    this.answer(request, question);
  }

  private answer(request: number, { missing, looking }: Question): void {
    if (looking > 0) return;
    this.questions.delete(request);
    this.node.out.respond(request, { status: "missing", keys: [...missing.keys()] });
  }
}
