/**
 * Copies that a node has of keys that it does not own, as a former owner or as a stand-in whose hints
 * have ended. It drops each only after every current owner holds the same (an owner that lacks
 * something is sent it): the copy may be one of the W that a write was acknowledged with.
 *
 * It scans its disk page by page after a restart and after its ranges have changed, and again until a
 * whole pass has found nothing that had to stay. The end of a hint needs no scan.
 *
 * A disk that was missing offers its own records in the same way, and keeps them (`recovery/copying.ts`).
 */
import type { NodeContext } from "../node_context.ts";
import { withEra } from "../repair/era.ts";
import { hexOf, recordDigest, type TreeHash } from "../repair/merkle.ts";
import type { Ring } from "../ring/ring.ts";
import { type Micros, MICROS_PER_MS, type NodeId } from "../types/ids.ts";
import type { PeerReply } from "../types/peer_messages.ts";
import type { KeyDigest, KeyPlace, StoredRecord } from "../types/records.ts";
import type { Siblings } from "../versions/versions.ts";

/** While clients need the disk, at most one page in this time, ms. */
const BUSY_PAGE_MS = 250;
/** So many pages of copies of ended hints wait for their question. A scan finds any further ones. */
const DELIVERED_PAGES = 4;

/** One page's question to one owner. */
export class OrphanCall {
  readonly kind = "orphan";
  constructor(
    readonly id: number,
    readonly owner: NodeId,
    /**
     * The keys asked about, or the one sent because it was missing, with the digests that this node
     * held then.
     */
    readonly keys: readonly KeyDigest[],
  ) {}
}

/** A copy that is kept until its owners confirm that they hold it. */
interface Copy {
  readonly record: StoredRecord;
  readonly digest: TreeHash;
  /** The era before it was read. */
  readonly era: number;
  /** Owners that have not confirmed yet. */
  readonly waiting: Set<NodeId>;
}

/** A question of a former owner, being looked up key by key. */
interface Question {
  /** Keys of which this node may lack something, with the digests that the former owner holds. */
  readonly missing: Map<string, TreeHash>;
  looking: number;
}

export class OrphanedReplicas {
  /** Another pass is due, perhaps while one is under way. */
  private isDirty: boolean;
  /** Ranges have moved since the node was last clean. A leave may wait for the scan, so it is not paced. */
  private isAfterMove = false;
  /** How far the offer of all records has come. Once in a start is enough. */
  private offer: "none" | "under-way" | "done" = "none";
  private scan: number | null = null;
  private lookedAt: Micros = 0;
  private lookedIn = 0;
  private cursor: KeyPlace | null = null;
  private readonly copies = new Map<string, Copy>();
  /** Keys whose copies may go, and are not gone from the disk yet. */
  private readonly leaving = new Set<string>();
  /** Copies whose hints have ended, and that the owners have not been asked about yet. */
  private readonly delivered = new Map<string, Copy>();
  /** Owners for which copies had to stay. The next pass waits until one of them is up. */
  private readonly awaited = new Set<NodeId>();
  private gaveUpAt: Micros = 0;
  private readonly questions = new Map<number, Question>();

  constructor(private readonly node: NodeContext) {
    // After a restart it is not known how far the last pass had come.
    const { membership, boot, peers, config } = node;
    const mayHaveStoodIn = boot.previous !== undefined && peers.length >= config.n;
    this.isDirty = !membership.isInitial || mayHaveStoodIn;
  }

  /** Whether no copy of a range that only others own is known to be here. */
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

  /** The disk has these siblings, and one hint less. */
  onHintDone(key: string, siblings: Siblings): void {
    if (siblings.length === 0 || !this.node.ownership.isForeign(key)) return;
    if (this.isClean) this.isAfterMove = false;
    if (this.delivered.size >= DELIVERED_PAGES * this.node.knobs.pageRecords) this.isDirty = true;
    else this.delivered.set(key, this.copyOf({ key, siblings }, this.node.membership.era));
  }

