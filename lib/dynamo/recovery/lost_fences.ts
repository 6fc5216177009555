/**
 * Replaces the fences that a node may have lost with its disk. A fence is a sender's durable
 * promise to stop serving a range in the present epoch. A forgotten fence can hide a write:
 *
 * 1. A range moves from n3 to n4. n3 stores a fence in epoch 1, and n4 makes its final copy.
 * 2. n3 restarts on an empty disk, and acknowledges a write together with n2, still in epoch 1.
 * 3. Epoch 2 replaces n3 with n4. A read from n4 and the third owner, n1, misses the write.
 *
 * n3 cannot know which ranges it had fenced, so it fences all of them. Each fence holds until the
 * range's register writer begins a new epoch. If no move was ever planned, no fence is needed.
 *
 * An epoch that n3 has not seen is not always new. If a lagging peer reports epoch 1 and another
 * peer then reports epoch 2, the lost fence may have been for epoch 2. So until all peers have
 * answered the roll call, n3 fences each higher epoch too, unless that epoch counts as new: n3
 * first hears of it after the range's first owner has answered, or has just begun it itself.
 *
 * The first owner may have lost its disk too, and so have answered without knowing epoch 2. It then
 * announces that its new epochs start at `epochsFrom` (`registration.ts`), and no lower epoch
 * counts as new. Until n3 hears of that, it takes epoch 2 for new: hole 8 in docs/guarantees.md.
 */
import type { NodeContext } from "../node_context.ts";
import type { Ring } from "../ring/ring.ts";
import type { NodeId } from "../types/ids.ts";

export class LostFences {
  /**
   * What this node last decided about its fences (promises to stop serving a range) in this run.
   *
   * - `kept`: the disk is not known to be replaced or rolled back, or the node has yet to learn the
   *   membership and act on that.
   * - `not-needed`: the disk was replaced or rolled back, but at the time of the decision no move
   *   of a range was known to have been planned.
   * - `set`: the disk was replaced or rolled back, and the node has fenced its ranges again.
   */
  private fences: "kept" | "not-needed" | "set" = "kept";

  constructor(private readonly node: NodeContext) {}

  /**
   * Stops serving each owned range until its next epoch, if a move may ever have been planned: the
   * lost disk may have held a promise to stop. Call this once the membership is known.
   */
  setAgain(): void {
    const { membership, ring, self } = this.node;
    this.fences = this.node.out.guard("fences-lost", membership.hadOtherPlans)
      ? "set"
      : "not-needed";
    if (this.fences === "set") { for (const range of ring.rangesOf(self)) this.fence(range); }
  }

  /** Stops serving each owned range for which a lost disk may have held a promise to stop. */
  onRing(before: Ring, after: Ring): void {
    const { recovery: { holdings, rollCall }, self } = this.node;
    const mayLackFences = this.fences !== "kept" && rollCall.state !== "closed";
    if (mayLackFences && this.fences === "not-needed") return this.setAgain();
    if (!mayLackFences && holdings.isAllComplete) return;
    for (const range of after.rangesOf(self)) {
      const mayBeFenced = before.partsOf(after.range(range)).some(({ start }) => {
        const former = before.rangeAt(start);
        const [owners, epoch] = [before.primaries(former), after.epochOf(range)];
        // If this node got the range without a transfer, it may have owned the range on an earlier
        // disk, and promised there to stop serving it.
        if (!owners.includes(self) && holdings.isFilling(after.range(range).start)) return true;
        return mayLackFences && before.epochOf(former) !== epoch &&
          !this.isNew(epoch, owners[0] as NodeId);
      });
      if (this.node.out.guard("fences-lost", mayBeFenced)) this.fence(range);
    }
  }

  /**
   * True if version `epoch` of a range's owners counts as written after this node's start.
   * Valid only at the moment when this node first hears of that version.
   */
  private isNew(epoch: number, registerWriter: NodeId): boolean {
    const { membership, recovery, self } = this.node;
    const isAccountedFor = registerWriter === self
      ? !recovery.isUnregistered
      : recovery.rollCall.hasHeard(registerWriter);
    return isAccountedFor && epoch >= (membership.entry(registerWriter)?.epochsFrom ?? 1);
  }

  private fence(range: number): void {
    const { registry, ring } = this.node;
    const { start, end } = ring.range(range);
    registry.mark({ start, end, epoch: ring.epochOf(range), mark: "fenced" });
  }
}
