/**
 * Errors of nodes and of the dashboard, as RFC 9457 problem details. `type` never changes and ends
 * with the problem's code. `detail` says what was wrong, its value, and what is allowed.
 */
import type { DynamoError } from "../../lib/dynamo/types/errors.ts";
import {
  KINDS,
  PROBLEM_TYPE_PREFIX,
  type ProblemCode,
  RETRY_AFTER_S,
} from "../../lib/node_api/problem_kinds.ts";

/** Codes that only the dashboard uses: problems of clusters, pages and forms. */
const DASHBOARD_CODES: readonly string[] = [
  "forbidden",
  "conflict",
  "cluster-failed",
  "not-stored",
  "node-unreachable",
];

/** The codes of a node's problems. */
export const PROBLEM_CODES = (Object.keys(KINDS) as readonly ProblemCode[])
  .filter((code) => !DASHBOARD_CODES.includes(code));
const PROBLEM_HEADERS = { "content-type": "application/problem+json" };

/** The HTTP status for this code. */
export function statusOf(code: ProblemCode): number {
  return KINDS[code].status;
}

interface FieldError {
  /** The field's path, such as `keys` or `plan.count`; empty for the document as a whole. */
  readonly field: string;
  readonly message: string;
}

/** Optional members of a problem. More are allowed. */
interface ProblemMembers {
  /** Replaces the status of the code. */
  readonly status?: number;
  readonly errors?: readonly FieldError[];
  /** True if a write is certain to have changed nothing. */
  readonly definite?: boolean;
}

export interface ProblemDocument extends ProblemMembers {
  readonly type: string;
  readonly title: string;
  readonly status: number;
  readonly detail: string;
}

function problemDocument(
  code: ProblemCode,
  detail: string,
  members: ProblemMembers,
): ProblemDocument {
  // A peer of another version may send a code that is not in the table.
  const { status, title } = KINDS[code] ?? KINDS.internal;
  return { type: `${PROBLEM_TYPE_PREFIX}${code}`, title, status, detail, ...members };
}

export function problemResponse(
  document: ProblemDocument,
  headers: Readonly<Record<string, string>> = {},
): Response {
  const { status } = document;
  const retry = status === 503 ? { "retry-after": RETRY_AFTER_S } : {};
  return new Response(`${JSON.stringify(document)}\n`, {
    status,
    headers: { ...PROBLEM_HEADERS, ...retry, ...headers },
  });
}

/**
 * A node's response with a problem. `definite` is true unless `members` say otherwise: most
 * problems are found before the request has changed anything.
 */
export function problem(
  code: ProblemCode,
  detail: string,
  members: Readonly<Record<string, unknown>> = {},
  headers: Readonly<Record<string, string>> = {},
): Response {
  return problemResponse(problemDocument(code, detail, { definite: true, ...members }), headers);
}

/** Thrown when a request fails. The response is its `problem`. */
export class ProblemError extends Error {
  override name = "ProblemError";
  readonly problem: ProblemDocument;

  constructor(code: ProblemCode, detail: string, members: ProblemMembers = {}) {
    super(detail);
    this.problem = problemDocument(code, detail, members);
  }
}

/** The response for an error of the core. `token` is the error's context as a token, or null. */
export function problemOf(error: DynamoError, token: string | null): Response {
  // Range registers are for peers only. A client that caches the ring fetches it again.
  const { code, message, context: _, registers: __, ...members } = error;
  if (token === null) return problem(code, message, members);
  return problem(code, message, { ...members, context: token }, { "x-dynamo-context": token });
}
