/** Names the reasons for which `failure_detector.ts` believes a node down, and describes them. */

/** Why a node is believed down. If both failed calls and phi say so, the calls are the cause. */
export type DownCause =
  /** No new heartbeat has arrived for so long that phi has reached its threshold. */
  | "silent"
  /** A call could not be delivered, as when the port is closed, or got the error `removed`. */
  | "refused"
  /** Calls to the node have failed or been late at least three times in a row, none refused. */
  | "unanswered";

/** Describes the cause for people, such as "phi 9.1: no heartbeat". `phi` is null if unknown. */
export function describeDownCause(cause: DownCause, phi: number | null): string {
  switch (cause) {
    case "silent":
      return phi === null ? "no heartbeat" : `phi ${formatPhi(phi)}: no heartbeat`;
    case "refused":
      return "a call was refused";
    case "unanswered":
      return "calls are not answered";
  }
}

/** The highest phi that is shown as a number. Phi grows without limit while a node is silent. */
const PHI_SHOWN_MAX = 99;

export function formatPhi(phi: number): string {
  return phi > PHI_SHOWN_MAX ? `${PHI_SHOWN_MAX}+` : phi.toFixed(1);
}
