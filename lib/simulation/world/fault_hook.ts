/**
 * The hooks through which a mutant (`mutants.ts`) plants a bug in a correct node. A mutant may
 * replace the versioning rules, the boot, a replica's events or effects, or as a last resort a
 * method of the replica. The protocol core itself contains no such code.
 */
import type { Replica } from "../../dynamo/replica.ts";
import type { Boot } from "../../dynamo/types/boot.ts";
import type { Effect, Event } from "../../dynamo/types/events.ts";
import type { InitialClusterConfig } from "../../dynamo/types/initial_config.ts";
import type { Versioning } from "../../dynamo/versions/versions.ts";
import type { Machine } from "./machine.ts";
import type { World } from "./world.ts";

export interface FaultHook {
  /** Returns versioning rules to use instead of those of the configured mode. */
  rules?(initialConfig: InitialClusterConfig): Versioning;
  boot?(boot: Boot): Boot;
  /** Changes a new replica before its first step. */
  replica?(replica: Replica): void;
  /** Returns the event that the replica gets in place of this one, or null to drop the event. */
  event?(world: World, machine: Machine, event: Event): Event | null;
  /**
   * Changes the effects of one step in place. Returns events that the replica gets next, at the
   * same time.
   */
  effects?(machine: Machine, effects: Effect[]): readonly Event[];
  /** Returns the hook for a cloned simulation. A hook that has state must copy that state. */
  clone(): FaultHook;
}

/** Builds a hook that has no state, so that all clones of a simulation can share it. */
export function stateless(hooks: Omit<FaultHook, "clone">): FaultHook {
  const hook: FaultHook = { ...hooks, clone: () => hook };
  return hook;
}
