import { ClusterError } from "../client/cluster_error.ts";
import type { FailureCause } from "./start_failures.ts";

/** Thrown if a cluster cannot start, or an action on one of its processes fails. */
export class LaunchError extends ClusterError {
  override name = "LaunchError";

  /**
   * `reason` classifies the cause, such as a port that is taken. It is null if the cause is not a
   * known one.
   */
  constructor(
    kind: ClusterError["kind"],
    message: string,
    readonly reason: FailureCause | null = null,
  ) {
    super(kind, message);
  }
}
