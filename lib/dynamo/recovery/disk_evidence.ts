/**
 * Finds out whether a node runs on a disk that is not its latest, such as an empty disk or a
 * backup. The evidence comes from the data directory that the membership names for the node, if
 * any, and from what peers remember of the node's earlier starts, also in reports of missing disks.
 *
 * A virtual machine that is *reverted* to a snapshot with its memory does not start anew, so it
 * holds no roll call. Its evidence is what peers know of the boot that is still running.
 */
import type { NodeContext } from "../node_context.ts";
import { type RecoveryCause, ROLLED_BACK, SETTLED } from "../types/boot.ts";
import type { Life } from "../types/life.ts";
import type { DiskStateKeeper } from "./disk_state.ts";
import { INCARNATION_MAX, lifeOfDirectory, STARTS_UNHEARD_MAX, verdictOf } from "./lives.ts";
import type { TrustEvent } from "./trust.ts";

export class DiskEvidence {
  constructor(
    private readonly node: NodeContext,
    private readonly disk: DiskStateKeeper,
    private readonly driver: { on(event: TrustEvent): void },
  ) {}

  /**
   * Reports a member's disk as replaced if its membership entry names another data directory, or if
   * the disk is newly admitted and already owns ranges that it lacks. If the entry names no
   * directory, any disk that is not saved as settled is reported.
   */
  judgeDirectory(): void {
    const { membership, boot, self, removal, recovery: { holdings } } = this.node;
    const entry = membership.entry(self);
    if (removal.isRemoved || entry === undefined || !this.node.isMember) return;
    const { dataId } = entry.member;
    if (dataId === undefined ? this.disk.saved.condition !== SETTLED : dataId !== boot.dataId) {
      const life = dataId === undefined ? null : lifeOfDirectory(dataId);
      this.report("replaced", life);
    }
    // A newly admitted node normally owns no range. But a removed node that is admitted again
    // before its ranges have moved still owns them, and must refill them on its new disk.
    if (this.disk.wanted.condition === undefined && holdings.neverComplete.length > 0) {
      const life = lifeOfDirectory(entry.removedData?.at(-1));
      this.report("replaced", life);
    }
  }

  /**
   * Compares this disk with a life (one start of this node) that a peer remembers, and may report
   * the disk as rolled back or replaced. Raises this node's incarnation above the life's if needed.
   * Returns true if the life confirms this disk.
   *
   * A life of the present boot can only reveal a revert. `hasLaterHeartbeat` is true if gossip has
   * brought the life with a higher heartbeat than this node has now.
   */
  assess({ dataId, incarnation, bootNumber, writes }: Life, hasLaterHeartbeat = false): boolean {
    const { actors, boot, membership, out, recovery, self } = this.node;
    const life = { dataId, incarnation, bootNumber, writes };
    const verdict = verdictOf(life, boot);
    if (verdict === "current") this.assessOwnBoot(life, hasLaterHeartbeat);
    if (verdict === "current" || incarnation >= INCARNATION_MAX) return false;
    const entry = membership.entry(self);
    // A peer on an old backup may remember a data directory that this node had when it was once
    // removed. That memory counts as evidence only if this disk is already known to be replaced.
    const isRelevant = !entry?.removedData?.includes(dataId) || recovery.cause === "replaced";
    // A node that founded the cluster alone and restarts on an empty disk may found it anew, with
    // the new directory. `judgeDirectory` sees no mismatch, so only a peer's memory shows the loss.
    const isFoundedAnew = boot.previous === undefined && entry?.version === 1;
    if (isRelevant && verdict === "older") this.report(ROLLED_BACK, life);
    else if (
      isRelevant && verdict === "unrelated" && (isFoundedAnew || recovery.cause === "replaced")
    ) {
      this.report("replaced", life);
    }
    // Raising the incarnation (the counter of starts) hides that the disk is a backup, so that fact
    // is saved first. Otherwise a crash in between would let the backup pass at the next start.
    if (incarnation >= this.disk.wanted.incarnation) {
      this.disk.save({
        incarnation: incarnation + (dataId === boot.dataId ? 1 : STARTS_UNHEARD_MAX),
      });
      if (out.guard("boot-overtaken", true)) actors.onOvertaken(this.disk.wanted.incarnation);
    }
    return isRelevant && verdict === "same";
  }

  /**
   * Reports a revert if a peer knows a higher heartbeat, count of writes or incarnation of this
   * very boot than the node has now. Only the node raises these numbers, none of them falls within
   * a boot, and peers only copy them. So however late a report is, it can be ahead only if the node
   * has gone back. No times are compared, so neither a pause nor a wrong clock looks like a revert.
   */
  private assessOwnBoot(life: Life, hasLaterHeartbeat: boolean): void {
    const { boot, incarnation, out, self, writes } = this.node;
    // An earlier boot may have drawn the same boot number.
    if (life.incarnation < boot.incarnation) return;
    const isAhead = hasLaterHeartbeat || life.writes > writes || life.incarnation > incarnation;
    if (!out.guard("boot-reverted", isAhead)) return;
    const reason = `The machine of ${self} was put back to a snapshot with its memory: a peer ` +
      "knows a later state of this process";
    this.driver.on({ kind: "reverted", reason, life });
  }

  private report(cause: RecoveryCause, life: Life | null): void {
    const guard = cause === ROLLED_BACK ? "disk-rolled-back" : "disk-replaced";
    if (this.node.out.guard(guard, true)) {
      this.driver.on({ kind: "other-disk", cause, life });
    }
  }
}
