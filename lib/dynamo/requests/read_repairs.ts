/**
 * Read repair (SOSP 2007, section 5): a read has seen that a replica lacks something, and sends it the
 * record.
 *
 * All reads of a popular key see it, for as long as the replica takes to store the record: the slower it
 * is, the more of them. So it is sent the record once, and again only after it has answered.
 */
import type { Conversation } from "../conversations.ts";
import type { NodeContext } from "../node_context.ts";
import { withEra } from "../repair/era.ts";
import type { NodeId } from "../types/ids.ts";
import type { GetCoordinator } from "./get_coordinator.ts";

/** One record on its way to a stale replica. */
export class ReadRepair {
  readonly kind = "read-repair";
  constructor(readonly id: number, readonly key: string, readonly to: NodeId) {}
}

export class ReadRepairs {
  /** Each record that is being sent, as node and key. */
  private readonly underWay = new Set<string>();

  constructor(private readonly node: NodeContext) {}

  /** Sends what the read has merged to a replica that lacks some of it, while the read is open. */
  repair({ id, key, merged: siblings }: GetCoordinator, to: NodeId): void {
    const { node } = this;
    const { era } = node.conversations.get(id) as Conversation;
    if (node.out.guard("answer-outdated", node.conversations.isOutdated(era))) return;
    if (to === node.self ? !this.mayRepairOwn(key) : !this.admit(key, to)) return;
    node.counters.readRepairs++;
    node.out.emit({ type: "read-repair", key, to });
    if (to === node.self) {
      const merge = { kind: "merge", siblings, request: null, hintFor: null } as const;
      node.records.change(key, merge, node.out);
      return;
    }
    const { timeoutMs } = node.config;
    const repair = new ReadRepair(node.out.nextId(), key, to);
    const conversation = node.conversations.add(repair, { kind: "self" });
    const put = { method: "replica.put", key, siblings, purpose: "repair" } as const;
    node.calls.send(conversation, to, withEra(put, era), timeoutMs);
    node.calls.watch(repair.id, node.out.now, timeoutMs);
  }

  /**
   * This node may have given the range up since the read began. And a record that is being changed may
   * be complete after that.
   */
  private mayRepairOwn(key: string): boolean {
    return this.node.ownership.isPrimaryOf(key) && !this.node.records.isBusyWith(key);
  }

  private admit(key: string, to: NodeId): boolean {
    const repair = `${to}/${key}`;
    const { readRepairsMax } = this.node.knobs;
    if (this.underWay.has(repair) || this.underWay.size >= readRepairsMax) return false;
    this.underWay.add(repair);
    return true;
  }

  /** Stored, refused, or without an answer in time: the next read that finds it stale tries again. */
  end({ id, key, to }: ReadRepair): void {
    this.node.conversations.end(id);
    this.underWay.delete(`${to}/${key}`);
  }
}
