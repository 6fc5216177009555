/** `admin export`: writes every key of a cluster, with all its versions, to a file. */
import { ClusterError } from "../../../cluster/client/cluster_error.ts";
import { type Interval, isWithin } from "../../../lib/dynamo/ring/ownership.ts";
import { versioning } from "../../../lib/dynamo/versions/versions.ts";
import type { NodeStatus, Shape } from "../../../lib/node_api/routes.ts";
import { formatCount, formatShare, plural } from "../../../lib/text/format.ts";
import type { KeyVersions } from "../../../nodes/backup/messages.ts";
import { showProgress } from "../../progress.ts";
import type { Access } from "../access.ts";
import { lastRestoreOf } from "../last_restore.ts";
import { log, print } from "../output.ts";
import { type EarlierReport, keepIfNeeded, type Origin, type Reason } from "./earlier_file.ts";
import { ExportText, type Gaps, type Head, headAt, SETTINGS } from "./file_format.ts";
import { identityAt, streamsInto, writeOutput } from "./files.ts";
import { gapWarnings } from "./gaps.ts";
import { restoreMark, wasRestoredSince } from "./restores.ts";
import { RingReader } from "./ring_reader.ts";

export interface ExportFlags {
  readonly out: string;
  readonly json?: boolean;
  readonly partial?: boolean;
  readonly complete?: boolean;
}

interface Finished {
  readonly gaps: Gaps;
  readonly warnings: readonly string[];
  readonly origin: Origin;
  /** A reason to keep the earlier export even if the comparison with the new export finds none. */
  readonly keepsEarlier?: Reason | undefined;
}

/** The source of an export: a running cluster, or the store of a stopped node. */
interface Source {
  readonly head: Head;
  /** The records in ring order, in batches. `done` is the share exported so far, from 0 to 1. */
  readonly windows: AsyncIterable<{ records: readonly KeyVersions[]; done: number }>;
  /**
   * Runs the final checks after the last batch of records. If it throws, the export gets no end
   * line, so an import rejects it.
   */
  finish(): Finished | Promise<Finished>;
}

const RESTORED_MEANWHILE =
  "the cluster was restored during the export, so the file may have keys " +
  "from before the restore and from after it. Export again";

export async function exportCluster(access: Access, flags: ExportFlags): Promise<number> {
  const startedAt = new Date().toISOString();
  const { members, reached } = await access.members();
  const [{ url, status }] = reached;
  const { cluster, clusterId, config, reapingEra } = status;
  // A node that another cluster claims is exported alone. Its warnings are repeated, so that nobody
  // mistakes the file for a backup of that cluster.
  const doubts = members.length === 1 && !status.ready ? status.warnings : [];
  const claimed = reached.filter((member) => member.status.claimed);
  if (flags.complete && claimed.length > 0) {
    throw incomplete(claimed.map(({ id }) => `${id} is claimed by another cluster`));
  }
  const earlier = flags.out === "-" ? undefined : await headAt(flags.out);
  // This call is only for its exception: the export should be refused at once, not after the whole
  // ring was read.
  lossWarnings(reached, earlier, flags);
  const replaced = replacementWarnings(earlier, clusterId, flags);
  const settings = SETTINGS.parse(config);
  const ring = flags.partial ? await access.ask(url, "GET /ring") : null;
  const reader = new RingReader(access, members, versioning(settings.mode), flags.partial);
  const finish = async () => {
    const unreachable = [...reader.missed.keys()].sort();
    const missed = unreachable.map((id) =>
      `${id} was not read completely: ${reader.missed.get(id)}`
    );
    if (flags.complete && missed.length > 0) throw incomplete(missed);
    if (reader.gaps.length > 0 && earlier !== undefined) {
      throw new ClusterError(
        "failed",
        `some ranges cannot be read, and ${flags.out} is an earlier export, which may have their ` +
          "keys. Keep it, and choose another file",
      );
    }
    // Data may have been lost while the ring was read, so each member's status is fetched again. A
    // member that does not answer keeps its first status.
    const latest = await Promise.all(
      reached.map((member) =>
        access.ask(member.url, "GET /status").then((status) => ({ status }), () => member)
      ),
    );
    const lossy = lossWarnings([...reached, ...latest], earlier, flags);
    const certain = `only writes with W of ${missed.length + 1} or more are certain to be in the ` +
      `export (the cluster's W is ${config.w})`;
    const lacking = ring &&
      { missingRanges: rangesAt(ring, reader.gaps), damagedRecords: reader.damaged };
    const statuses = latest.map(({ status }) => status);
    const firstEra = Math.max(...reached.map(({ status }) => status.reapingEra));
    const mixed = wasRestoredSince(firstEra, statuses) ? [RESTORED_MEANWHILE] : [];
    const graceMs = Math.min(...statuses.map(({ config }) => config.tombstoneGraceMs));
    const hasGaps = reader.damaged.length > 0 || reader.gaps.length > 0;
    const mayLackKeys = hasGaps || lossy.length > 0 || missed.length >= config.w;
    return {
      gaps: { unreachable, ...lacking },
      warnings: [replaced, doubts, lossy, mixed, missed, missed.length > 0 ? [certain] : []].flat(),
      origin: { members: statuses, graceMs, mayLackKeys, urls: access.urls, flags: access.flags },
    };
  };
  const restore = restoreMark(lastRestoreOf(reached.map(({ status }) => status)));
  const head = { cluster, clusterId, startedAt, reapingEra, restore, ...settings };
  return await writeExport({ head, windows: reader.windows(), finish }, flags);
}

