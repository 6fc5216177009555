/**
 * Turns the problems (RFC 9457) of nodes and of the dashboard into responses, and into errors that
 * a handler can throw. `lib/node_api/problem_kinds.ts` has the status and the title of each code.
 */
import type { DynamoError } from "../../lib/dynamo/types/errors.ts";
import {
  documentAnswer,
  errorAnswer,
  problemAnswer,
  type ProblemDocument,
  problemDocument,
  type ProblemMembers,
  responseOf,
} from "../../lib/node_api/http/answers.ts";
import { KINDS, type ProblemCode } from "../../lib/node_api/problem_kinds.ts";

/** The codes that only the dashboard sends, for problems of its clusters, pages and forms. */
const DASHBOARD_CODES = [
  "forbidden",
  "conflict",
  "cluster-failed",
  "not-stored",
  "node-unreachable",
] as const satisfies readonly ProblemCode[];

export type NodeProblemCode = Exclude<ProblemCode, typeof DASHBOARD_CODES[number]>;

/** The codes of the problems that a node can send. */
export const PROBLEM_CODES = Object.keys(KINDS).filter(
  (code): code is NodeProblemCode => !DASHBOARD_CODES.some((other) => other === code),
);

/** Returns the HTTP status that a problem with this code has. */
export function statusOf(code: ProblemCode): number {
  return KINDS[code].status;
}

export function problemResponse(
  document: ProblemDocument,
  headers: Readonly<Record<string, string>> = {},
): Response {
  return responseOf(documentAnswer(document, headers));
}

export function problem(...args: Parameters<typeof problemAnswer>): Response {
  return responseOf(problemAnswer(...args));
}

/** A handler throws this error to fail its request. The server then answers with `problem`. */
export class ProblemError extends Error {
  override name = "ProblemError";
  readonly problem: ProblemDocument;

  constructor(code: ProblemCode, detail: string, members: ProblemMembers = {}) {
    super(detail);
    this.problem = problemDocument(code, detail, members);
  }
}

export function problemOf(error: DynamoError): Response {
  return responseOf(errorAnswer(error, null));
}
