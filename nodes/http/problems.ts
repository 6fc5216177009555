/** Problems of nodes and of the dashboard, as responses and as errors. */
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

/** The HTTP status for this code. */
export function statusOf(code: ProblemCode): number {
  return KINDS[code].status;
}

export function problemResponse(
  document: ProblemDocument,
  headers: Readonly<Record<string, string>> = {},
): Response {
  return responseOf(documentAnswer(document, headers));
}

export function problem(...given: Parameters<typeof problemAnswer>): Response {
  return responseOf(problemAnswer(...given));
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

export function problemOf(error: DynamoError): Response {
  return responseOf(errorAnswer(error, null));
}
