/**
 * Replaces the fences that a node may have lost with its disk. A fence is a sender's durable
 * promise to acknowledge no more requests for a range in the present epoch. A forgotten fence can
 * hide a write:
 *
 * 1. A range moves from n3 to n4. n3 stores a fence in epoch 1, and n4 makes its final copy.
 * 2. n3 restarts on an empty disk, and acknowledges a write together with n2, still in epoch 1.
 * 3. Epoch 2 replaces n3 with n4. A read from n1 and n4 misses the write.
 *
 * n3 cannot know which ranges it had fenced, so it fences all of them. Each fence holds until the
 * range's register writer begins a new epoch. If no move was ever planned, no fence is needed.
 *
 * An epoch that n3 has not seen is not always new. If a lagging peer reports epoch 1 and another
 * then reports epoch 2, the lost fence may have been for epoch 2. So until all peers have answered,
 * n3 fences each higher epoch too, unless the register writer has already answered without it.
 */
import type { NodeContext } from "../node_context.ts";
import type { Ring } from "../ring/ring.ts";
import type { NodeId } from "../types/ids.ts";

export class LostFences {
  /**
   * What has become of the fences.
   *
   * - `kept`: no loss of fences is known.
   * - `not-needed`: the disk was replaced, but the membership so far shows no planned move.
   * - `set`: the disk was replaced, and the ranges were fenced again.
   */
  private fences: "kept" | "not-needed" | "set" = "kept";

  constructor(private readonly node: NodeContext) {}

  /** Fences all owned ranges if any may have moved. Call this once peers have sent their views. */
  setAgain(): void {
    const { membership, ring, self } = this.node;
    this.fences = this.node.out.guard("fences-lost", membership.hadOtherPlans)
      ? "set"
      : "not-needed";
    if (this.fences === "set") { for (const range of ring.rangesOf(self)) this.fence(range); }
  }

  onRing(before: Ring, after: Ring): void {
    const { recovery: { holdings, rollCall }, self } = this.node;
    const mayLackFences = this.fences !== "kept" && rollCall.state !== "closed";
    if (mayLackFences && this.fences === "not-needed") return this.setAgain();
    if (!mayLackFences && holdings.isAllComplete) return;
    for (const range of after.rangesOf(self)) {
      const mayBeFenced = before.partsOf(after.range(range)).some(({ start }) => {
        const former = before.rangeAt(start);
        const [owners, epoch] = [before.primaries(former), after.epochOf(range)];
        // This node got the range without a transfer. It may have owned and fenced the range on an
        // earlier disk.
        if (!owners.includes(self) && holdings.isFilling(after.range(range).start)) return true;
        return mayLackFences && before.epochOf(former) !== epoch &&
          !this.isNew(epoch, owners[0] as NodeId);
      });
      if (this.node.out.guard("fences-lost", mayBeFenced)) this.fence(range);
    }
  }

  /** Whether the register writer has surely begun the epoch after this node's start. */
  private isNew(epoch: number, registerWriter: NodeId): boolean {
    const { membership, recovery, self } = this.node;
    if (registerWriter !== self) return recovery.rollCall.hasHeard(registerWriter);
    return !recovery.isUnregistered && epoch >= (membership.entry(self)?.epochsFrom ?? 1);
  }

  private fence(range: number): void {
    const { registry, ring } = this.node;
    const { start, end } = ring.range(range);
    registry.mark({ start, end, epoch: ring.epochOf(range), mark: "fenced" });
  }
}
