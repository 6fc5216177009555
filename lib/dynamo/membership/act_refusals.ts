/**
 * What to do when a member refuses to plan or commit a membership change. Real processes and the
 * simulator follow the same rules. Changes are requested repeatedly, so a lost answer does no harm:
 * the next answer says that the change is already complete.
 */
import type { MemberStatus } from "../types/ids.ts";
import type { MembershipAct } from "../types/membership_plan.ts";

/** A `DynamoError`, or the problem that REST makes of it. */
interface ActRefusal {
  readonly code: string;
  readonly message: string;
}

type AfterRefusal =
  /** The reason is temporary. */
  | "ask-again"
  /** The change is already complete, or impossible. */
  | "give-up"
  /** The change is possible with another data directory. */
  | "join-empty";

/** The membership has changed since the plan was made: make a new plan at once. */
export function isPlanOutdated({ code }: Pick<ActRefusal, "code">): boolean {
  return code === "ring-moved";
}

/**
 * Whether a node that is known with this status is, for the change, still a member: one that has joined,
 * or that has yet to go. `memberStatus`: null for an unknown node.
 */
export function isMemberFor({ kind }: MembershipAct, memberStatus: MemberStatus | null): boolean {
  if (kind === "join") return memberStatus !== null && memberStatus !== "removed";
  return memberStatus === "member" || (memberStatus === "leaving" && kind !== "leave");
}

/**
 * `refusal`: null when no answer came. `isMember`: whether any member believes that the node which joins,
 * leaves or is removed is a member: see {@link isMemberFor}.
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
      // Some members may not know yet that a node which joins again was removed.
      return isMember && !isNewcomerSilent(message) ? "give-up" : "ask-again";
    case "leave":
    case "remove":
    case "replace":
      // A member may remember that the node was removed, and not know yet that it has joined again.
      if (isMember && isGoneAlready(message)) return "ask-again";
      // Failure detection soon ends the belief that a dead node is alive.
      return isBelievedAlive(message) || isNewcomerSilent(message) ? "ask-again" : "give-up";
  }
}

/** The member believes that the node to be removed or replaced is up. */
export function isBelievedAlive(message: string): boolean {
  return /as it is alive/.test(message);
}

/** For the member that was asked, the change is complete. */
function isGoneAlready(message: string): boolean {
  return /as it is (no member|leaving already|left|removed);/.test(message);
}

/** The joining node could not be called: it is still starting, or down for a while. */
function isNewcomerSilent(message: string): boolean {
  return /Cannot (join|replace) with the node at/.test(message);
}
