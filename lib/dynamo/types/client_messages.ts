/** The requests that clients send to a node, and the node's replies. */
import type { CausalContext, Siblings } from "../versions/versions.ts";
import type { DynamoError } from "./errors.ts";
import type { NodeId } from "./ids.ts";

// Requests ----------------------------------------------------------------------------------------

/** Per-request overrides of the cluster's defaults, and what the reply contains. */
export interface RequestOptions {
  readonly r?: number;
  readonly w?: number;
  readonly pr?: number;
  readonly pw?: number;
  readonly sloppy?: boolean;
  readonly timeoutMs?: number;
  /** Set to false if nobody reads the reply's `replicas`, which is then empty. Default true. */
  readonly traced?: boolean;
}

interface GetRequest extends RequestOptions {
  readonly method: "get";
  readonly key: string;
}

export interface PutRequest extends RequestOptions {
  readonly method: "put";
  readonly key: string;
  /** The value's bytes, in base64. */
  readonly value: string;
  readonly contentType: string;
  readonly context: CausalContext | null;
  /**
   * The node that first answered the read from which `context` came. If the write has to be
   * forwarded, the setting `coordinator: fastest` prefers that node as its coordinator.
   */
  readonly fastest?: NodeId;
}

export interface DeleteRequest extends RequestOptions {
  readonly method: "delete";
  readonly key: string;
  /** The versions to delete. If null, the coordinator deletes what it reads from R owners. */
  readonly context: CausalContext | null;
  readonly fastest?: NodeId;
}

/** A request for one key, which a client may send to any node. */
export type ClientRequest = GetRequest | PutRequest | DeleteRequest;

/** How one replica took part in a request. The dashboard draws a request's timing from traces. */
export interface ReplicaTrace {
  readonly node: NodeId;
  readonly primary: boolean;
  /** The outcome is `pending` if the replica had not answered when the trace was taken. */
  readonly outcome: "answered" | "failed" | "pending";
  /** When the replica was asked, in µs since the coordinator accepted the request. */
  readonly sentUs: number;
  readonly answeredUs?: number;
  /** For a read, the dots of the versions that the replica returned. */
  readonly dots?: readonly (readonly [string, number])[];
  readonly reason?: string;
}

/** How far a request has come at its coordinator. */
export interface RequestProgress {
  /** The host's id of the request or, for a forwarded write, its `requestId`. */
  readonly request: number | string;
  /** The time since the coordinator accepted the request, in µs. */
  readonly ageUs: number;
  /** The time that the coordinator took to answer, in µs; null until it has answered. */
  readonly tookUs: number | null;
  readonly replicas: readonly ReplicaTrace[];
}

export interface ReadReply {
  readonly status: "read";
  readonly key: string;
  /** The versions that have a value, without tombstones; empty if the key is absent or deleted. */
  readonly siblings: Siblings;
  /** The context for the next write; null if no answer had a version, not even a tombstone. */
  readonly context: CausalContext | null;
  readonly coordinator: NodeId;
  /**
   * The replicas that had answered before this reply, in the order of their answers. The list is
   * never empty, and a client may pass its first node as `fastest` in the next write.
   */
  readonly answerers: readonly NodeId[];
  readonly replicas: readonly ReplicaTrace[];
}

export interface WriteReply {
  readonly status: "written";
  readonly key: string;
  readonly context: CausalContext;
  readonly coordinator: NodeId;
  /** The nodes that had acknowledged the write before this reply, including stand-ins. */
  readonly acks: readonly NodeId[];
  /** The nodes in `acks` that hold a hint, each with the owner for which the hint is kept. */
  readonly hints: readonly { readonly holder: NodeId; readonly for: NodeId }[];
  readonly replicas: readonly ReplicaTrace[];
  /** Set only for a delete without a context: true if the delete's read found a value. */
  readonly found?: boolean;
  /**
   * The number of values that the coordinator holds for the key after the write. Set only if there
   * are several. Other replicas may hold further ones.
   */
  readonly siblings?: number;
}

export interface ErrorReply {
  readonly status: "error";
  readonly error: DynamoError;
}

export type ClientReply = ReadReply | WriteReply | ErrorReply;
