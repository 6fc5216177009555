/**
 * The warnings of a node. They say what it sees, and `findings.ts` says what to do. Scripts and alerts go
 * by the code; the text is for people, and may change.
 */

/** docs/recovery.md explains each. */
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
  "keys-near-limit",
  "keys-at-limit",
  "copies-refused",
  "single-copy",
  "too-few-members",
  "peer-unreachable",
  "unreachable",
  "transfer-stalled",
  "settings-differ",
  "other-cluster",
  "claimed",
  "many-siblings",
  "unknown-variable",
  "certificate-expiring",
  "certificate-expired",
  "certificate-not-yet-valid",
  "certificate-version-1",
  "reload-failed",
] as const;

export type WarningCode = typeof WARNING_CODES[number];

export interface Warning {
  readonly code: WarningCode;
  /** One or more sentences, in lower case at the start and without the last full stop. */
  readonly text: string;
  /** The file that the next step is about, as the node opens it. */
  readonly file?: string | undefined;
}
