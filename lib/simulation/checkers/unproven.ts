/**
 * Detects a run that passes only because nothing succeeded. If no write was acknowledged, none can
 * be lost, so a cluster that refuses everything would pass the checks of safety.
 */
interface Counts {
  readonly ok: number;
  readonly failed: number;
  readonly indeterminate: number;
}

/**
 * Returns the reason why the run proves nothing, or null if it proves something. `byKind` counts
 * the clients' operations.
 */
export function whyUnproven(byKind: Readonly<Record<string, Counts>>): string | null {
  const { get, list, ...writes } = byKind;
  const hasWrites = Object.keys(writes).length > 0;
  const counts = hasWrites
    ? Object.values(writes)
    : [get, list].filter((each) => each !== undefined);
  // A scenario without operations is not unproven, because it is meant to test only the membership.
  if (counts.length === 0 || counts.some(({ ok }) => ok > 0)) return null;
  const total = counts.reduce((sum, each) => sum + each.failed + each.indeterminate, 0);
  const what = hasWrites ? "writes was acknowledged" : "reads was answered";
  return `none of the ${total} ${what}, so the checks had nothing to examine`;
}
