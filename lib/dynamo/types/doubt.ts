/** Ranges in doubt as plain data, which nodes store and exchange. See `recovery/doubts.ts`. */
import type { Interval } from "../ring/ownership.ts";
import type { PeerLife } from "./life.ts";

/** A disk that went missing, named by the last life that is known of it. */
export interface MissingDisk extends PeerLife {
  /** True once the disk has returned and has handed its records on, or has joined a restore. */
  readonly isBack?: true;
}

/** Disks that were missing at the same time, and the ranges that may lack writes as a result. */
export interface RangeDoubt {
  readonly id: string;
  /** The doubt's threshold: the doubt lasts while disks of at least `w` nodes are missing. */
  readonly w: number;
  readonly disks: readonly MissingDisk[];
  readonly ranges: readonly Interval[];
  /**
   * The version of `ranges`. Only the node that raised the doubt adds ranges, and it raises the
   * version each time, so a merge can keep the ranges of the higher version.
   */
  readonly version: number;
}

export interface DoubtRecord {
  readonly open: readonly RangeDoubt[];
  /** The ids of doubts that have ended, kept so that a lagging peer cannot reopen them. */
  readonly ended: readonly string[];
}
