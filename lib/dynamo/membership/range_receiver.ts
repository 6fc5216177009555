/**
 * Runs the transfers by which this node takes over ranges (SOSP 2007, section 4.9), and the copies
 * that recovery asks for. `range_transfer.ts` describes the phases of a transfer, and
 * `range_listings.ts` is the side of its source. A transfer that fails, or is cut short by a crash,
 * starts again and skips the records that are already equal on both nodes.
 */
import type { Mover, Turn } from "../context/record_window.ts";
import type { Conversation } from "../conversations.ts";
import type { NodeContext } from "../node_context.ts";
import type { TreeHash } from "../repair/merkle.ts";
import type { Interval } from "../ring/ownership.ts";
import type { Position } from "../ring/position.ts";
import type { OwnerStep } from "../ring/ring.ts";
import type { MissingDisk } from "../types/doubt.ts";
import type { NodeId } from "../types/ids.ts";
import type { PeerReply } from "../types/peer_messages.ts";
import type { KeyPlace, StoredRecord } from "../types/records.ts";
import { assert } from "../util/assert.ts";
import { replyBytes } from "../versions/message_bytes.ts";
import { digestsWithin, RangeListings, scanRange } from "./range_listings.ts";
import { exactRange } from "./range_requests.ts";
import { KeyPull, RangeTransfer } from "./range_transfer.ts";
import type { RegisterWriter } from "./register_writer.ts";

/** The part of recovery that counts missing disks, and is told when its copies end or fail. */
interface RecoveryPart {
  readonly copying: {
    missingIn(start: Position): MissingDisk[];
    onListed(range: Interval, peer: NodeId, missing: readonly MissingDisk[]): void;
    count(range: Interval, seen: readonly MissingDisk[]): void;
  };
  onCopied(transfer: RangeTransfer, owner: NodeId, isMerged: boolean): void;
}

/** A listed key whose record a transfer is about to fetch. */
interface WantedKey {
  readonly transfer: RangeTransfer;
  readonly source: NodeId;
  readonly key: string;
  readonly digest: TreeHash;
}

export class RangeReceiver implements Mover<WantedKey> {
  recovery: RecoveryPart | null = null;
  /** The ids of the transfers and recovery copies under way, by the start of their range. */
  private readonly underWay = new Map<Position, number>();
  /** Maps the id of each scan that a transfer makes of this node's disk to the transfer's id. */
  private readonly scans = new Map<number, number>();
  readonly listings: RangeListings;

  constructor(
    private readonly node: NodeContext,
    private readonly registerWriter: RegisterWriter,
  ) {
    this.listings = new RangeListings(node, this);
  }

  /** The transfers under way that move a range to this node, without the copies for recovery. */
  get current(): RangeTransfer[] {
    return [...this.underWay.values()].map((id) => this.find(id).transfer)
      .filter(({ mergedFrom }) => mergedFrom === null);
  }

  /** True if another transfer or recovery copy may begin. */
  get hasRoom(): boolean {
    const { node } = this;
    // A busy disk still allows one transfer, or steady client load could stall a move for ever.
    const most = node.disk.isBusy(node.out.now) ? 1 : node.config.transfersMax;
    return this.underWay.size < most;
  }

  /** Begins transfers of ranges to this node, if there is room and the nodes to copy are up. */
  onTick(): void {
    const { node } = this;
    // A plan that was made without knowing that this node has left may still give it ranges.
    if (!node.membership.isActive(node.self)) return;
    for (const step of node.ring.steps) {
      if (!this.hasRoom) return;
      if (step.receiver !== node.self) continue;
      const { start } = node.ring.range(step.range);
      if (!this.underWay.has(start)) this.begin(step);
    }
  }

  private begin(step: OwnerStep): void {
    const { node } = this;
    const { range, sender } = step;
    const isSenderAlive = sender !== null && node.membership.memberStatus(sender) !== "removed";
    const survivors = node.ring.primaries(range)
      .filter((id) => node.membership.memberStatus(id) !== "removed");
    // Unless data was lost, the owner that hands the range over has every write that it or its
    // predecessors acknowledged. If there is no such owner, or it was removed, the range is copied
    // from all owners that were not removed, because any of them may hold the last copy of a write.
    const sources = isSenderAlive ? [sender] : survivors;
    if (sources.some((source) => !node.liveness.isUp(source))) return;
    this.enter(range, sender, sources);
  }

  /** Begins to copy the range at `start` from `owner` for recovery, unless it is being copied. */
  recover(start: Position, owner: NodeId): void {
    if (this.underWay.has(start)) return;
    this.enter(this.node.ring.rangeAt(start), null, [owner], owner);
  }

