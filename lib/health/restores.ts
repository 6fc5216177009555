/**
 * What an operator is told about a restore from snapshots: which disks it merged, and what to do if
 * they were not one backup. A node's log and `admin status` use the same words.
 */
import type { Restored } from "../dynamo/membership/membership_state.ts";
import type { ClusterConfig } from "../dynamo/types/config.ts";
import type { NodeId } from "../dynamo/types/ids.ts";
import { formatDuration, formatSpan, listed } from "../text/format.ts";
import { predicated, sentences, type Situation } from "./situation.ts";
import type { Warning } from "./warnings.ts";

/** A restore as `/status` tells of it. Times are in ISO 8601. */
export interface RestoreReport {
  readonly name: string;
  readonly era: number;
  /** The names of the restores that its snapshots had been through. */
  readonly earlierNames: readonly string[];
  /** This and `disks` are absent if a release that records neither has made the restore. */
  readonly at?: string | undefined;
  readonly disks?: readonly DiskReport[] | undefined;
}

interface DiskReport {
  readonly id: NodeId;
  /** Null if the disk was empty, or had not recorded the time. */
  readonly lastRanAt: string | null;
  readonly empty: boolean;
}

type Grace = Pick<ClusterConfig, "tombstoneGraceMs">;

const HOUR_MS = 3_600_000;
/** How long the warnings about a restore last. */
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

/** How far apart the snapshots of one backup may be. The grace time can be 0 if nothing is reaped. */
export function apartMsMax({ tombstoneGraceMs }: Grace): number {
  return Math.min(HOUR_MS, tombstoneGraceMs || HOUR_MS);
}

/** A clock that was set back must not make a warning last for ever, so both directions count. */
export function isRecent(atMs: number, nowMs: number): boolean {
  return Math.abs(nowMs - atMs) < WARNING_MS;
}

/** The disks with a time, the earliest first. */
function datedDisks({ disks = [] }: RestoreReport): { id: NodeId; ms: number }[] {
  return disks.flatMap(({ id, lastRanAt }) => lastRanAt ? { id, ms: Date.parse(lastRanAt) } : [])
    .sort((a, b) => a.ms - b.ms);
}

/** Whether each disk had a time or was empty, so that the comparison left none out. */
export function isChecked({ disks }: RestoreReport): boolean {
  return disks?.every(({ lastRanAt, empty }) => empty || lastRanAt !== null) === true;
}

/** "2027-03-03T02:00:41Z". */
function formatTime(time: string | number): string {
  return new Date(time).toISOString().replace(/\.\d+Z$/, "Z");
}

/** The restore's name, each disk's time, and whether times are missing. Each is a sentence. */
export function accountOf(restore: RestoreReport): string[] {
  const { name, at, disks = [] } = restore;
  const times = disks.map(({ id, lastRanAt, empty }) =>
    `${id} ${empty ? "none (it was empty)" : lastRanAt ? formatTime(lastRanAt) : "unknown"}`
  );
  return [
    `The cluster was restored from snapshots as '${name}'${at ? ` at ${formatTime(at)}` : ""}.`,
    `When each disk had last run: ${times.join(", ") || "unknown"}.`,
    ...isChecked(restore) ? [] : [
      "The check that the disks are one backup could not be made for those whose time is " +
      "unknown: releases up to 0.5.0 do not record it.",
    ],
  ];
}

/** Why the disks do not look like one backup, as the end of "merged disks that". Null if they do. */
function whyApart(restore: RestoreReport, limitMs: number): string | null {
  const dated = datedDisks(restore);
  const [first, last] = [dated[0], dated.at(-1)];
  if (first === undefined || last === undefined) return null;
  if (last.ms - first.ms > limitMs) {
    return sentences(
      `had last run ${formatDuration(last.ms - first.ms)} apart, which is more than`,
      `${formatSpan(limitMs)}: from ${first.id} at ${formatTime(first.ms)}`,
      `to ${last.id} at ${formatTime(last.ms)}.`,
    );
  }
  // Disks with and without a time are from both sides of an upgrade, which one backup rarely is.
  const undated = restore.disks?.filter(({ lastRanAt, empty }) => !lastRanAt && !empty) ?? [];
  if (undated.length === 0) return null;
  return sentences(
    `may be far apart: ${last.id} had last run at ${formatTime(last.ms)}, but`,
    `${predicated(undated.map(({ id }) => id), "has")} no time, as after a release up to 0.5.0.`,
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
 * A node has merged the others' keys into its disk, so even a right snapshot must be put back. `admin`
 * words a command. `at` is the time of the attempt that went wrong, if that is known.
 */
export function restoreAgain(admin: (words: string) => string, at: string | undefined): string {
  const file = "before-restore.jsonl";
  return sentences(
    `To restore again, first save the present keys with ${admin(`export --out ${file}`)} if you`,
    "need the writes since. Stop all nodes. Put a fresh copy of its snapshot on every volume, all",
    "from one backup: the present disks have been merged, so keep none of them. Start every node",
    "with --restored and a name that was never used. Then bring the saved writes back with",
    `${admin(`import --in ${file} --since ${at ?? "TIME"}`)}.`,
    at === undefined &&
      "For TIME, give the time at which you started the nodes on their present disks.",
    "Without --since, the import would repeat the wrong merge.",
  );
}

export function apartStep(nodes: readonly NodeId[], it: Situation): string {
  const [at] = nodes.flatMap((id) => it.view.members.get(id)?.restore?.at ?? []).sort();
  return `${restoreAgain((words) => it.admin(words), at)}\nTo keep the merged data, delete the ` +
    'keys that have returned: see "Keys that are back" in docs/backup.md.';
}

export function reuseStep(nodes: readonly NodeId[], it: Situation): string {
  return `${restoreAgain((words) => it.admin(words), undefined)}\nIf you did not mean to restore ` +
    `all nodes, restart ${
      listed(nodes)
    } without --restored or DYNAMO_RESTORED, one node at a time.`;
}

/** Why a node that has the restore's name is still waited for. */
export function otherSideCause(ids: readonly NodeId[]): string {
  return `${predicated(ids, "has")} the name too, but the snapshots are not one backup: some ` +
    "are from before an earlier restore, and some from after it";
}

/** Nobody has begun the restore in that state, so its name is still unused. */
export function oneSideStep(name: string): string {
  return "Stop all nodes. Put snapshots on the volumes that are all from before that earlier " +
    `restore, or all from after it. Then start the nodes again: the name ${name} can stay.`;
}

/**
 * The step while nodes wait for members that already have the restore's name. Empty if none does.
 * Nodes up to 0.5.0 do not report `otherSide`, so both causes remain for them.
 */
export function misfitStep(name: string, named: readonly NodeId[], { view }: Situation): string {
  const waiting = [...view.members].filter(([, report]) => report?.recovery.restoring === name);
  if (!waiting.some(([, report]) => report?.recovery.otherSide)) {
    return named.length === 0 ? "" : sentences(
      `Wait a moment, as ${predicated(named, "has")} the name already. If it lasts, mend the`,
      "network, URL or certificate that the logs name. If they name none, the snapshots are from",
      `both sides of an earlier restore. ${oneSideStep(name)}`,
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
