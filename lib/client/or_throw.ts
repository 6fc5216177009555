/** For callers that prefer an exception to a result whose `outcome` they could forget. */
import type { RangeLost, RequestError } from "./results.ts";

/** What `orThrow` throws. It has no `status`, which web frameworks would send as their own. */
export interface OutcomeError extends Error, RangeLost {
  readonly outcome: "failed" | "indeterminate";
  /** The same as `error.code`. */
  readonly code: string;
  readonly error: RequestError;
}

/** Returns a result that is `ok`, and throws any other as an {@link OutcomeError}. */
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
