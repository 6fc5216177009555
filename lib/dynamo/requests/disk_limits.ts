/** The rules for requests that meet a disk which is full, failing, missing or possibly a backup. */
import type { Origin } from "../conversations.ts";
import type { NodeContext } from "../node_context.ts";
import { positionOf } from "../ring/position.ts";
import type { DynamoError } from "../types/errors.ts";
import type { NodeId } from "../types/ids.ts";
import type { Caveat } from "../types/records.ts";
import type { GetCoordinator } from "./get_coordinator.ts";
import { rangeLost } from "./quorum_failures.ts";

/**
 * True if this node must coordinate the write even if its own disk fails. Either forwarding found
 * no node to take the write, or the last disk write failed and no other owner seems up.
 */
export function mustCoordinate(node: NodeContext, key: string, origin: Origin): boolean {
  if (isLastResort(origin)) return true;
  return node.records.storeFailure !== null &&
    !node.ownership.primariesOf(key).some((id) => id !== node.self && node.liveness.isUp(id));
}

export function isLastResort(origin: Origin): boolean {
  return origin.kind === "client" && origin.isLastResort === true;
}

/**
 * True if this node knows that the key's range is in doubt, so that a missing disk may have values
 * that no read finds. News of a doubt takes time to spread, so the forwarder, the coordinator and
 * each replica of a read all check. See "Ranges in doubt" in docs/design.md.
 */
export function isInDoubt({ recovery: { doubts }, out }: NodeContext, key: string): boolean {
  return doubts.areOpen && out.guard("delete-in-doubt", doubts.covers(positionOf(key)));
}

/**
 * Returns the error for a delete without a context if the key's range is in doubt; otherwise null.
 * Such a delete removes only the values that it reads, so a missing disk that returns would bring
 * other values back.
 */
export function whyNoBlindDelete(node: NodeContext, key: string): DynamoError | null {
  return isInDoubt(node, key) ? rangeLost(key, "delete") : null;
}

/**
 * True if the reply is from an owner that lacks the key and has a full disk. A sloppy read may
 * then ask a stand-in too, because a write that this owner refused may have gone to a stand-in.
 */
export function isFullOwner(get: GetCoordinator, from: NodeId, caveat?: Caveat): boolean {
  return caveat === "full" && get.responses.isPrimary(from);
}

/**
 * True if this node's disk may answer the read although no peer has confirmed the disk: the node
 * has restarted, and its wait for the peers has ended without any answer.
 *
 * The disk may be an old backup. That is acceptable for R = 1, which normally allows stale values.
 * The exception is a strict read where there are several owners and writes wait for all. With N = 3
 * and W = 3, even R = 1 gives R + W > N, so the read must return the latest acknowledged write.
 */
export function mayAnswerAlone(
  { config, out, recovery, ring }: NodeContext,
  { key, options }: GetCoordinator,
): boolean {
  const range = ring.rangeOfKey(key);
  const owners = ring.primaries(range).length;
  const promisesLatest = !options.sloppy && owners > 1 && config.w >= owners;
  return options.r === 1 && recovery.mayAnswerAlone(ring.range(range).start) &&
    !out.guard("strict-read-alone", promisesLatest);
}
