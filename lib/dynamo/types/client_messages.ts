/** What clients ask of a node, and what it answers. */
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
  /** False: nobody will read the reply's `replicas`, so it is empty. */
  readonly traced?: boolean;
}

interface GetRequest extends RequestOptions {
  readonly method: "get";
  readonly key: string;
}

export interface PutRequest extends RequestOptions {
  readonly method: "put";
  readonly key: string;
  /** Base64. */
  readonly value: string;
  readonly contentType: string;
  readonly context: CausalContext | null;
  /** The first to answer the read that gave the context: who the `fastest` choice prefers. */
  readonly fastest?: NodeId;
}

export interface DeleteRequest extends RequestOptions {
  readonly method: "delete";
  readonly key: string;
  /** Null: delete what the coordinator reads at R. */
  readonly context: CausalContext | null;
  readonly fastest?: NodeId;
}

/** What a client may ask of any node. */
export type ClientRequest = GetRequest | PutRequest | DeleteRequest;

/** How one replica took part in a request. Pages draw the request's timing from this. */
export interface ReplicaTrace {
  readonly node: NodeId;
  readonly primary: boolean;
  /** `pending`: no answer by the time the client got its own. */
  readonly outcome: "answered" | "failed" | "pending";
  /** µs after the coordinator took the request on. */
  readonly sentUs: number;
  readonly answeredUs?: number;
  /** Reads: the dots that it held. */
  readonly dots?: readonly (readonly [string, number])[];
  /** Failures: why. */
  readonly reason?: string;
}

/** How far a request has come at its coordinator. */
export interface RequestProgress {
  /** The id under which the request came in; for a forwarded write, its `requestId`. */
  readonly request: number | string;
  /** µs since the coordinator took the request on. */
  readonly ageUs: number;
  /** µs until it answered; null while it has not. */
  readonly tookUs: number | null;
  readonly replicas: readonly ReplicaTrace[];
}

export interface ReadReply {
  readonly status: "read";
  readonly key: string;
  /** Values only; empty when the key is absent or deleted. */
  readonly siblings: Siblings;
  /** Null when no replica has ever heard of the key. */
  readonly context: CausalContext | null;
  readonly coordinator: NodeId;
  /**
   * The nodes that had answered before this answer, at least one. The first of them is the `fastest`
   * choice for the write that follows.
   */
  readonly answerers: readonly NodeId[];
  readonly replicas: readonly ReplicaTrace[];
}

export interface WriteReply {
  readonly status: "written";
  readonly key: string;
  readonly context: CausalContext;
  readonly coordinator: NodeId;
  /** Nodes that had committed before this answer, fallbacks included. */
  readonly acks: readonly NodeId[];
  /** The nodes in `acks` that hold a hint, each with the owner for which the hint is kept. */
  readonly hints: readonly { readonly holder: NodeId; readonly for: NodeId }[];
  readonly replicas: readonly ReplicaTrace[];
  /** Only for a delete without a context: whether its read met a value. Older nodes leave it out. */
  readonly found?: boolean;
}

export interface ErrorReply {
  readonly status: "error";
  readonly error: DynamoError;
}

export type ClientReply = ReadReply | WriteReply | ErrorReply;
