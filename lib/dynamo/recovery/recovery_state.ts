/** What `/status` says of a node's recovery. */
import type { NodeContext } from "../node_context.ts";
import type { RecoveryState } from "../types/boot.ts";
import type { Copying } from "./copying.ts";
import type { Restore } from "./restore.ts";
import { servingOf } from "./trust.ts";

/**
 * Describes the recovery. The status is `settled` once the disk is confirmed or refilled and is
 * trusted for all its ranges, unless a doubt waits for the disk's records. After a refill, the
 * status also waits for the epochs that lift the node's fences, unless ranges are moving anyway.
 * Copies after a removal or of a lost range may still be under way on a settled disk.
 */
export function recoveryStateOf(
  node: NodeContext,
  restore: Restore,
  copying: Copying,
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
  const serving = servingOf(recovery.trust);
  const isDone = serving.state === "confirmed" || serving.state === "refilled";
  const awaitsEpochs = serving.state === "refilled" && membership.hasFences &&
    ring.steps.length === 0;
  const isSettled = isDone && !awaitsEpochs && !holdings.hasCopyFor("new-owner") &&
    !copying.isAwaited;
  const lacksSnapshots = doubts.missing
    .some(({ id, dataId }) => membership.restored?.absent.includes(`${id}/${dataId}`));
  const missing = new Map(doubts.missing.map(({ id, dataId }) => [id + dataId, { id, dataId }]));
  return {
    status: isSettled ? "settled" : isDone || "cause" in serving ? "recovering" : "unconfirmed",
    cause: !isDone && "cause" in serving ? serving.cause : null,
    ranges: copies.size,
    waitingFor: isSettled || waitingFor.length > 0 ? waitingFor : membership.peers,
    ...(lacksSnapshots ? { lacksSnapshots } : {}),
    ...(neverComplete.length === 0 ? {} : { neverComplete }),
    ...(doubts.areOpen ? { doubtful: doubts.startsIn(ring), missing: [...missing.values()] } : {}),
  };
}
