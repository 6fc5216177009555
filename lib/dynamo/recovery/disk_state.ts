/**
 * The state of this node's own disk (incarnation and condition): what should be durable, and what
 * is. One save at a time, always of the newest. Only what is durable is told to others.
 */
import type { NodeContext } from "../node_context.ts";
import type { DiskState } from "../types/boot.ts";
import { assert } from "../util/assert.ts";

/** A directory that never belonged to a member has no condition. */
type DiskKnowledge = Pick<DiskState, "incarnation"> & Partial<DiskState>;

export class DiskStateKeeper {
  wanted: DiskKnowledge;
  saved: DiskKnowledge;
  private saving: DiskKnowledge | null = null;

  constructor(private readonly node: NodeContext) {
    const { incarnation, condition, refilled } = node.boot;
    this.saved = condition === undefined
      ? { incarnation }
      : refilled === undefined
      ? { incarnation, condition }
      : { incarnation, condition, refilled };
    this.wanted = this.saved;
  }

  save(change: Partial<DiskState>): void {
    this.wanted = { ...this.wanted, ...change };
    const { wanted: { incarnation }, saved } = this;
    assert(
      incarnation >= saved.incarnation,
      "an incarnation never goes down",
      saved.incarnation,
      incarnation,
    );
    this.saveNext();
  }

  /** The node has registered anew: what it may have forgotten does not matter any more. */
  endRefill(): void {
    const { refilled: _, ...wanted } = this.wanted;
    this.wanted = wanted;
    this.saveNext();
  }

  /** Saves what is not saved yet, now or when the save under way has ended. */
  saveNext(): void {
    const { wanted } = this;
    const { condition } = wanted;
    // A node that is not a member stores nothing: this can wait until it is one.
    if (this.saving !== null || condition === undefined || isSame(wanted, this.saved)) return;
    this.saving = wanted;
    const wasWhole = condition === "recovering" && this.node.past.wasWhole;
    this.node.out.saveDiskState({ ...wanted, condition, ...(wasWhole ? { wasWhole } : {}) });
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
  return a.incarnation === b.incarnation && a.condition === b.condition &&
    a.refilled === b.refilled;
}
