/**
 * The rules of a put with `replace`, for real and simulated nodes. The node that was asked gets the
 * key, and then puts the value with the context of that get. The protocol core sees two ordinary
 * requests, so the other nodes need not know of `replace`.
 */
import type { ErrorReply, ReadReply } from "../../dynamo/types/client_messages.ts";
import { errorAnswer, type HttpAnswer, problemAnswer } from "./answers.ts";
import type { KeyRequest } from "./key_requests.ts";

/**
 * The least share of the timeout that must be left for the put. With less, the put would probably
 * time out, and a definite failure would become an indeterminate one.
 */
const SHARE_LEFT_MIN = 0.1;
const NOT_WRITTEN = "Nothing was written, because the read for replace";

/**
 * Returns the plain put that follows the get, which has taken `tookMs` of `timeoutMs`. Returns the
 * error answer instead if nothing may be written.
 *
 * A get that fails with `range-lost` counts as absent, so that such keys can be written.
 */
export function putAfter<Put extends KeyRequest>(
  asked: Put,
  read: ReadReply | ErrorReply,
  tookMs: number,
  timeoutMs: number,
): Put | HttpAnswer {
  if (read.status === "error" && read.error.code !== "range-lost") {
    const message = `${NOT_WRITTEN} failed: ${read.error.message}`;
    return errorAnswer({ ...read.error, message, definite: true }, null);
  }
  const leftMs = Math.floor(timeoutMs - tookMs);
  if (leftMs < timeoutMs * SHARE_LEFT_MIN) {
    const detail = `${NOT_WRITTEN} took ${Math.ceil(tookMs)} of the ${timeoutMs} ms`;
    return problemAnswer("quorum-not-met", detail);
  }
  return {
    ...asked,
    options: { ...asked.options, timeoutMs: leftMs },
    replace: false,
    ...read.status === "error" && { rangeLost: true },
  };
}
