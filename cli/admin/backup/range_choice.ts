/**
 * Selects the keys that `import --only-lost` writes: the keys of ranges that are lost or in doubt.
 *
 * For a lost range, the file is the best data there is. A range in doubt still has an owner with
 * data, and that owner rightly lacks the keys whose deletes were reaped. So a file from before a
 * reaping fills only the lost ranges, or it would bring deleted keys back. That case is common:
 * when three of four disks are gone, every range that is not lost is in doubt.
 */
import { W_MIN } from "../../../lib/dynamo/recovery/doubts.ts";
import { type Position, positionOf } from "../../../lib/dynamo/ring/position.ts";
import { lastIndexWhere } from "../../../lib/dynamo/util/search.ts";
import type { ClusterView, RangeView } from "../../../lib/health/health.ts";
import { type Asker, Situation } from "../../../lib/health/situation.ts";
import { plural } from "../../../lib/text/format.ts";
import type { Head } from "./file_format.ts";

/**
 * A delete can have been reaped once a member's era is this far ahead of the export's. Reaping
 * takes three eras, less one because members may be an era apart (`lib/dynamo/repair/reaping.ts`).
 */
const ERAS_TO_REAP = 2;

type ClusterEra = Pick<Head, "clusterId" | "reapingEra">;

/** True unless the members' eras prove that no delete made since the export has been reaped. */
export function mayHaveReapedSince(file: ClusterEra, members: readonly ClusterEra[]): boolean {
  return members.some(({ clusterId, reapingEra }) =>
    reapingEra === undefined || file.reapingEra === undefined ||
    (file.clusterId ?? clusterId) !== clusterId ||
    reapingEra >= file.reapingEra + ERAS_TO_REAP
  );
}

export class RangeChoice {
  /**
   * `skipped` counts the keys that were left out, and `skippedInDoubt` those of them in ranges in
   * doubt. `undecidedRanges` counts the ranges that may yet turn out to be lost or in doubt.
   */
  readonly counts = { skipped: 0, skippedInDoubt: 0, undecidedRanges: 0 };
  private readonly chosen: ReadonlySet<Position>;
  private readonly doubtful: ReadonlySet<Position>;
  private readonly areDisksMissing: boolean;

  /** `isOutdated` is true if the cluster may have reaped deletes that are newer than the file. */
  constructor(
    private readonly view: ClusterView,
    asker: Asker,
    private readonly isOutdated: boolean,
  ) {
    const situation = new Situation(view, asker);
    this.areDisksMissing = situation.losses.missing.length > 0;
    this.doubtful = new Set(situation.losses.doubtful.starts);
    this.chosen = new Set([...situation.losses.lost.starts, ...isOutdated ? [] : this.doubtful]);
    // A range can come into doubt only if at least two owners' disks may be missing, and can be
    // lost only if all its owners' disks may be. An outdated file fills only lost ranges, so then a
    // possible doubt does not count.
    const disksForDoubt = isOutdated ? Infinity : W_MIN;
    const mayBeChosen = (range: RangeView): boolean =>
      situation.unreliableOwnersOf(range).length >= Math.min(disksForDoubt, range.primaries.length);
    this.counts.undecidedRanges =
      view.ranges.filter((range) => !this.chosen.has(range.start) && mayBeChosen(range)).length;
  }

  /** True if the key lies in a selected range. Any other key is counted as skipped. */
  takes(key: string): boolean {
    const { ranges } = this.view;
    const position = positionOf(key);
    // A position before the start of the first range belongs to the last range, which wraps around.
    const index = lastIndexWhere(ranges.length, (i) => (ranges[i] as RangeView).start <= position);
    const { start } = ranges.at(index) as RangeView;
    if (this.chosen.has(start)) return true;
    this.counts.skipped++;
    if (this.doubtful.has(start)) this.counts.skippedInDoubt++;
    return false;
  }

  /** The notes for the report that say which keys were skipped, and how to import them anyway. */
  get notes(): string[] {
    const { skipped, skippedInDoubt, undecidedRanges } = this.counts;
    const advice =
      "If keys are missing, choose them with --key or --prefix in place of --only-lost.";
    const withoutRanges = this.areDisksMissing
      ? "No range is lost or in doubt, but the missing disks may have had writes of any key. " +
        (this.isOutdated ? advice : "Import this file without --only-lost.")
      : `No range is lost or in doubt; an accepted loss does not count. ${advice}`;
    return [
      `Skipped ${plural(skipped, "key")}.`,
      skippedInDoubt > 0 &&
      `That includes ${plural(skippedInDoubt, "key")} of ranges in doubt, whose owners may have ` +
        `forgotten deletes that are newer than the file. ${advice}`,
      this.chosen.size + this.doubtful.size + undecidedRanges === 0 && withoutRanges,
      undecidedRanges > 0 &&
      `The import is incomplete: ${plural(undecidedRanges, "range")} cannot be judged while ` +
        "owners are down or copying. Run it again when that has ended, and before accept-loss.",
    ].filter((note) => note !== false);
  }
}
