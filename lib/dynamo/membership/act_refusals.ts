/**
 * Decides what a caller does when a member refuses to plan or commit a membership change. A
 * scenario follows these rules both in the simulator and on real processes. A caller that gets no
 * answer repeats its request. If the change was made and only the answer was lost, a member that
 * knows of the change refuses the repeated request, and the caller gives up.
 */
import type { MemberStatus } from "../types/ids.ts";
import type { MembershipAct } from "../types/membership_plan.ts";

/** A member's refusal: either a `DynamoError`, or the REST API's form of that error. */
interface ActRefusal {
  readonly code: string;
  readonly message: string;
}

type AfterRefusal =
  /** The reason for the refusal may be temporary, so the caller repeats its request. */
  | "ask-again"
  /** The membership change was already made, or is impossible as far as the member knows. */
  | "give-up"
  /** The node can join only with an empty data directory. */
  | "join-empty";

/**
 * True if a commit was refused because the membership has changed since the plan was made. The
 * caller can make a new plan at once.
 */
export function isPlanOutdated({ code }: Pick<ActRefusal, "code">): boolean {
  return code === "ring-moved";
}

/**
 * True if the node that a membership change concerns counts as a member for that change. For a
 * join, this means that the node has joined and was not removed, even if it has left. For any other
 * change, it means that the change has yet to be made. `memberStatus` is null for an unknown node.
 */
export function isMemberFor({ kind }: MembershipAct, memberStatus: MemberStatus | null): boolean {
  if (kind === "join") return memberStatus !== null && memberStatus !== "removed";
  return memberStatus === "member" || (memberStatus === "leaving" && kind !== "leave");
}

/**
 * Returns what the caller should do after its request for a membership change has failed. `refusal`
 * is null if no answer came. `isMember` is the result of {@link isMemberFor} for the node that
 * joins or goes. It should reflect what any member knows, because the member that refused may lag
 * behind.
 */
export function afterRefusal(
  act: MembershipAct,
  refusal: ActRefusal | null,
  isMember: boolean,
): AfterRefusal {
  if (refusal?.code !== "act-refused") return "ask-again";
  const { message } = refusal;
  switch (act.kind) {
    case "join":
      if (/with the data that it was removed with/.test(message)) return "join-empty";
      // If the joining node is no member, a refusal may just mean that the member that refused has
      // yet to hear of the node's earlier removal. So the caller asks again.
      return isMember && !isNewcomerSilent(message) ? "give-up" : "ask-again";
    case "leave":
    case "remove":
    case "replace":
      // The member that refused may know that the node once left or was removed, but not yet that
      // the node has joined again.
      if (isMember && isGoneAlready(message)) return "ask-again";
      // A refusal because the node is alive is temporary if the node has in fact stopped: the
      // failure detector will soon notice.
      return isBelievedAlive(message) || isNewcomerSilent(message) ? "ask-again" : "give-up";
  }
}

/** True if the refusal says that the node to be removed or replaced is still alive. */
export function isBelievedAlive(message: string): boolean {
  return /as it is alive/.test(message);
}

/** True if the refusal says that the node is unknown, is leaving, has left or was removed. */
function isGoneAlready(message: string): boolean {
  return /as it is (no member|leaving already|left|removed);/.test(message);
}

/**
 * True if the refusal says that the joining node gave no acceptable answer. That node may still be
 * starting, but may also belong to another cluster or have another secret.
 */
function isNewcomerSilent(message: string): boolean {
  return /Cannot (join|replace) with the node at/.test(message);
}
