/**
 * Builds the messages about a restore from snapshots: which disks the restore merged, and what to
 * do if those disks were not one backup. A node's log and `admin status` share these messages.
 */
import type { Restored } from "../dynamo/membership/membership_state.ts";
import type { ClusterConfig } from "../dynamo/types/config.ts";
import type { NodeId } from "../dynamo/types/ids.ts";
import { formatDuration, formatSpan, listed } from "../text/format.ts";
import { clauseAbout, SAVE_KEYS, sentences, type Situation } from "./situation.ts";
import type { Warning } from "./warnings.ts";

/** A restore as `/status` reports it. Times are in ISO 8601. */
export interface RestoreReport {
  readonly name: string;
  readonly era: number;
  /** The names of the earlier restores that the snapshots of this restore had been through. */
  readonly earlierNames: readonly string[];
  /**
   * The time of the restore. This field and `disks` are absent if the restore was made by a release
   * that records neither.
   */
  readonly at?: string | undefined;
  readonly disks?: readonly DiskReport[] | undefined;
}

interface DiskReport {
  readonly id: NodeId;
  /**
   * The time at which the disk was last in use. Null if the disk was empty, or had recorded no
   * time.
   */
  readonly lastRanAt: string | null;
  readonly empty: boolean;
}

type Grace = Pick<ClusterConfig, "tombstoneGraceMs">;

const HOUR_MS = 3_600_000;
/** How long the warnings about a restore last, in milliseconds. */
const WARNING_MS = 24 * HOUR_MS;

export function reportOf({ names, era, atMs, disks }: Restored): RestoreReport {
  const known = { name: names.at(-1) ?? "", era, earlierNames: names.slice(0, -1) };
  if (atMs === undefined || disks === undefined) return known;
  const reports = disks.map(({ id, ranAtMs, isEmpty = false }) => ({
    id,
    lastRanAt: ranAtMs === undefined ? null : new Date(ranAtMs).toISOString(),
    empty: isEmpty,
  }));
  return { ...known, at: new Date(atMs).toISOString(), disks: reports };
}

/**
 * Returns how far apart in time the snapshots of one backup may be: an hour, or the grace time if
 * that is shorter. A grace time of 0 is ignored, since a cluster that never reaps can have it.
 */
export function apartMsMax({ tombstoneGraceMs }: Grace): number {
  return Math.min(HOUR_MS, tombstoneGraceMs || HOUR_MS);
}

/**
 * True if `atMs` is less than a day from now, in either direction. Otherwise a clock that was set
 * back could make a warning last for ever.
 */
export function isRecent(atMs: number, nowMs: number): boolean {
  return Math.abs(nowMs - atMs) < WARNING_MS;
}

/** Returns the disks whose time of last use is known, the earliest first. */
function datedDisks({ disks = [] }: RestoreReport): { id: NodeId; ms: number }[] {
  return disks.flatMap(({ id, lastRanAt }) => lastRanAt ? { id, ms: Date.parse(lastRanAt) } : [])
    .sort((a, b) => a.ms - b.ms);
}

/**
 * True if every disk of the restore had a time or was empty, so that the comparison of their times
 * left no disk out.
 */
export function isChecked({ disks }: RestoreReport): boolean {
  return disks?.every(({ lastRanAt, empty }) => empty || lastRanAt !== null) === true;
}

/** Formats a time without its milliseconds, as in "2027-03-03T02:00:41Z". */
function formatTime(time: string | number): string {
  return new Date(time).toISOString().replace(/\.\d+Z$/, "Z");
}

/**
 * Returns sentences that give the restore's name and the time of each disk, and that say if some
 * times are unknown.
 */
export function describeRestore(restore: RestoreReport): string[] {
  const { name, at, disks = [] } = restore;
  const times = disks.map(({ id, lastRanAt, empty }) => {
    if (empty) return `${id} none (it was empty)`;
    return `${id} ${lastRanAt ? formatTime(lastRanAt) : "unknown"}`;
  });
  return [
    `The cluster was restored from snapshots as '${name}'${at ? ` at ${formatTime(at)}` : ""}.`,
    `When each disk had last run: ${times.join(", ") || "unknown"}.`,
    ...isChecked(restore) ? [] : [
      "The check that the disks are one backup could not be made for those whose time is " +
      "unknown: releases up to 0.5.0 do not record it.",
    ],
  ];
}

/**
 * Returns why the disks do not look like one backup, in words that follow "merged disks that".
 * Returns null if they do look like one backup.
 */
