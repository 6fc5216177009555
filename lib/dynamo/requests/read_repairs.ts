/**
 * Read repair (SOSP 2007, section 5): when a read finds a stale primary, the coordinator sends that
 * replica the merged record.
 *
 * Until the replica has stored the record, every read of a popular key finds it stale again. A
 * repair for each read would load a slow replica even more. So a coordinator has at most one repair
 * under way for each replica and key.
 */
import type { Conversation } from "../conversations.ts";
import type { NodeContext } from "../node_context.ts";
import { withEra } from "../repair/era.ts";
import type { NodeId } from "../types/ids.ts";
import type { GetCoordinator } from "./get_coordinator.ts";

export class ReadRepair {
  readonly kind = "read-repair";
  constructor(readonly id: number, readonly key: string, readonly to: NodeId) {}
}

export class ReadRepairs {
  /** The repairs of peers' copies that are under way, each as the string `node/key`. */
  private readonly underWay = new Set<string>();

  constructor(private readonly node: NodeContext) {}

  /**
   * Sends a read's merged siblings to a stale replica. The repair may be skipped, for example if
   * too many are under way. The read's conversation must be open.
   */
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
   * True if a read may repair this node's own copy. The node must still own the key, since the
   * range may have moved during the read. And no change of the record may be under way, since that
   * change may bring the missing versions anyway.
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

  /** Ends a repair, whatever its outcome. A later read may repair the same copy again. */
  end({ id, key, to }: ReadRepair): void {
    this.node.conversations.end(id);
    this.underWay.delete(`${to}/${key}`);
  }
}
