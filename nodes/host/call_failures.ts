/** Classifies the failed calls to peers by their error messages. */
import { TLS_FAILED } from "../rpc/peer_caller.ts";

/** Matches the error messages of calls to a peer that does not answer. */
const SILENT =
  /in time$|no heartbeat$|not answered$|does not answer$|no longer used$|was replaced$/;
/** Matches the error messages of calls to a peer whose process has ended or is stopping. */
const GONE = /^connection refused|was lost$|has closed the connection$|is stopping/;

/**
 * A call that was actively refused for a lasting reason, as opposed to a call that got no answer.
 */
export interface Refusal {
  readonly kind: "secret" | "certificate" | "identity";
  readonly reason: string;
}

/**
 * Returns the kind of refusal that a call's error message shows; null if the call was not refused.
 */
export function refusalIn(failure: string): Refusal["kind"] | null {
  if (/^HTTP 401\b/.test(failure)) return "secret";
  if (/^HTTP 409\b/.test(failure)) return "identity";
  return failure.startsWith(TLS_FAILED) ? "certificate" : null;
}

/**
 * Maps a call's error message to its cause. One cause produces several messages, which would
 * otherwise each be logged.
 */
export function causeOf(failure: string): string {
  if (SILENT.test(failure)) return "silent";
  return GONE.test(failure) ? "gone" : failure;
}
