/** The code, status and title of every problem. Nodes load this file at start, so it avoids Zod. */
import type { ErrorCode } from "../dynamo/types/errors.ts";

export type ProblemCode =
  | ErrorCode
  | "unauthorized"
  | "forbidden"
  | "forbidden-host"
  | "faults-not-allowed"
  | "listing-not-allowed"
  | "not-found"
  | "absent"
  | "method-not-allowed"
  | "conflict"
  | "too-large"
  | "too-slow"
  | "unsupported-media-type"
  | "not-ready"
  | "internal"
  | "cluster-failed"
  | "not-stored"
  | "node-unreachable";

interface Kind {
  readonly status: number;
  readonly title: string;
}

export const KINDS: Record<ProblemCode, Kind> = {
  "invalid": { status: 400, title: "The request is malformed or out of range" },
  "unauthorized": { status: 401, title: "The token or the secret is missing or wrong" },
  "forbidden": { status: 403, title: "The request comes from another site" },
  "forbidden-host": { status: 403, title: "The Host header does not name this machine" },
  "faults-not-allowed": { status: 403, title: "The node does not allow fault injection" },
  "listing-not-allowed": { status: 403, title: "The node does not list keys" },
  "not-found": { status: 404, title: "Not found" },
  "absent": { status: 404, title: "The key has no value" },
  "method-not-allowed": { status: 405, title: "The resource does not support the method" },
  "unknown-plan": { status: 404, title: "The plan does not exist" },
  "conflict": { status: 409, title: "Not possible in the current state" },
  "ring-moved": { status: 409, title: "The membership has changed in the meantime" },
  "act-refused": { status: 409, title: "The membership change is not possible" },
  "too-many-siblings": { status: 409, title: "The key has too many siblings" },
  "too-large": { status: 413, title: "The body is too large" },
  "too-slow": { status: 408, title: "The body did not arrive in time" },
  "unsupported-media-type": { status: 415, title: "The body's type or encoding is not supported" },
  "wrong-owner": { status: 421, title: "The node is not an owner of the key" },
  "internal": { status: 500, title: "The server failed" },
  "cluster-failed": { status: 500, title: "The cluster did not start" },
  "unknown-method": { status: 500, title: "The node called a method that its peer does not know" },
  "not-stored": { status: 507, title: "The dashboard could not store the run" },
  "too-many-keys": { status: 507, title: "The node has reached its limit of keys" },
  "node-unreachable": { status: 502, title: "The node did not answer" },
  "hints-full": { status: 503, title: "The node cannot store more hints" },
  "quorum-not-met": { status: 503, title: "Too few replicas answered" },
  "overloaded": { status: 503, title: "The node is overloaded" },
  "storage-failed": { status: 503, title: "The node's disk failed" },
  "record-damaged": { status: 503, title: "The node's record of the key is damaged" },
  "recovering": {
    status: 503,
    title: "The node's data may be incomplete: it is recovering from its peers",
  },
  "range-lost": {
    status: 503,
    title: "The key's range is lost or in doubt: it may be on a missing disk",
  },
  "too-late": { status: 503, title: "The request arrived after its deadline" },
  "removed": { status: 503, title: "The node was removed from the cluster" },
  "not-ready": { status: 503, title: "The node is not ready" },
};

export const PROBLEM_TYPE_PREFIX = "urn:dynamo-simulator:problem:";
/** The value of the `Retry-After` header in every 503 answer, in seconds. */
export const RETRY_AFTER_S = "1";
