/** What a load test needs of the store that it measures. */
import type {
  EndedOperation,
  WallClockLoadOptions,
} from "../experiments/workload/wall_clock_load.ts";

/** For a store that keeps concurrent writes side by side. Neither operation is measured. */
export interface SiblingOperations {
  /** Writes a value in place of all that the key has. */
  replace(key: string, value: Uint8Array): Promise<EndedOperation>;
  /** If the key has several values, keeps one of them. */
  merge(key: string): Promise<EndedOperation>;
}

export type SendOperation = WallClockLoadOptions["send"] & {
  readonly siblings?: SiblingOperations;
};
