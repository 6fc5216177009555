/**
 * An operator's requests to a running node, and their replies. An operator can run or pause
 * anti-entropy, change the membership, and accept a loss of data.
 */
import type { Position } from "../ring/position.ts";
import type { ErrorReply } from "./client_messages.ts";
import type { Member, MemberStatus, Micros, NodeId } from "./ids.ts";
import type { MembershipAct, MembershipPlan } from "./membership_plan.ts";

export type AdminRequest =
  | ExchangeOrder
  | MembershipOrder
  /**
   * Accepts a loss of data. `ranges` lists ranges by their starts. Each listed range that this node
   * owns then counts as complete, and a doubt ends if all its ranges are listed.
   */
  | { readonly method: "loss.accept"; readonly ranges: readonly Position[] };

export type MembershipOrder =
  /** Asks for a plan that shows what a membership change would move. Nothing changes yet. */
  | { readonly method: "membership.plan"; readonly act: MembershipAct }
  /** Commits a plan of this node. One reason for a refusal is that members have changed since. */
  | { readonly method: "membership.commit"; readonly planId: string }
  | { readonly method: "membership.transfers" };

/** The progress of membership changes, in the view of one node. */
export interface TransfersState {
  readonly members: readonly (Member & { readonly memberStatus: MemberStatus })[];
  /** The number of ranges whose owners, or the owners' order, are not yet as planned. */
  readonly left: number;
  readonly moves: readonly TransferState[];
  /** True if this node may still have copies of ranges that it has handed over. */
  readonly orphanedReplicas: boolean;
  /** The number of hints that this node holds or is storing, and has yet to deliver. */
  readonly hints: number;
}

/** The next change of one range's owners. */
interface TransferState {
  readonly range: number;
  readonly start: Position;
  readonly epoch: number;
  readonly from: NodeId | null;
  readonly to: NodeId | null;
  /** The transfer's phase; `waiting` unless this node is the receiver and runs the transfer now. */
  readonly phase: TransferPhase | "waiting";
  /** The number of keys that this node has copied in the transfer so far. */
  readonly keys: number;
}

export interface ExchangeOrder {
  readonly method: "anti-entropy";
  /**
   * The ranges to compare now: one range, the range of one key, or all of this node's ranges if the
   * object is empty. Null compares nothing.
   */
  readonly exchange: { readonly range?: number; readonly key?: string } | null;
  /** True pauses scheduled anti-entropy and the scrub. False, or a restart, resumes them. */
  readonly pause?: boolean;
}

export interface ExchangeReport {
  readonly peer: NodeId;
  readonly startedAt: Micros;
  readonly tookUs: Micros;
  /** The number of ranges in the exchange. `rangesDiffering` counts those with unequal trees. */
  readonly ranges: number;
  readonly rangesDiffering: number;
  readonly keysRepaired: number;
  readonly keysFailed: number;
  /** True if the exchange went through all its ranges, even if some keys were not repaired. */
  readonly completed: boolean;
}

/** The last exchange with a peer, and the last one that has succeeded. */
export interface LastExchange extends ExchangeReport {
  /**
   * When an exchange over all shared ranges last ended complete and without a failed key; null if
   * none has since this node's start.
   */
  readonly succeededAt: Micros | null;
  /**
   * What broke the exchange off: the code of the peer's refusal, `no-answer`, `ring-moved` or
   * `own-disk`. Null if the exchange completed.
   */
  readonly failure: string | null;
}

export interface AntiEntropyState {
  readonly paused: boolean;
  /**
   * True if the Merkle trees of this node's present ranges are built. They are built in the
   * background after a start or a change of those ranges, and never if anti-entropy is off.
   */
  readonly ready: boolean;
  /** The peer of the exchange that this node is running; null if there is none. */
  readonly underWay: NodeId | null;
  /** For each peer, the report of the last completed or failed exchange that this node began. */
  readonly last: Readonly<Record<NodeId, LastExchange>>;
  /** When the scrub last ended a pass over all owned ranges; null if it has not since the start. */
  readonly scrubbedAt: Micros | null;
  /** True if the scrub has failed to read a range since it last ended such a pass. */
  readonly hasScrubFailed: boolean;
}

/** A member's answer, or its silence, that has kept tombstones from being reaped. */
export interface Objection {
  readonly member: NodeId;
  /** The code of the member's refusal, `no-answer`, or `keys` if it has refused single keys. */
  readonly kind: string;
  readonly at: Micros;
}

export type AdminReply =
  | { readonly status: "plan"; readonly plan: MembershipPlan }
  | { readonly status: "committed"; readonly plan: MembershipPlan }
  | (TransfersState & { readonly status: "transfers" })
  /**
   * Answers `loss.accept` with the starts of the ranges for which this request has accepted a loss
   * or a possible loss. The other nodes learn of the acceptance by themselves.
   */
  | { readonly status: "accepted"; readonly ranges: readonly Position[] }
  | {
    readonly status: "anti-entropy";
    readonly state: AntiEntropyState;
    /** The reports of the exchanges that the operator ordered, all of which have ended. */
    readonly exchanges: readonly ExchangeReport[];
    /** The other owners that were skipped because they are believed down. */
    readonly unreachable: readonly NodeId[];
  }
  | ErrorReply;

/** A range transfer's phases in order. Some may be skipped: see `membership/range_transfer.ts`. */
export type TransferPhase =
  /** The receiver reads which keys of the range are already on its own disk. */
  | "reading"
  | "copying"
  | "fencing"
  /** The receiver copies what was written before the old owner stopped serving the range. */
  | "closing"
  | "saving"
  | "advancing";