  /** Begins to offer every record to its owners. True once they all have confirmed. */
  offerAll(): boolean {
    if (this.offer === "none") {
      this.offer = "under-way";
      this.isDirty = this.isAfterMove = true;
    } else if (this.isClean) this.offer = "done";
    return this.offer === "done";
  }

  /** A copy may have been left behind: the disk has to be scanned again. */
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
    // Clients may keep the disk busy for ever, and a node cannot leave before it is clean.
    const isTime = node.out.now - this.lookedAt >= BUSY_PAGE_MS * MICROS_PER_MS;
    if (node.disk.isBusy(node.out.now) && !isTime) return;
    if (this.cursor === null) this.isDirty = false;
    this.nextPage();
  }

  /** Each copy may have to be sent to all its owners at once, which would renew an overload. */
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
   * Records with hints stay until they are delivered, and ranges that this node will own stay as
   * well.
   */
  private consider(record: StoredRecord): void {
    if (!this.mayGo(record) && this.offer !== "under-way") return;
    const copy = this.copyOf(record, this.lookedIn);
    if (copy.waiting.size > 0) this.copies.set(record.key, copy);
  }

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

  private call(owner: NodeId, keys: readonly KeyDigest[]): void {
    const { node } = this;
    const call = new OrphanCall(node.out.nextId(), owner, keys);
    const conversation = node.conversations.add(call, { kind: "self" });
    node.calls.ask(conversation, owner, { method: "orphan.check", keys });
  }

  onReply(call: OrphanCall, reply: PeerReply): void {
    this.node.conversations.end(call.id);
    if (reply.status === "missing") {
      const missing = new Set(reply.keys);
      for (const each of call.keys) {
        if (!missing.has(each[0])) this.confirm(each, call.owner);
        else this.send(each, call.owner);
      }
    } else if (reply.status === "stored") {
      for (const each of call.keys) this.confirm(each, call.owner);
    } else this.giveUp(call.owner, call.keys);
  }

  onFailed(call: OrphanCall): void {
    this.node.conversations.end(call.id);
    this.giveUp(call.owner, call.keys);
  }

  /** The copy that was asked about; undefined when it has changed since. */
  private asked([key, digest]: KeyDigest): Copy | undefined {
    const copy = this.copies.get(key);
    return copy?.digest === digest ? copy : undefined;
  }

  private send(each: KeyDigest, owner: NodeId): void {
    const { node } = this;
    const copy = this.asked(each);
    if (copy === undefined) return;
    const [key] = each;
    const call = new OrphanCall(node.out.nextId(), owner, [each]);
    const conversation = node.conversations.add(call, { kind: "self" });
    const { siblings } = copy.record;
    const put = { method: "replica.put", key, siblings, purpose: "repair" } as const;
    node.calls.ask(conversation, owner, withEra(put, copy.era));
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

  /** True if this node is still the range's register writer on its disk: a crash would undo the move. */
  private isMoveUnsaved(key: string): boolean {
    const { membership, registry, self } = this.node;
    return registry.durable.ring.primariesOfKey(key).find((id) => !membership.isGone(id)) === self;
  }

  /** The disk has dropped the copy, or has failed to. */
  onLetGo(key: string): void {
    this.leaving.delete(key);
  }

  /** The owner did not answer: these copies stay, and are looked at again in the next pass. */
  private giveUp(owner: NodeId, keys: readonly KeyDigest[]): void {
    for (const each of keys) {
      // An answer to an earlier pass says nothing about this one.
      if (this.asked(each)?.waiting.has(owner) !== true) continue;
      this.copies.delete(each[0]);
      this.awaited.add(owner);
      this.gaveUpAt = this.node.out.now;
    }
  }

  // The asked side --------------------------------------------------------------------------------

  /** A former owner asks which of its records hold anything that this owner lacks. */
  onAsked(request: number, keys: readonly KeyDigest[]): void {
    const { node } = this;
    // It cannot confirm keys that it does not own, or for which its disk is not trusted.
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
