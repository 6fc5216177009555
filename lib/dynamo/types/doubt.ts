/** What nodes store and exchange about ranges that may lack writes. See `recovery/doubts.ts`. */
import type { Interval } from "../ring/ownership.ts";
import type { PeerLife } from "./life.ts";

/** A missing disk, named by its directory id and, if known, its last boot and count of changes. */
export interface MissingDisk extends PeerLife {
  /** True once the missing disk has handed its records to their owners, or joined a restore. */
  readonly isBack?: true;
}

/** Disks that were missing at the same time, and the ranges that may lack writes as a result. */
export interface RangeDoubt {
  readonly id: string;
  /** The ranges stop being in doubt once the disks of fewer than this many nodes are missing. */
  readonly w: number;
  readonly disks: readonly MissingDisk[];
  /** Empty if the disks may have had sloppy writes of any range. */
  readonly ranges: readonly Interval[];
  /**
   * The version of `ranges`. Only the node that first declared them in doubt adds ranges, and it
   * raises the version each time, so a merge can keep the ranges of the higher version.
   */
  readonly version: number;
}

export interface DoubtRecord {
  readonly open: readonly RangeDoubt[];
  /** The ids of the latest entries to leave `open`, so that a lagging peer cannot reopen them. */
  readonly ended: readonly string[];
}
