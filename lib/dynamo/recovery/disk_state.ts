/**
 * Saves the incarnation and the condition of this node's disk. One save runs at a time, and always
 * writes the newest state.
 *
 * Peers are told an incarnation only once it is durable. If a node announced incarnation 8 and
 * crashed before saving it, the next start could use 8 again.
 */
import type { NodeContext } from "../node_context.ts";
import { type DiskCondition, type DiskState, SETTLED } from "../types/boot.ts";
import type { Life, LifeStatus } from "../types/life.ts";
import { assert } from "../util/assert.ts";
import { isFilling, isTrusted, servingOf } from "./trust.ts";

interface DiskKnowledge {
  readonly incarnation: number;
  /** Whether the disk is settled or is recovering data; undefined until the node first sets it. */
  readonly condition: DiskCondition | undefined;
}

export class DiskStateKeeper {
  /** The disk state to be saved. Its incarnation, which orders boots, is never below `saved`'s. */
  wanted: DiskKnowledge;
  saved: DiskKnowledge;
  private saving: DiskKnowledge | null = null;
  /** The number of changes of the disk's condition that wait for the membership to be saved. */
  private documentsAwaited = 0;

  constructor(private readonly node: NodeContext) {
    const { incarnation, condition } = node.boot;
    this.wanted = this.saved = { incarnation, condition };
  }

  get life(): Life {
    const { incarnation, writes, boot: { dataId, bootNumber } } = this.node;
    return { dataId, incarnation, bootNumber, writes };
  }

  /**
   * The status of this disk, as it is reported to peers in gossip and boot checks. Boot checks
   * override the status while the disk may be outdated or has missed a restore from snapshots.
   */
  get status(): LifeStatus {
    if (this.saved.condition === "recovering") return "recovering";
    const serving = servingOf(this.node.recovery.trust);
    const isSettled = isTrusted(serving) && !isFilling(serving) && this.saved.condition === SETTLED;
    return isSettled ? "settled" : "unconfirmed";
  }

  /** True if the disk is saved as settled (not refilling from peers), and no save is pending. */
  get isDurablySettled(): boolean {
    return this.saved.condition === SETTLED && this.documentsAwaited === 0 &&
      this.saving === null && isSame(this.wanted, this.saved);
  }

  /**
   * Requests a save of the disk state. A new condition (settled or recovering) is written only
   * after the membership document, which holds the disk's age, its incomplete ranges and its
   * fences, the promises to stop serving a range. In the other order, a crash between the two
   * writes could leave a disk that is settled but has forgotten its fences. A founder's first disk
   * does not save the document again if the document is already durable.
   */
  save(change: Partial<DiskState>): void {
    const { wanted: earlier, node: { registry, recovery } } = this;
    this.wanted = { ...earlier, ...change };
    const { incarnation, condition } = this.wanted;
    const { incarnation: saved } = this.saved;
    assert(incarnation >= saved, "an incarnation never goes down", saved, incarnation);
    if (
      condition !== earlier.condition && (recovery.trust.age !== "first" || !registry.isDurable)
    ) {
      this.documentsAwaited++;
      registry.save();
      registry.afterwards({ kind: "disk-state" });
    }
    this.saveNext();
  }

  onDocumentSaved(): void {
    this.documentsAwaited--;
    this.saveNext();
  }

  saveNext(): void {
    const { wanted } = this;
    const { incarnation, condition } = wanted;
    if (this.saving !== null || this.documentsAwaited > 0 || isSame(wanted, this.saved)) return;
    // If the incarnation was raised after the start, saving it waits until the disk first becomes
    // settled or recovering. That normally happens when the node becomes a member.
    if (condition === undefined) return;
    this.saving = wanted;
    this.node.out.saveDiskState({ incarnation, condition });
  }

  onSaved(): void {
    assert(this.saving !== null, "only a save that has begun ends");
    this.saved = this.saving;
    this.saving = null;
    this.node.incarnation = this.saved.incarnation;
  }

  /** Records that a save of the disk state has failed. The next `saveNext` tries again. */
  onFailed(): void {
    this.saving = null;
  }
}

function isSame(a: DiskKnowledge, b: DiskKnowledge): boolean {
  return a.incarnation === b.incarnation && a.condition === b.condition;
}
