/**
 * Replaces a damaged record by the merge of what *every* other primary holds: one missing answer
 * could be the one that mattered. Until then its reads fail, and are never taken for absent. If
 * none of them holds anything, the record is given up, and a mark takes its place (`isLost` of
 * `StoredRecord`), so that the key still does not look absent.
 */
import type { NodeContext } from "../node_context.ts";
import { type Micros, MICROS_PER_MS, type NodeId } from "../types/ids.ts";
import type { PeerReply } from "../types/peer_messages.ts";
import { merged } from "../versions/sound.ts";
import type { Siblings } from "../versions/versions.ts";
import { PutCoordinator } from "./put_coordinator.ts";

/** Asks the other holders of one damaged record for their copies. */
export class RecordRescue {
  readonly kind = "record-rescue";
  merged: Siblings = [];
  answered = 0;
  failed = 0;
  constructor(readonly id: number, readonly key: string, readonly asked: number) {}
}

export class DamagedRecords {
  private readonly underWay = new Set<string>();
  /** Damaged records that are still to be replaced, and when the others were last asked for each. */
  private readonly damaged = new Map<string, Micros>();

  constructor(private readonly node: NodeContext) {}

  recover(key: string): void {
    const { node } = this;
    if (this.underWay.has(key)) return;
    // A write that was committed here counts this copy, and may not have reached the others yet.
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

  /** For damage that a peer's repair has found: two damaged owners would set each other off for ever. */
  recoverAfterPause(key: string): void {
    const { out: { now }, config } = this.node;
    const sinceUs = Math.abs(now - (this.damaged.get(key) ?? -Infinity));
    if (sinceUs >= config.patienceMs * MICROS_PER_MS) this.recover(key);
  }

  /** A scan has found a damaged record: it is replaced at the next look. */
  noteDamaged(key: string): void {
    if (this.node.ownership.isPrimaryOf(key)) this.remember(key);
  }

  /**
   * Replaces the damaged records that a scan has found, or that could not be replaced as an owner was
   * away. Nothing else would: where the other owners have nothing, no comparison finds a difference.
   */
  recoverAgain(): void {
    for (const key of this.damaged.keys()) this.recover(key);
  }

  /**
   * The other primaries. A sole primary asks all members: a former owner or a stand-in may have the
   * only copy that is left, and not have handed it over yet.
   */
  private otherHolders(key: string): readonly NodeId[] {
    const { self, membership, peers } = this.node;
    const primaries = this.node.ownership.primariesOf(key)
      .filter((node) => node !== self && !membership.isGone(node));
    return primaries.length > 0 ? primaries : peers;
  }

  /** `reply` is null where the call has failed. */
  onReply(rescue: RecordRescue, reply: PeerReply | null): void {
    if (reply?.status === "record") {
      rescue.merged = merged(this.node.versioning, rescue.merged, reply.siblings);
      rescue.answered++;
    } else if (reply?.status === "error" && reply.error.code === "record-damaged") {
      // It has nothing to give either: each damaged copy would wait for the other.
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

  /** The record is readable again. `isLost`: nobody had anything to replace it. */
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