  private enter(
    range: number,
    sender: NodeId | null,
    sources: readonly NodeId[],
    mergedFrom: NodeId | null = null,
  ): void {
    const { node } = this;
    const { start, end } = node.ring.range(range);
    const transfer = new RangeTransfer(
      node.out.nextId(),
      start,
      end,
      node.ring.epochOf(range),
      sender,
      sources,
      node.out.now,
      mergedFrom,
    );
    this.underWay.set(start, transfer.id);
    node.conversations.add(transfer, { kind: "self" });
    this.readOwn(transfer, null);
  }

  // Reading ---------------------------------------------------------------------------------------

  private readOwn(transfer: RangeTransfer, after: KeyPlace | null): void {
    this.scans.set(scanRange(this.node, transfer, after), transfer.id);
  }

  /** Handles a scanned page, either for a peer's listing or for one of this node's transfers. */
  onScanned(
    id: number,
    records: readonly StoredRecord[],
    damaged: readonly string[],
    next: KeyPlace | null,
  ): void {
    this.listings.onScanned(id, records, damaged, next);
    const found = this.takeScan(id);
    if (found === undefined) return;
    const { conversation, transfer } = found;
    transfer.onOwn(digestsWithin(records, transfer.start, transfer.end));
    if (next !== null) this.readOwn(transfer, next);
    else {
      transfer.enter("copying");
      this.askPage(conversation, transfer);
    }
  }

  onScanFailed(id: number): void {
    this.listings.refuse(id);
    const found = this.takeScan(id);
    if (found !== undefined) this.end(found.transfer);
  }

  private takeScan(id: number) {
    const transfer = this.scans.get(id);
    this.scans.delete(id);
    return transfer === undefined ? undefined : this.find(transfer);
  }

  // Copying ---------------------------------------------------------------------------------------

  private askPage(conversation: Conversation, transfer: RangeTransfer): void {
    const [source] = transfer.sources;
    if (source === undefined) {
      this.onPassOver(conversation, transfer);
      return;
    }
    const { start, end, epoch, after, mergedFrom, sameLife } = transfer;
    const missing = this.recovery?.copying.missingIn(start) ?? [];
    const own = { ...sameLife, ...(missing.length === 0 ? {} : { missing }) };
    const list = { method: "range.keys", start, end, epoch, after, ...own } as const;
    this.node.calls.ask(
      conversation,
      source,
      mergedFrom === null ? list : { ...list, purpose: "recovery" },
    );
  }

  /** Begins a transfer's next phase, or ends a copy for recovery, after the last source node. */
  private onPassOver(conversation: Conversation, transfer: RangeTransfer): void {
    const { node } = this;
    const { start, end, epoch, sender, mergedFrom } = transfer;
    // A copy made for recovery counts only if the range still has the same ends and the same
    // version (epoch) of its list of owners. A later list may name other owners to copy from.
    if (mergedFrom !== null) this.end(transfer, exactRange(this.node, transfer) !== null);
    else if (transfer.phase === "copying" && transfer.isSenderAlive && sender !== null) {
      transfer.enter("fencing");
      this.node.calls.ask(conversation, sender, { method: "range.fence", start, end, epoch });
    } else {
      transfer.enter("saving");
      // The range may have been split during the transfer. The copy counts only for the parts whose
      // list of owners still has the version (epoch) at which the transfer began.
      for (const part of node.ring.partsOf(transfer)) {
        const range = node.ring.rangeAt(part.start);
        if (node.ring.epochOf(range) !== epoch) continue;
        const { hasCompleteSource, isSenderAlive, missing } = transfer;
        const whole = node.ring.range(range);
        node.recovery.holdings.setComplete(
          hasCompleteSource ? part.start : whole.start,
          hasCompleteSource,
        );
        if (!isSenderAlive) this.recovery?.copying.count(whole, missing);
      }
      const mark = { start, end, epoch, mark: "filled" } as const;
      node.registry.mark(mark, { kind: "filled", transfer: transfer.id });
    }
  }

  /** Asks to be put on the range's list of owners, once the disk records that the copy is done. */
  onFilled(id: number): void {
    const { conversation, transfer } = this.find(id);
    const { start, end, epoch, sender } = transfer;
    transfer.enter("advancing");
    const receiver = this.node.self;
    const step = { method: "range.advance", start, end, epoch, sender, receiver } as const;
    const registerWriter = this.registerWriter.registerWriterOf(this.node.ring.rangeAt(start));
    if (registerWriter === receiver) {
      this.registerWriter.advance(null, receiver, step);
      this.end(transfer);
    } else this.node.calls.ask(conversation, registerWriter, step);
  }

