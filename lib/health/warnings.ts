/**
 * The warnings that a node raises about itself. A warning only describes what the node sees, and
 * `findings.ts` says what to do about it. Scripts and alerts rely on a warning's code. Its text is
 * for people, and may change.
 */

/** The codes of a node's warnings. docs/recovery-reference.md explains each code. */
export const WARNING_CODES = [
  "storage-failing",
  "store-gone",
  "record-unreadable",
  "record-lost",
  "restore-apart",
  "restore-name-used",
  "store-set-aside",
  "outdated-store",
  "ranges-lost",
  "ranges-in-doubt",
  "loss-possible",
  "keys-near-limit",
  "keys-at-limit",
  "copies-refused",
  "single-copy",
  "too-few-members",
  "peer-unreachable",
  "unreachable",
  "transfer-stalled",
  "repair-overdue",
  "scrub-overdue",
  "reaping-overdue",
  "clock-differs",
  "settings-differ",
  "other-cluster",
  "claimed",
  "many-siblings",
  "dot-reused",
  "unknown-variable",
  "certificate-expiring",
  "certificate-expired",
  "certificate-not-yet-valid",
  "reload-failed",
] as const;

export type WarningCode = typeof WARNING_CODES[number];

export interface Warning {
  readonly code: WarningCode;
  /**
   * The warning in words: one or more sentences, in lower case at the start and without the last
   * full stop.
   */
  readonly text: string;
  /**
   * The path of the file that the warning is about, in the form in which the node opens that file.
   */
  readonly file?: string | undefined;
}
