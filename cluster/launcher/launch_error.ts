import { ClusterError } from "../client/cluster_error.ts";
import type { FailureCause } from "./start_failures.ts";

/** A cluster could not start, or an action on a process failed. */
export class LaunchError extends ClusterError {
  override name = "LaunchError";

  /** `reason` is the cause, if it is a known one. */
  constructor(
    kind: ClusterError["kind"],
    message: string,
    readonly reason: FailureCause | null = null,
  ) {
    super(kind, message);
  }
}
