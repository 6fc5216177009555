/** The interface through which a load test talks to the store that it measures. */
import type {
  EndedOperation,
  WallClockLoadOptions,
} from "../experiments/workload/wall_clock_load.ts";

/**
 * Extra operations for a store that keeps concurrent writes as siblings. They prepare and tidy the
 * data, and are not measured.
 */
export interface SiblingOperations {
  /** Writes a value that replaces all siblings of the key. */
  replace(key: string, value: Uint8Array): Promise<EndedOperation>;
  /**
   * Replaces the key's siblings with one of them. Does nothing if the key has at most one value.
   */
  merge(key: string): Promise<EndedOperation>;
}

export type SendOperation = WallClockLoadOptions["send"] & {
  readonly siblings?: SiblingOperations;
};
