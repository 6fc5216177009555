/**
 * Measures staleness from a history of writes and reads, on a simulated or a live cluster.
 *
 * The versions of a key are numbered in the order in which their writes were acknowledged. Each one
 * replaces the one before. A read is compared with the newest write acknowledged before the read
 * *began*. It is *latest* when it returned that version or a newer one, and *k behind* when the
 * newest version that it returned is k older. This is P(consistent) of PBS (VLDB 2012, sections 3
 * and 4).
 */
import type { Row } from "../experiment.ts";

interface FinishedRead {
  readonly key: string;
  readonly startedMs: number;
  /** The version numbers that the read returned. Empty if the key was absent. */
  readonly versions: readonly number[];
  /** A summary of the R replies that the read waited for. Absent if the engine cannot see them. */
  readonly replies?: Replies;
}

export interface Replies {
  readonly count: number;
  /** The number of replies that held the newest of the versions that the read returned. */
  readonly withNewest: number;
}

/** How stale one read was, and how soon after the latest write it began. */
export interface ReadStaleness {
  /** The time from the acknowledgement of the newest earlier write to the start of the read. */
  readonly ageMs: number;
  /**
   * The number of versions by which the read's newest version is behind the latest write. It is 0
   * if the read was up to date.
   */
  readonly behind: number;
  /**
   * The share of the read's R replies that held the latest version, or null if the replies are not
   * known.
   */
  readonly latestReplies: number | null;
}

interface Written {
  readonly version: number;
  readonly ackedMs: number;
}

export class StalenessHistory {
  private readonly writes = new Map<string, Written[]>();

  /**
   * Records an acknowledged write. The writes of a key must be recorded in the order of their
   * acknowledgements.
   */
  acknowledged(key: string, version: number, ackedMs: number): void {
    const written = this.writes.get(key) ?? [];
    this.writes.set(key, written);
    const last = written.at(-1);
    if (last !== undefined && (last.version >= version || last.ackedMs > ackedMs)) {
      throw new RangeError(`version ${version} of '${key}' was acknowledged out of order`);
    }
    written.push({ version, ackedMs });
  }

  /**
   * Returns how stale a finished read was, or null if no write of its key had been acknowledged
   * when the read began.
   */
  read({ key, startedMs, versions, replies }: FinishedRead): ReadStaleness | null {
    const written = this.writes.get(key) ?? [];
    const latest = written.findLast(({ ackedMs }) => ackedMs <= startedMs);
    if (latest === undefined) return null;
    const newest = versions.reduce((most, version) => Math.max(most, version), 0);
    const behind = Math.max(0, latest.version - newest);
    // A read's result is the merge of its replies. So if the result is stale, none of the replies
    // held the latest version.
    const fresh = behind === 0 ? replies?.withNewest ?? 0 : 0;
    return {
      ageMs: startedMs - latest.ackedMs,
      behind,
      latestReplies: replies === undefined || replies.count === 0 ? null : fresh / replies.count,
    };
  }
}

/**
 * Returns the share of the reads that are at most `k` versions behind, or NaN if there are no
 * reads.
 */
export function shareWithin(reads: readonly ReadStaleness[], k: number): number {
  return reads.filter(({ behind }) => behind <= k).length / reads.length;
}

/**
 * Groups the reads by the time since the latest write, and returns for each bin the share `p` of
 * reads that saw that write. `edgesMs` are the starts of the bins, ascending from 0.
 */
export function pLatestByAge(reads: readonly ReadStaleness[], edgesMs: readonly number[]): Row[] {
  const bins = edgesMs.map((t) => ({ t, reads: 0, latest: 0 }));
  for (const { ageMs, behind } of reads) {
    const bin = bins.findLast(({ t }) => ageMs >= t);
    if (bin === undefined) continue;
    bin.reads++;
    if (behind === 0) bin.latest++;
  }
  return bins.filter((bin) => bin.reads > 0)
    .map(({ t, reads, latest }) => ({ t, reads, p: latest / reads }));
}

/**
 * Returns the t-visibility: the time after a write from which at least a share `p` of reads see it.
 * It interpolates between the points of the curve P(latest | t). Returns null if the curve ends
 * below `p`.
 */
export function tVisibilityMs(
  curve: readonly { readonly t: number; readonly p: number }[],
  p: number,
): number | null {
  const after = curve.findLastIndex((point) => point.p < p);
  if (after === -1) return curve[0]?.t ?? null;
  const below = curve[after];
  const above = curve[after + 1];
  if (below === undefined || above === undefined) return null;
  return below.t + (p - below.p) / (above.p - below.p) * (above.t - below.t);
}
