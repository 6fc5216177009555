/**
 * The rule for which releases may run together. A cluster is upgraded one node at a time only from
 * the last release, so nodes and commands refuse a node of any older one.
 */

/** The oldest release that this one works with: the last one. Raise it after each release. */
export const OLDEST_RELEASE = "0.7.0";

/** The way out for a cluster that has nodes of an older release, as part of a sentence. */
export const UPGRADE_STEP =
  "stop all nodes, then start them all on the newer release (see docs/upgrading.md)";

/** Words that follow an error about a node's answer, if an older release would explain that error. */
export const MAY_BE_TOO_OLD = `If that node is older than ${OLDEST_RELEASE}, ${UPGRADE_STEP}`;

/**
 * Returns the reason to refuse the node called `name`, or null if its release is recent enough. A
 * node that names no release is too old.
 */
export function whyTooOld(name: string, release: unknown): string | null {
  const number = typeof release === "string" ? /^\d+\.\d+\.\d+/.exec(release)?.[0] : undefined;
  if (number && number.localeCompare(OLDEST_RELEASE, "en", { numeric: true }) >= 0) return null;
  const runs = number === undefined ? "a release that" : `release ${number}, which`;
  return `${name} runs ${runs} is older than ${OLDEST_RELEASE}: ${UPGRADE_STEP}`;
}
