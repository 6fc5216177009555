/**
 * Replaces a damaged local record with the merge of the other owners' copies. *Every* other owner
 * that was not removed must answer, because any of them may hold the only other copy of a write.
 * Until then, local reads of the record fail, so the key never looks absent.
 *
 * If no copy is found, an owner replaces the record with a mark of the loss
 * (`StoredRecord.isLost`): see "When a disk fails" in docs/design.md.
 */
import type { NodeContext } from "../node_context.ts";
import { type Micros, MICROS_PER_MS, type NodeId } from "../types/ids.ts";
import type { PeerReply } from "../types/peer_messages.ts";
import { merged } from "../versions/sound.ts";
import type { Siblings } from "../versions/versions.ts";
import { PutCoordinator } from "./put_coordinator.ts";

/** Collects the other nodes' copies of one damaged record. */
export class RecordRescue {
  readonly kind = "record-rescue";
  merged: Siblings = [];
  answered = 0;
  failed = 0;
  constructor(readonly id: number, readonly key: string, readonly asked: number) {}
}

export class DamagedRecords {
  private readonly underWay = new Set<string>();
  /**
   * The keys of damaged records that await repair, each with the time when peers were last asked
   * for it (-Infinity if never). Holds at most `damagedMax` keys.
   */
  private readonly damaged = new Map<string, Micros>();

  constructor(private readonly node: NodeContext) {}

  recover(key: string): void {
    const { node } = this;
    if (this.underWay.has(key)) return;
    // Put the repair off while this node coordinates a write of the key. That write may have
    // counted the damaged copy towards W, and may not have reached the other owners yet.
    const isWritten = node.conversations.some((each) =>
      each instanceof PutCoordinator && each.key === key
    );
    if (node.out.guard("rescue-during-put", isWritten)) {
      this.remember(key);
      return;
    }
    this.underWay.add(key);
    const others = this.otherHolders(key);
    if (others.length === 0) {
      this.replace(key, []);
      return;
    }
    this.remember(key, node.out.now);
    const rescue = new RecordRescue(node.out.nextId(), key, others.length);
    const conversation = node.conversations.add(rescue, { kind: "self" });
    for (const other of others) {
      node.calls.ask(conversation, other, { method: "replica.get", key, purpose: "repair" });
    }
  }

  /**
   * Starts the repair of a damaged record, unless peers were asked for it within `patienceMs`.
   * Without the pause, two owners with damaged copies would trigger each other's repair endlessly.
   */
  recoverAfterPause(key: string): void {
    const { out: { now }, config } = this.node;
    const sinceUs = Math.abs(now - (this.damaged.get(key) ?? -Infinity));
    if (sinceUs >= config.patienceMs * MICROS_PER_MS) this.recover(key);
  }

  /** Queues a damaged record for `recoverAgain`, if this node serves it as owner and has room. */
  noteDamaged(key: string): void {
    if (this.node.ownership.isPrimaryOf(key)) this.remember(key);
  }

  /**
   * Tries to repair all queued damaged records; each tick of the scrub calls this. Anti-entropy is
   * not enough: if the other owners have no copy, comparing trees finds no difference.
   */
  recoverAgain(): void {
    for (const key of this.damaged.keys()) this.recover(key);
  }

  /**
   * Returns the nodes to ask for a damaged record: the key's other owners, except removed ones. If
   * there are none, returns all peers, because a former owner or a stand-in may hold the last copy.
   */
  private otherHolders(key: string): readonly NodeId[] {
    const { self, membership, peers } = this.node;
    const primaries = this.node.ownership.primariesOf(key)
      .filter((node) => node !== self && !membership.isGone(node));
    return primaries.length > 0 ? primaries : peers;
  }

  /** Counts one peer's answer about a damaged record. `reply` is null if the call has failed. */
  onReply(rescue: RecordRescue, reply: PeerReply | null): void {
    if (reply?.status === "record") {
      rescue.merged = merged(this.node.versioning, rescue.merged, reply.siblings);
      rescue.answered++;
    } else if (reply?.status === "error" && reply.error.code === "record-damaged") {
      // A peer whose copy is damaged too counts as having answered. Otherwise two owners with
      // damaged copies would wait for each other forever.
      rescue.answered++;
    } else rescue.failed++;
    const haveAllAnswered = rescue.answered === rescue.asked;
    if (haveAllAnswered || rescue.answered + rescue.failed === rescue.asked) {
      this.end(rescue, haveAllAnswered);
    }
  }

  end({ id, key, merged }: RecordRescue, haveAllAnswered: boolean): void {
    const { conversations, out } = this.node;
    const isUnfit = out.guard("rescue-incomplete", !haveAllAnswered) ||
      out.guard("answer-outdated", conversations.hasOutdated(id));
    if (isUnfit) this.onNotRecovered(key);
    else this.replace(key, merged);
    conversations.end(id);
  }

  private replace(key: string, siblings: Siblings): void {
    const { records, out } = this.node;
    if (!records.change(key, { kind: "recover", siblings }, out)) this.onNotRecovered(key);
  }

  /** Ends the repair of a damaged record. `isLost` is true if no copy of the record was found. */
  onRecovered(key: string, isLost: boolean): void {
    this.underWay.delete(key);
    this.damaged.delete(key);
    if (!isLost) this.node.counters.recovered++;
    this.node.out.emit({ type: "recovered", key, ...(isLost ? { isLost } : {}) });
  }

  onNotRecovered(key: string): void {
    this.underWay.delete(key);
    this.remember(key);
  }

  private remember(key: string, askedAt = this.damaged.get(key) ?? -Infinity): void {
    const { damagedMax } = this.node.knobs;
    if (this.damaged.size < damagedMax || this.damaged.has(key)) this.damaged.set(key, askedAt);
  }
}