function whyApart(restore: RestoreReport, limitMs: number): string | null {
  const dated = datedDisks(restore);
  const first = dated[0];
  const last = dated.at(-1);
  if (first === undefined || last === undefined) return null;
  if (last.ms - first.ms > limitMs) {
    return sentences(
      `had last run ${formatDuration(last.ms - first.ms)} apart, which is more than`,
      `${formatSpan(limitMs)}: from ${first.id} at ${formatTime(first.ms)}`,
      `to ${last.id} at ${formatTime(last.ms)}.`,
    );
  }
  // If only some disks have a time, the snapshots were taken before and after an upgrade, which
  // is unlikely for one backup.
  const undated = restore.disks?.filter(({ lastRanAt, empty }) => !lastRanAt && !empty) ?? [];
  if (undated.length === 0) return null;
  return sentences(
    `may be far apart: ${last.id} had last run at ${formatTime(last.ms)}, but`,
    `${clauseAbout(undated.map(({ id }) => id), "has")} no time, as after a release up to 0.5.0.`,
  );
}

export function apartWarnings(restore: RestoreReport, config: Grace, nowMs: number): Warning[] {
  const atMs = Date.parse(restore.at ?? "");
  const why = isRecent(atMs, nowMs) ? whyApart(restore, apartMsMax(config)) : null;
  if (why === null) return [];
  const text = sentences(
    `the restore '${restore.name}' merged disks that ${why}`,
    "If a snapshot was too old, keys that were deleted since may be back. If a volume was",
    "forgotten, the restore undid nothing in that node's ranges. Unless you meant this, restore",
    "again under a new name. This warning ends a day after the restore",
  );
  return [{ code: "restore-apart", text }];
}

export function reuseWarning(name: string): Warning {
  const text = `--restored ${name} counted as no restore, because that name was used before. But ` +
    "the node was started on an older copy of its disk, or its disk last ran without that flag. " +
    "If you meant to restore all nodes, later disks may have overruled the snapshots: restore " +
    "again under a new name";
  return { code: "restore-name-used", text };
}

/**
 * Returns the steps for repeating a restore that went wrong. Every volume needs its snapshot again,
 * even a volume that had the right one, because each node has merged the others' keys into its
 * disk. `admin` formats a command. `at` is the time of the failed restore, if that is known.
 */
export function restoreAgain(admin: (words: string) => string, at: string | undefined): string {
  return sentences(
    `To restore again, first save the present keys with ${admin(SAVE_KEYS)} if you`,
    "need the writes since. Stop all nodes. Put a fresh copy of its snapshot on every volume, all",
    "from one backup: the present disks have been merged, so keep none of them. Start every node",
    "with --restored and a name that was never used. Then bring the writes back from the saved file with",
    `${admin(`import --in FILE --since ${at ?? "TIME"}`)}.`,
    at === undefined &&
      "For TIME, give the time at which you started the nodes on their present disks.",
    "Without --since, the import would repeat the wrong merge.",
  );
}

export function apartStep(nodes: readonly NodeId[], situation: Situation): string {
  const [at] = nodes.flatMap((id) => situation.view.members.get(id)?.restore?.at ?? []).sort();
  const again = restoreAgain((words) => situation.admin(words), at);
  return `${again}\nTo keep the merged data, delete the ` +
    'keys that have returned: see "Keys that are back" in docs/backup.md.';
}

export function reuseStep(nodes: readonly NodeId[], situation: Situation): string {
  const again = restoreAgain((words) => situation.admin(words), undefined);
  return `${again}\nIf you did not mean to restore all nodes, restart ${listed(nodes)} without ` +
    "--restored or DYNAMO_RESTORED, one node at a time.";
}

/**
 * Explains why a restore still waits for nodes that have started with the restore's name: their
 * snapshots are from the other side of an earlier restore.
 */
export function otherSideCause(ids: readonly NodeId[]): string {
  return `${clauseAbout(ids, "has")} the name too, but the snapshots are not one backup: some ` +
    "are from before an earlier restore, and some from after it";
}

/**
 * Returns the step for snapshots from before and after an earlier restore. No node begins a restore
 * with such snapshots, so the restore's name is still unused.
 */
export function oneSideStep(name: string): string {
  return "Stop all nodes. Put snapshots on the volumes that are all from before that earlier " +
    `restore, or all from after it. Then start the nodes again: the name ${name} can stay.`;
}

/**
 * Returns the step for a restore that waits for members although they have started with its name,
 * or "" if it waits for no such member. The cause is snapshots that do not match if a node reports
 * `otherSide`, and else a broken link.
 */
export function mismatchStep(name: string, named: readonly NodeId[], { view }: Situation): string {
  const waiting = [...view.members].filter(([, report]) => report?.recovery.restoring === name);
  if (!waiting.some(([, report]) => report?.recovery.otherSide)) {
    return named.length === 0 ? "" : sentences(
      `Wait a moment, as ${clauseAbout(named, "has")} the name already. If it lasts, fix the`,
      "network, URL or certificate that the logs name.",
    );
  }
  const sides = Map.groupBy(
    waiting.filter(([, report]) => report?.recovery.cause !== "replaced"),
    ([, report]) => report?.restore?.name,
  );
  const pasts = [...sides].flatMap(([past, reports]) =>
    past ? `The last restore on ${listed(reports.map(([id]) => id))} was '${past}'.` : []
  );
  return sentences(...pasts, oneSideStep(name));
}
