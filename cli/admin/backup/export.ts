/** `admin export`: writes every key of a cluster, with all its versions, to a file. */
import { asFailure, ClusterError } from "../../../cluster/client/cluster_error.ts";
import { survey } from "../../../cluster/client/loss.ts";
import { type Interval, isWithin } from "../../../lib/dynamo/ring/ownership.ts";
import { versioning } from "../../../lib/dynamo/versions/versions.ts";
import type { Shape } from "../../../lib/node_api/routes.ts";
import { formatCount, formatShare, plural } from "../../../lib/text/format.ts";
import type { KeyVersions } from "../../../nodes/backup/messages.ts";
import { showProgress } from "../../progress.ts";
import type { Access } from "../access.ts";
import { lastRestoreOf } from "../last_restore.ts";
import { log, print } from "../output.ts";
import { ExportText, type Gaps, type Head, SETTINGS } from "./file_format.ts";
import { checkOutput, streamsInto, writeOutput } from "./files.ts";
import { gapWarnings } from "./gaps.ts";
import { restoreMark } from "./restores.ts";
import { PARTIAL_ADVICE, RingReader } from "./ring_reader.ts";
import { shortfallsOf } from "./shortfalls.ts";

export interface ExportFlags {
  readonly out: string;
  readonly json?: boolean;
  readonly partial?: boolean;
  readonly complete?: boolean;
}

interface Finished {
  readonly gaps: Gaps;
  readonly warnings: readonly string[];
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

export async function exportCluster(access: Access, flags: ExportFlags): Promise<number> {
  checkOutput(flags.out);
  const startedAt = new Date().toISOString();
  const surveyNow = async () => await survey(access, await access.members());
  const first = await surveyNow();
  const { members, reached } = first.cluster;
  const [{ url, status }] = reached;
  const { cluster, clusterId, config, reapingEra } = status;
  // A node that another cluster claims is exported alone. Its warnings are repeated, so that nobody
  // mistakes the file for a backup of that cluster.
  const doubts = members.length === 1 && !status.ready ? status.warnings : [];
  const claimed = reached.filter((member) => member.status.claimed);
  if (flags.complete && claimed.length > 0) {
    throw incomplete(claimed.map(({ id }) => `${id} is claimed by another cluster`));
  }
  const settings = SETTINGS.parse(config);
  const ring = flags.partial ? await access.ask(url, "GET /ring") : null;
  const reader = new RingReader(access, members, versioning(settings.mode), flags.partial);
  async function* windows(): Source["windows"] {
    // An export that cannot succeed fails as soon as that is known, not after the whole ring.
    for await (const window of reader.windows()) {
      judge(reader.missed, shortfallsOf(first, first, reader.missed.keys()), flags);
      yield window;
    }
  }
  const finish = async () => {
    // Data may have been lost while the ring was read, so the members are asked again.
    const again = await surveyNow().catch(asFailure);
    const last = again instanceof ClusterError ? first : again;
    const warnings = judge(reader.missed, shortfallsOf(first, last, reader.missed.keys()), flags);
    const lacking = ring &&
      { missingRanges: rangesAt(ring, reader.gaps), damagedRecords: reader.damaged };
    const gaps = { unreachable: [...reader.missed.keys()].sort(), ...lacking };
    return { gaps, warnings: [...doubts, ...warnings] };
  };
  const restore = restoreMark(lastRestoreOf(reached.map(({ status }) => status)));
  const head = { cluster, clusterId, startedAt, reapingEra, restore, ...settings };
  return await writeExport({ head, windows: windows(), finish }, flags);
}

/**
 * Returns the warnings about what the export may lack, or throws if the flags do not allow that.
 * `missed` has the reason for each member that was not read completely.
 */
function judge(
  missed: RingReader["missed"],
  shortfalls: readonly string[],
  { partial, complete }: ExportFlags,
): string[] {
  const unread = [...missed].map(([id, why]) => `${id} was not read completely: ${why}`).sort();
  if (shortfalls.length > 0) {
    const lacks = `the export may lack acknowledged writes: ${shortfalls.join("; ")}`;
    if (partial) return [...unread, lacks];
    const causes = [lacks, ...unread].join("; ");
    throw new ClusterError("failed", `${causes}. See \`status\`. ${PARTIAL_ADVICE}`);
  }
  if (unread.length === 0) return [];
  if (complete) throw incomplete(unread);
  const w = unread.length + 1;
  return [...unread, `only writes with W of ${w} or more are certain to be in the export`];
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
  const { path, result: { gaps, warnings } } = await writeOutput(out, async (write) => {
    await write(text.head(source.head));
    for await (const { records, done } of source.windows) {
      await write(text.records(records));
      if (taken.stderr) continue;
      showProgress(`exporting: ${formatShare(done)}, ${plural(text.keys, "key")}`);
    }
    const finished = await source.finish();
    await write(text.end(finished.gaps));
    return finished;
  });
  const { deletedKeys } = text;
  const liveKeys = text.keys - deletedKeys;
  const apart = deletedKeys === 0
    ? ""
    : `: ${formatCount(liveKeys)} live and ${formatCount(deletedKeys)} deleted`;
  const file = path === out ? undefined : path;
  const result = json
    ? JSON.stringify({ keys: text.keys, ...gaps, liveKeys, deletedKeys, file })
    : `Exported ${plural(text.keys, "key")}${out === "-" ? "" : ` to ${path}`}${apart}.`;
  // Messages are never printed to a stream that carries the exported data. The gaps are not lost
  // even then: the export's last line lists them, and an import warns of them again.
  const all = [...warnings, ...gapWarnings(gaps)];
  if (!taken.stderr) log(...all.map((each) => `warning: ${each}`));
  if (!taken.stdout) print(result);
  else if (!taken.stderr) log(result);
  return 0;
}
