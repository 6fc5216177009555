/**
 * An answer over HTTP as plain data. Errors of nodes and of the dashboard are RFC 9457 problem details:
 * `type` never changes and ends with the problem's code, and `detail` says what was wrong, its value,
 * and what is allowed.
 */
import type { DynamoError } from "../../dynamo/types/errors.ts";
import { KINDS, PROBLEM_TYPE_PREFIX, type ProblemCode, RETRY_AFTER_S } from "../problem_kinds.ts";

/**
 * Real and simulated nodes add this to every answer as it leaves. Without it a cache may keep a 404 or
 * the ring for as long as it sees fit (RFC 9111, section 4.2.2).
 */
export const CACHE_CONTROL = "no-cache";

export interface HttpAnswer {
  readonly status: number;
  readonly content:
    | { readonly type: string; readonly body: string | Uint8Array<ArrayBuffer> }
    | null;
  readonly headers: Readonly<Record<string, string>>;
}

interface FieldError {
  /** The field's path, such as `keys` or `plan.count`; empty for the document as a whole. */
  readonly field: string;
  readonly message: string;
}

/** Optional members of a problem. More are allowed. */
export interface ProblemMembers {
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

export function problemDocument(
  code: ProblemCode,
  detail: string,
  members: ProblemMembers,
): ProblemDocument {
  // A peer of another version may send a code that is not in the table.
  const { status, title } = KINDS[code] ?? KINDS.internal;
  return { type: `${PROBLEM_TYPE_PREFIX}${code}`, title, status, detail, ...members };
}

export function jsonAnswer(
  document: object,
  headers: HttpAnswer["headers"] = {},
  status = 200,
  type = "application/json",
): HttpAnswer {
  return { status, content: { type, body: `${JSON.stringify(document)}\n` }, headers };
}

export function documentAnswer(
  document: ProblemDocument,
  headers: HttpAnswer["headers"],
): HttpAnswer {
  const { status } = document;
  const retry = status === 503 ? { "retry-after": RETRY_AFTER_S } : {};
  return jsonAnswer(document, { ...retry, ...headers }, status, "application/problem+json");
}

/**
 * A node's answer with a problem. `definite` is true unless `members` say otherwise: most problems are
 * found before the request has changed anything.
 */
export function problemAnswer(
  code: ProblemCode,
  detail: string,
  members: Readonly<Record<string, unknown>> = {},
  headers: HttpAnswer["headers"] = {},
): HttpAnswer {
  return documentAnswer(problemDocument(code, detail, { definite: true, ...members }), headers);
}

/** The answer to an error of the core. `token` is the error's context as a token, or null. */
export function errorAnswer(error: DynamoError, token: string | null): HttpAnswer {
  // Range registers are for peers only. A client that caches the ring fetches it again.
  const { code, message, context: _, registers: __, ...members } = error;
  if (token === null) return problemAnswer(code, message, members);
  return problemAnswer(code, message, { ...members, context: token }, {
    "x-dynamo-context": token,
  });
}

/**
 * Deno has a fast way for responses with a content type alone. To append the other headers afterwards
 * takes about half the instructions, and `set` would take a third more (counted on 2.9.6).
 */
export function responseOf({ status, content, headers }: HttpAnswer): Response {
  if (content === null) return new Response(null, { status, headers });
  const response = new Response(content.body, {
    status,
    headers: { "content-type": content.type },
  });
  for (const name in headers) response.headers.append(name, headers[name] as string);
  return response;
}
