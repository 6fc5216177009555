/**
 * The reasons why a request was not served. Errors are plain data, so the same object can reach a
 * client through REST, a forwarding peer through JSON-RPC, and a checker in the simulator.
 */
import type { RangeRegister } from "../ring/ring_state.ts";
import type { Span } from "../ring/span.ts";
import type { CausalContext } from "../versions/versions.ts";
import type { NodeId } from "./ids.ts";

/** The stable names of errors. The REST API derives `type` URIs and status codes from them. */
export type ErrorCode =
  /** The request is malformed or has a value out of range. Nothing was done. */
  | "invalid"
  /** Too few replicas succeeded in time, or no coordinator took or answered a forwarded request. */
  | "quorum-not-met"
  /** The node did not accept the request, usually because it has reached a limit on its work. */
  | "overloaded"
  /** The node holds as many hints as it may, so it cannot take the write as a stand-in. */
  | "hints-full"
  /** The write would leave too many or too large siblings. The client must merge them first. */
  | "too-many-siblings"
  /** The key is new, and the node holds as many keys as it may. */
  | "too-many-keys"
  /** The node does not own the key or range, has stopped serving it, or knows another ring. */
  | "wrong-owner"
  /**
   * A peer's request came too late to be carried out safely. For example:
   *
   * - A forwarded write may be a duplicate of a write that the node has forgotten.
   * - A record was read so long ago that its key may have been deleted and reaped since.
   * - A transfer asks for a key that the node listed before its last restart.
   */
  | "too-late"
  /** The node could not read or write its disk, or gave up a scan of keys for anti-entropy. */
  | "storage-failed"
  /** The key's record is damaged on the node, or was damaged and no owner had a readable copy. */
  | "record-damaged"
  /** The node cannot serve the request at present, as when its disk may be incomplete or old. */
  | "recovering"
  /** The key's range may have lost data, so the key may have values on a missing disk. */
  | "range-lost"
  /**
   * The request assumes another ring or membership than the node knows, or asks for a step of a
   * transfer that the node cannot take at present.
   */
  | "ring-moved"
  /** The requested change of the membership is not possible. The error's message says why. */
  | "act-refused"
  /** The node was asked to commit a membership plan that it never made or has forgotten. */
  | "unknown-plan"
  /** The asked node, its data directory or the asking peer was removed from the cluster. */
  | "removed"
  | "unknown-method";

export interface DynamoError {
  readonly code: ErrorCode;
  /** A text for people that says why the request was not served. */
  readonly message: string;
  /**
   * In the answer to a client's write: true if the write certainly left nothing behind and can
   * never appear, and false if it may exist on some replica. The field promises nothing for a read,
   * or when a replica refuses a copy that a peer has sent.
   */
  readonly definite: boolean;
  /** For `quorum-not-met`, the number of replies that were needed. `got` is how many counted. */
  readonly needed?: number;
  readonly got?: number;
  /** For `quorum-not-met`, the nodes that had failed, refused or not yet answered the request. */
  readonly unreachable?: readonly NodeId[];
  /** For `too-many-siblings`, a context that covers the key's siblings at the coordinator. */
  readonly context?: CausalContext;
  /** The part of the ring whose keys could not be listed. */
  readonly range?: Span;
  readonly ringVersion?: string;
  /**
   * The range's owners as the refusing node has saved them, so that a lagging caller can catch up.
   * Empty if that is still the range's initial list of owners.
   */
  readonly registers?: readonly RangeRegister[];
}

export function refusal(code: ErrorCode, message: string): DynamoError {
  return { code, message, definite: true };
}

/** Some codes of errors that concern only the node that was asked, so another may succeed. */
const ERRORS_OF_ONE_NODE = ["overloaded", "not-ready", "wrong-owner", "removed", "storage-failed"];

/**
 * True if an error with this code is a reason for a client to ask another node. Unless `mayRepeat`
 * says that the request is safe to repeat, the caller must also check that the error is `definite`.
 * `quorum-not-met` qualifies only with `mayRepeat`. Another node can then succeed if the first was
 * on the smaller side of a partition, or forwarded the request to a node that died.
 */
export function mayServeElsewhere(mayRepeat: boolean, code: string): boolean {
  return ERRORS_OF_ONE_NODE.includes(code) || (mayRepeat && code === "quorum-not-met");
}
