/**
 * A disk that was replaced or restored may have held fences, and their receivers may rely on them. So a
 * node fences all its ranges again, until each one's register writer begins a new epoch: under that one
 * no old promise counts. So does a removed node that returns before its ranges have got other owners.
 *
 * The first peer that answers may be behind. Then a higher epoch can be news to the node, and still be the
 * one of its lost fence. It is really new only if the register writer has answered before, without it.
 */
import type { NodeContext } from "../node_context.ts";
import type { Ring } from "../ring/ring.ts";
import type { NodeId } from "../types/ids.ts";

export class LostFences {
  private isDone = false;
  /** Fences may be lost, and some peers have not told their registers yet. */
  private isInDoubt = false;

  /** `heard`: the peers whose views of the membership were merged since the start. */
  constructor(private readonly node: NodeContext, private readonly heard: ReadonlySet<NodeId>) {}

  /** Call it when a peer has told about the membership. Where no range was ever to move, nothing is done. */
  setAgain(): void {
    const { membership, peers, ring, self } = this.node;
    this.isInDoubt = peers.some((peer) => !this.heard.has(peer));
    if (this.isDone || !membership.hadOtherPlans) return;
    this.isDone = true;
    for (const range of ring.rangesOf(self)) this.fence(range);
  }

  /** Whether none is set, and a peer that has not answered yet may know of a move. */
  get mayBeNeeded(): boolean {
    return this.isInDoubt && !this.isDone && this.node.config.gossipIntervalMs !== 0;
  }

  onHeard(): void {
    if (this.isInDoubt) this.setAgain();
  }

  onRing(before: Ring, after: Ring): void {
    if (!this.isInDoubt) return;
    for (const range of after.rangesOf(this.node.self)) {
      const mayBeOld = before.partsOf(after.range(range))
        .map(({ start }) => before.rangeAt(start))
        .some((former) =>
          before.epochOf(former) !== after.epochOf(range) &&
          !this.isNew(after.epochOf(range), before.primaries(former)[0] as NodeId)
        );
      if (mayBeOld) this.fence(range);
    }
    this.setAgain();
  }

  /** Whether the register writer has surely begun the epoch after this node's start. */
  private isNew(epoch: number, registerWriter: NodeId): boolean {
    const { membership, recovery, self } = this.node;
    if (registerWriter !== self) return this.heard.has(registerWriter);
    return !recovery.isRefilled && epoch >= (membership.entry(self)?.epochsFrom ?? 1);
  }

  private fence(range: number): void {
    const { registry, ring } = this.node;
    const { start, end } = ring.range(range);
    registry.mark({ start, end, epoch: ring.epochOf(range), mark: "fenced" });
  }
}
