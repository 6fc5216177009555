/**
 * `orThrow`, for callers who prefer an exception to an `outcome` that they could forget to check.
 */
import type { RangeLost, RequestError } from "./results.ts";

/**
 * The error that `orThrow` throws. It has no `status` field, because web frameworks would send that
 * as their own response's status.
 */
export interface OutcomeError extends Error, RangeLost {
  readonly outcome: "failed" | "indeterminate";
  /** The error's code, such as `quorum-not-met`. It is a copy of `error.code`. */
  readonly code: string;
  readonly error: RequestError;
}

/** Returns the result if its outcome is `ok`. Otherwise throws an {@link OutcomeError}. */
export function orThrow<Result extends { readonly outcome: string; readonly error?: RequestError }>(
  result: Result,
): Result & { readonly outcome: "ok" } {
  if (result?.outcome === "ok") return result as Result & { outcome: "ok" };
  if (typeof result?.outcome !== "string") {
    const got = "then" in Object(result) ? "a promise" : "a value without an outcome";
    throw new TypeError(
      `orThrow takes a result, as in orThrow(await client.get(key)): it got ${got}`,
    );
  }
  const { outcome, error } = result;
  const what = outcome === "indeterminate"
    ? "The write is indeterminate, so it may still take effect"
    : "The call failed";
  const message = error === undefined ? what : `${what}: ${error.message} (${error.code})`;
  throw Object.assign(new Error(message), result, { name: "OutcomeError", code: error?.code });
}
