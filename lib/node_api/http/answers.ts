/**
 * An HTTP answer as plain data, which real and simulated nodes both build.
 *
 * Errors of nodes and of the dashboard are RFC 9457 problem details. Their `type` is stable and
 * ends with the problem's code. Their `detail` says what was wrong, its value, and what is allowed.
 */
import type { DynamoError } from "../../dynamo/types/errors.ts";
import { KINDS, PROBLEM_TYPE_PREFIX, type ProblemCode, RETRY_AFTER_S } from "../problem_kinds.ts";

/**
 * The `Cache-Control` of every answer of a real or simulated node. Without that header, a cache may
 * keep a 404 or the ring for as long as it likes (RFC 9111, section 4.2.2).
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

/** The optional fields of a problem document. A problem may have further fields. */
export interface ProblemMembers {
  /** An HTTP status to send instead of the usual one for the problem's code. */
  readonly status?: number;
  readonly errors?: readonly FieldError[];
  /** True if the failed write has certainly changed nothing. */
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
  // A peer of another release may send a code that is not in the table.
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
 * Returns a node's answer for a problem. `definite` is true unless `members` overrides it, because
 * most problems are found before the request has changed anything.
 */
export function problemAnswer(
  code: ProblemCode,
  detail: string,
  members: Readonly<Record<string, unknown>> = {},
  headers: HttpAnswer["headers"] = {},
): HttpAnswer {
  return documentAnswer(problemDocument(code, detail, { definite: true, ...members }), headers);
}

/** Returns the answer for an error of the core. `token` is the error's sealed context, or null. */
export function errorAnswer(error: DynamoError, token: string | null): HttpAnswer {
  // `registers` is only for peers, so it is left out. A client fetches the ring again instead.
  const { code, message, context: _, registers: __, ...members } = error;
  if (token === null) return problemAnswer(code, message, members);
  return problemAnswer(
    code,
    message,
    { ...members, context: token },
    { "x-dynamo-context": token },
  );
}

/**
 * Converts an answer to a `Response`. Deno 2.9.6 has a fast path for a response whose only header
 * is its content type. Appending the other headers afterwards takes about half the instructions of
 * passing them all to the constructor, and `set` would take a third more than `append`.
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