  onReply(conversation: Conversation, transfer: RangeTransfer, reply: PeerReply): void {
    if (reply.status === "keys") {
      transfer.onPage(reply);
      this.pump(conversation, transfer);
    } else if (reply.status === "stored" && transfer.phase === "fencing") {
      transfer.enter("closing");
      transfer.sources = [transfer.sender as NodeId];
      this.askPage(conversation, transfer);
    } else if (reply.status === "membership" && transfer.phase === "advancing") {
      const { start, keys, sender, startedAt } = transfer;
      const range = this.node.ring.rangeAt(start);
      const tookUs = this.node.out.now - startedAt;
      this.node.counters.rangesTaken++;
      this.node.out.emit({ type: "range-taken", range, from: sender, keys, tookUs });
      this.end(transfer);
      this.node.registry.learn(reply.state);
    } else this.end(transfer);
  }

  /**
   * Fetches a page's keys, at most `transferKeysMax` at a time, and then continues the transfer, or
   * ends it if a fetch has failed.
   */
  private pump(conversation: Conversation, transfer: RangeTransfer): void {
    const { node } = this;
    const [source] = transfer.sources;
    while (source !== undefined) {
      if (transfer.pulling > 0 && !node.conversations.hasRoom) break;
      const next = transfer.startPull(node.config.transferKeysMax);
      if (next === undefined) break;
      const [key, digest] = next;
      node.recordWindow.enter(source, transfer.bytesOf(key), this, {
        transfer,
        source,
        key,
        digest,
      });
    }
    if (!transfer.isPageDone) return;
    if (transfer.hasFailed) {
      this.end(transfer);
      return;
    }
    if (transfer.after === null) transfer.onSourceDone();
    this.askPage(conversation, transfer);
  }

  onTurn({ transfer, source, key, digest }: WantedKey, turn: Turn): void {
    const { node } = this;
    const pull = new KeyPull(node.out.nextId(), transfer.id, key, digest, turn);
    const own = node.conversations.add(pull, { kind: "self" });
    const get = { method: "replica.get", key, purpose: "repair" } as const;
    node.calls.ask(own, source, { ...get, ...transfer.sameLife }, turn.timeoutMs);
  }

  onPeerDown(wanted: WantedKey): void {
    this.onKeyOver(wanted.transfer.id, wanted, false);
  }

  onRecord(pull: KeyPull, reply: PeerReply): void {
    // The link is free for the next record while this one is being stored.
    this.node.recordWindow.end(pull.turn, reply.status === "record" ? replyBytes(reply) : 0);
    if (
      reply.status !== "record" ||
      this.node.out.guard("answer-outdated", this.node.conversations.hasOutdated(pull.id))
    ) {
      this.finishPull(pull, false);
      return;
    }
    const { siblings, doubt: caveat } = reply;
    const pulled = { siblings, pull: pull.id, isLost: caveat === "damaged" };
    const merge = { kind: "merge", request: null, hintFor: null, ...pulled } as const;
    if (!this.node.records.change(pull.key, merge, this.node.out)) this.finishPull(pull, false);
  }

  /** Ends the fetch of a key once its record is stored on this node, or could not be stored. */
  onMerged(id: number, wentWell: boolean): void {
    const pull = this.node.conversations.find(id, KeyPull)?.coordinator;
    if (pull !== undefined) this.finishPull(pull, wentWell);
  }

  finishPull(pull: KeyPull, wentWell: boolean): void {
    this.node.conversations.end(pull.id);
    this.node.recordWindow.end(pull.turn, 0);
    this.onKeyOver(pull.transfer, pull, wentWell);
  }

  private onKeyOver(id: number, { key, digest }: KeyPull | WantedKey, wentWell: boolean): void {
    const { conversation, transfer } = this.find(id);
    transfer.endPull();
    if (wentWell) {
      transfer.onPulled(key, digest);
      this.node.counters.keysTaken++;
    } else transfer.hasFailed = true;
    this.pump(conversation, transfer);
  }

  onFailed(transfer: RangeTransfer): void {
    this.end(transfer);
  }

  /**
   * Ends a transfer, successful or not. If the range still has to move, a later tick starts a new
   * transfer. `isMerged` is true if a recovery copy has merged everything that its source listed,
   * and the range's ends and list of owners are still the same.
   */
  private end(transfer: RangeTransfer, isMerged = false): void {
    const { id, start, mergedFrom } = transfer;
    this.node.conversations.end(id);
    this.underWay.delete(start);
    if (mergedFrom !== null) this.recovery?.onCopied(transfer, mergedFrom, isMerged);
  }

  private find(id: number) {
    const conversation = this.node.conversations.find(id, RangeTransfer);
    assert(conversation !== undefined, "a transfer outlives what it waits for", id);
    return { conversation, transfer: conversation.coordinator };
  }
}
