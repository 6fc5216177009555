/** Puts a node's backlog into words: the warnings, and what becomes of its tombstones. */
import { formatAbout, formatDuration, listed } from "../text/format.ts";
import type { Backlog, Debt } from "./backlog.ts";
import { WORKS } from "./backlog_causes.ts";
import type { Warning } from "./warnings.ts";

/** Returns one warning for each kind of work that is overdue. */
export function overdueWarnings({ overdue }: Backlog): Warning[] {
  return WORKS.flatMap((work) => {
    const debts = overdue.filter((debt) => debt.work === work);
    // What is said of the debt that is least behind is true of them all.
    const [least] = debts.toSorted((a, b) => a.behindMs - b.behindMs);
    if (least === undefined) return [];
    const behind = `over ${formatDuration(least.behindMs)}`;
    const peers = listed(debts.flatMap(({ peer }) => peer ?? []));
    const state = {
      repair: `repair is overdue: no comparison with ${peers} has succeeded for ${behind}`,
      scrub: `the scrub is overdue: it has finished no pass over the disk for ${behind}`,
      reaping: `reaping is overdue: the oldest tombstone is ${behind} past its grace time`,
    }[work];
    const text = `${state} (${formatDuration(least.allowedMs)} allowed)${because(debts)}`;
    return [{ code: `${work}-overdue`, text }];
  });
}

function because(debts: readonly Debt[]): string {
  const causes = [...new Set(debts.flatMap((debt) => debt.causes))].sort();
  return causes.length === 0
    ? ", and the node knows no cause"
    : `, because ${causes.join(", and ")}`;
}

/** True if deleted keys take enough of a node's room to be named as a cause of its shortage. */
export function areTombstonesMany(deleted: number, keys: number): boolean {
  return deleted > 0 && deleted >= keys / 10;
}

/**
 * Says when the node's tombstones will go, or what keeps them. The clause continues a sentence
 * about deleted keys, and the node must have some.
 */
export function tombstoneOutlook({ upkeep, overdue, obstacles, reaping }: Backlog): string {
  const leftMs = -(upkeep.tombstonePastGraceMs ?? 0);
  const obstacle = obstacles.get("reaping");
  const debts = overdue.filter(({ work }) => work === "reaping");
  if (obstacle !== undefined) {
    const grace = leftMs > 0 ? `, and in any case for another ${formatAbout(leftMs)}` : "";
    return `the tombstones stay as long as ${obstacle}${grace}`;
  }
  if (debts.length > 0) return `the reaping of the tombstones is overdue${because(debts)}`;
  const grace = leftMs > 0
    ? `has ${formatDuration(leftMs)} of grace left`
    : "is past its grace time";
  const but = reaping.objection === null ? "" : `, but ${reaping.objection}`;
  return `the oldest tombstone ${grace}, and should be gone within ` +
    `${formatAbout(reaping.leftMs)}${but}`;
}