/**
 * Returns warnings if the cluster may lack acknowledged writes even though all members can be read.
 * With `--complete` it throws instead, if the file at `out` is an earlier export.
 */
function lossWarnings(
  members: readonly { readonly status: NodeStatus }[],
  earlier: Head | undefined,
  { out, complete }: ExportFlags,
): string[] {
  const causes = [
    members.some(({ status }) => status.recovery.doubtful) && "ranges are in doubt",
    members.some(({ status }) => status.warningCodes.includes("record-lost")) &&
    "damaged records were given up",
  ].filter((cause) => cause !== false);
  if (complete && earlier !== undefined && causes.length > 0) {
    throw new ClusterError(
      "failed",
      `${causes[0]}, and ${out} may have writes that the cluster lacks. See \`status\`, and ` +
        "choose another file",
    );
  }
  return causes.map((cause) =>
    `${cause}: the export may lack acknowledged writes. See \`status\`, and keep the earlier exports`
  );
}

/**
 * Warns, or with `--complete` throws, if the file to replace is an export of another cluster. Nodes
 * that all start without their volumes create a new, empty cluster, whose export would pass as
 * complete and overwrite the real backup.
 */
function replacementWarnings(
  head: Head | undefined,
  clusterId: string,
  { out, complete }: ExportFlags,
): string[] {
  const earlier = head?.clusterId;
  if (earlier === undefined || earlier === clusterId) return [];
  const whose = `an export of the cluster with the id ${earlier}, and this one has ${clusterId}`;
  if (!complete) return [`${out} was ${whose}`];
  throw new ClusterError(
    "failed",
    `${out} is ${whose}. Have the nodes started without their volumes? If the new cluster is ` +
      "the right one, move the file away",
  );
}

function incomplete(causes: readonly string[]): ClusterError {
  return new ClusterError("failed", `the export would not be complete: ${causes.join("; ")}`);
}

/** Returns the ranges of the ring that overlap one of the gaps. */
function rangesAt({ ranges }: Shape<"Ring">, gaps: readonly Interval[]): Gaps["missingRanges"] {
  return ranges.filter(({ start, end }) =>
    gaps.some((gap) => isWithin(gap.start, start, end) || isWithin(start, gap.start, gap.end))
  ).map(({ start, end, share, primaries }) => ({ start, end, share, owners: primaries }));
}

/** Writes the export to `out`, and prints the result and the warnings. Returns the exit code. */
export async function writeExport(source: Source, { out, json }: ExportFlags): Promise<number> {
  const taken = streamsInto(out);
  const text = new ExportText();
  const identity = identityAt(out);
  let earlier: EarlierReport = { warnings: [] };
  const keepEarlier = async (path: string, draft: string, finished: Finished): Promise<void> => {
    showProgress("comparing with the earlier file");
    earlier = await keepIfNeeded(
      { out, path, identity },
      draft,
      finished.origin,
      finished.keepsEarlier,
    );
  };
  const { gaps, warnings } = await writeOutput(out, async (write) => {
    await write(text.head(source.head));
    for await (const { records, done } of source.windows) {
      await write(text.records(records));
      if (taken.stderr) continue;
      showProgress(`exporting: ${formatShare(done)}, ${plural(text.keys, "key")}`);
    }
    const finished = await source.finish();
    await write(text.end(finished.gaps));
    return finished;
  }, keepEarlier);
  const { deletedKeys } = text;
  const liveKeys = text.keys - deletedKeys;
  const apart = deletedKeys === 0
    ? ""
    : `: ${formatCount(liveKeys)} live and ${formatCount(deletedKeys)} deleted`;
  const result = json
    ? JSON.stringify({ keys: text.keys, ...gaps, kept: earlier.kept, liveKeys, deletedKeys })
    : `Exported ${plural(text.keys, "key")}${out === "-" ? "" : ` to ${out}`}${apart}.`;
  // Messages are never printed to a stream that carries the exported data. The gaps are not lost
  // even then: the export's last line lists them, and an import warns of them again.
  const all = [...warnings, ...gapWarnings(gaps), ...earlier.warnings];
  if (!taken.stderr) log(...all.map((each) => `warning: ${each}`));
  if (!taken.stdout) print(result);
  else if (!taken.stderr) log(result);
  return 0;
}
