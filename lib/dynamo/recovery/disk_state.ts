/**
 * Saves the incarnation and the condition of this node's disk. One save runs at a time, and always
 * writes the newest state.
 *
 * Peers are told only what is durable. If a node announced incarnation 8 and crashed before saving
 * it, the next start could use 8 again.
 */
import type { NodeContext } from "../node_context.ts";
import { type DiskCondition, type DiskState, SETTLED } from "../types/boot.ts";
import type { Life, LifeStatus } from "../types/life.ts";
import { assert } from "../util/assert.ts";
import { isFilling, isTrusted, servingOf } from "./trust.ts";

interface DiskKnowledge {
  readonly incarnation: number;
  /** Undefined for a directory that never belonged to a member. */
  readonly condition: DiskCondition | undefined;
}

export class DiskStateKeeper {
  /** The state that should become durable. Its incarnation is never below that of `saved`. */
  wanted: DiskKnowledge;
  saved: DiskKnowledge;
  private saving: DiskKnowledge | null = null;
  /** The number of saves of the membership document that must end before this state is saved. */
  private documentsAwaited = 0;

  constructor(private readonly node: NodeContext) {
    const { incarnation, condition } = node.boot;
    this.wanted = this.saved = { incarnation, condition };
  }

  get life(): Life {
    const { incarnation, writes, boot: { dataId, bootNumber } } = this.node;
    return { dataId, incarnation, bootNumber, writes };
  }

  /** What peers are told of the disk. */
  get status(): LifeStatus {
    if (this.saved.condition === "recovering") return "recovering";
    const serving = servingOf(this.node.recovery.trust);
    const isSettled = isTrusted(serving) && !isFilling(serving) && this.saved.condition === SETTLED;
    return isSettled ? "settled" : "unconfirmed";
  }

  /** True if the condition `SETTLED` is durable, and so is the membership document before it. */
  get isDurablySettled(): boolean {
    return this.saved.condition === SETTLED && this.documentsAwaited === 0 &&
      this.saving === null && isSame(this.wanted, this.saved);
  }

  /**
   * Requests a save. A new condition is written only after the membership document, which holds the
   * disk's age, its incomplete ranges and its fences. In the other order, a crash between the two
   * writes could leave a disk that calls itself settled and has forgotten its fences.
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

  /** Saves what is not saved yet, now or when the save under way has ended. */
  saveNext(): void {
    const { wanted } = this;
    const { incarnation, condition } = wanted;
    if (this.saving !== null || this.documentsAwaited > 0 || isSame(wanted, this.saved)) return;
    // A node that is not a member stores nothing: this can wait until it is one.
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

  /** The save has failed, and `saveNext` tries again. */
  onFailed(): void {
    this.saving = null;
  }
}

function isSame(a: DiskKnowledge, b: DiskKnowledge): boolean {
  return a.incarnation === b.incarnation && a.condition === b.condition;
}
