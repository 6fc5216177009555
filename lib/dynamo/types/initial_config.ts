/** The settings, members and ring with which a cluster is founded. */
import type { RingState } from "../ring/ring_state.ts";
import type { ClusterConfig } from "./config.ts";
import type { Member } from "./ids.ts";

/**
 * The initial configuration of a cluster. The fixed settings and the ring are the same on every
 * node. The tunable settings and the members' addresses may differ from start to start.
 */
export interface InitialClusterConfig {
  readonly config: ClusterConfig;
  readonly members: readonly Member[];
  readonly ring: RingState;
}
