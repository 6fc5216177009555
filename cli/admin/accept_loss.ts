/**
 * `admin accept-loss`: shows what may be lost, asks the operator, and then
 * tells the members to give up the missing data.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { ClusterError } from "../../cluster/client/cluster_error.ts";
import { acceptOnMembers, survey } from "../../cluster/client/loss.ts";
import { isLossPossible, type Losses, namesOf } from "../../lib/health/losses.ts";
import { formatRanges } from "../../lib/text/format.ts";
import type { Access } from "./access.ts";
import { type ChangeFlags, confirm } from "./changes.ts";
import { lossFields } from "./findings.ts";
import { findAgain, type Members } from "../../cluster/client/members.ts";
import { print, report, wrapped } from "./output.ts";

const POLL_MS = 200;
/** The command gives up after this many milliseconds without progress. */
const STALL_MS = 15_000;
const UNPLANNED = "That was not in the plan: run the command again";

export async function acceptLoss(
  access: Access,
  { yes = false, dryRun = false }: ChangeFlags,
): Promise<number> {
  const { cluster, view, losses } = await survey(access, await access.members());
  const warnings = cluster.unreached.map(({ id }) =>
    `${id} does not answer, so its disk is not known: see \`status\``
  );
  const isCopying =
    cluster.reached.some(({ status: { recovery } }) => recovery.ranges > 0 || recovery.unchecked) ||
    view.ranges.some(({ primaries }) => primaries.some((id) => !view.members.has(id)));
  if (isCopying) warnings.push("ranges are still being copied, so more may come into doubt");
  const warned = warnings.map((warning) => `Warning: ${warning}`);
  const finish = (committed: boolean, ...lines: string[]): number => {
    report(access.isJson, { ...lossFields(losses), warnings, committed }, lines);
    return 0;
  };
  if (!isLossPossible(losses)) {
    return finish(false, ...warned, "No range is known to be lost or in doubt.");
  }
  const lines = [...describe(losses), ...warned].flatMap((line) => line ? wrapped(line) : line);
  if (!access.isJson) print(...lines);
  if (dryRun) return finish(false, "Dry run: nothing has changed.");
  if (!yes) await confirm(access.isJson ? lines : []);
  const { missing } = await acceptAll(access, cluster, losses);
  if (missing.length === 0) {
    return finish(
      true,
      "Committed. No range is lost or in doubt. `import --key` restores single keys from an export.",
    );
  }
  const rest = `writes are in doubt for the disks of ${namesOf(missing)}. ${UNPLANNED}`;
  warnings.push(rest);
  return finish(true, "Committed. No range is lost.", `Warning: ${rest}`);
}

function describe(losses: Losses): string[] {
  const { lost, doubtful, missing } = losses;
  const ranges = lost.starts.length + doubtful.starts.length;
  const allRanges = formatRanges({ ranges, share: lost.share + doubtful.share });
  const lostRanges = formatRanges({ ranges: lost.starts.length, share: lost.share });
  const doubtfulRanges = formatRanges({ ranges: doubtful.starts.length, share: doubtful.share });
  return [
    `Plan: give up the missing data of ${ranges > 0 ? allRanges : "sloppy writes"}.`,
    "",
    ...[
      lost.starts.length > 0 &&
      `Lost: ${lostRanges}. Keys that were written there since the ` +
        "loss stay. All other keys there become absent.",
      doubtful.starts.length > 0 &&
      `In doubt: ${doubtfulRanges}. Their keys stay as they are now.`,
      missing.length > 0 &&
      `Missing disks: ${namesOf(missing)}. Writes and deletes that only they have are given up, ` +
        "in any range. Reaping goes on, which makes them outdated.",
      "This cannot be undone. Keep every disk and export that you still have: `status` says how " +
      "to merge them first.",
    ].flatMap((line) => line || []),
  ];
}

/**
 * Tells the members to accept the losses in `plan`, in rounds, until none of those losses is left.
 * Returns the losses that remain, which can only be doubts about disks that the plan did not name.
 * Throws if progress stalls, or if a range that the plan did not name is lost.
 *
 * Each round surveys the cluster again. A disk may have returned while the operator read the plan,
 * and after a forced removal a range has no owner until a transfer gives it one. More ranges can
 * come into doubt while ranges are copied, so a doubt counts as planned if the plan named its
 * missing disks.
 */
async function acceptAll(access: Access, cluster: Members, plan: Losses): Promise<Losses> {
  const planned = new Set(plan.lost.starts);
  let progress = { left: Infinity, atMs: 0 };
  let failures: string[] = [];
  for (;;) {
    const now = await survey(access, await findAgain(access, cluster));
    cluster = now.cluster;
    const { lost, doubtful, missing } = now.losses;
    const due = lost.starts.filter((start) => planned.has(start));
    const isPlanned = due.length === lost.starts.length &&
      missing.every(({ id, dataId }) =>
        plan.missing.some((disk) => disk.id === id && disk.dataId === dataId)
      );
    const doubts = isPlanned ? doubtful.starts : [];
    // An owner that missed the request to accept the loss copies the range from an owner that got
    // the request. The command waits for that copy too.
    const lacking = cluster.reached.flatMap(({ status }) => status.recovery.neverComplete ?? []);
    const left = new Set([
      ...due,
      ...doubts,
      ...lacking.filter((start) => planned.has(start)),
    ]).size + (isPlanned ? missing.length : 0);
    // A doubt ends only after the owners have copied the range, so each copy counts as progress.
    const work = left + lacking.length;
    if (work < progress.left) progress = { left: work, atMs: performance.now() };
    if (left === 0 || performance.now() - progress.atMs > STALL_MS) {
      if (lost.starts.length + doubts.length === 0) return now.losses;
      const isLost = lost.starts.length > 0;
      const state = isLost ? "lost" : "in doubt";
      const { starts, share } = isLost ? lost : doubtful;
      const waitingFor = isLost
        ? "No member has taken that over yet: see `transfers`"
        : "Their owners have yet to copy them: see `status`";
      const why = due.length + doubts.length === 0 ? UNPLANNED : failures.join("; ") || waitingFor;
      throw new ClusterError(
        "failed",
        `still ${state}: ${formatRanges({ ranges: starts.length, share })}. ${why}`,
      );
    }
    const refusals = await acceptOnMembers(access, cluster.reached, due, isPlanned ? doubts : null);
    failures = refusals.map(({ message }) => message);
    await sleep(POLL_MS);
  }
}
