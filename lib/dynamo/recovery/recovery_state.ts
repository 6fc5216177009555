/** Builds the part of `/status` that describes a node's recovery. */
import type { NodeContext } from "../node_context.ts";
import type { RecoveryState } from "../types/boot.ts";
import type { Copying } from "./copying.ts";
import type { LossCheck } from "./loss_check.ts";
import type { Restore } from "./restore.ts";

/**
 * Returns the state of the node's recovery for `/status`. The status is `settled` when:
 *
 * - The disk is confirmed as the node's latest or was refilled, and is trusted for all its ranges.
 * - The disk is not listed as missing in an open doubt about lost writes.
 * - After a refill, the node has no range that it has stopped serving, or ranges are moving anyway.
 *
 * A settled node may still be copying ranges after a removal, or copying a lost range. A node that
 * waits for a restore from snapshots is `unconfirmed`. So is a node that serves nothing because its
 * disk seems outdated or has missed a restore.
 */
export function recoveryStateOf(
  node: NodeContext,
  restore: Restore,
  copying: Copying,
  { unchecked, unheard }: LossCheck,
): RecoveryState {
  const { membership, recovery, ring } = node;
  const { doubts, holdings, restoring, waitingFor } = recovery;
  if (restoring !== null) {
    const { waitingFor } = restore;
    const cause = node.hasEmptyDisk ? "replaced" : recovery.cause;
    const otherSide = waitingFor.filter((id) => restore.otherSide.has(id));
    const otherSideField = otherSide.length === 0 ? {} : { otherSide };
    return { status: "unconfirmed", cause, ranges: 0, waitingFor, restoring, ...otherSideField };
  }
  const { neverComplete, copies } = holdings;
  const { trust } = recovery;
  const isDone = trust.state === "confirmed" || trust.state === "refilled";
  const awaitsEpochs = trust.state === "refilled" && membership.hasFences &&
    ring.steps.length === 0;
  const isSettled = isDone && !awaitsEpochs && !holdings.hasCopyFor("new-owner") &&
    !copying.isAwaited;
  const lacksSnapshots = doubts.missing
    .some(({ id, dataId }) => membership.restored?.absent.includes(`${id}/${dataId}`));
  const missing = new Map(doubts.missing.map(({ id, dataId }) => [id + dataId, { id, dataId }]));
  return {
    status: isSettled ? "settled" : isDone || "cause" in trust ? "recovering" : "unconfirmed",
    cause: !isDone && "cause" in trust ? trust.cause : null,
    ranges: copies.size,
    waitingFor: waitingFor.length > 0 ? waitingFor : isSettled ? unheard : membership.peers,
    ...(unchecked.length === 0 ? {} : { unchecked }),
    ...(lacksSnapshots ? { lacksSnapshots } : {}),
    ...(neverComplete.length === 0 ? {} : { neverComplete }),
    ...(doubts.areOpen ? { doubtful: doubts.startsIn(ring), missing: [...missing.values()] } : {}),
  };
}
