/**
 * Tracks the rounds of a run's liveness phase, in which the cluster must converge. Decides which
 * keys each round reads, and whether another round must follow.
 */
import { copyFields } from "../copy_fields.ts";
import { acceptLoss } from "./cluster_view.ts";
import { divergentKeys, hintsHeld, keysToRead, longPasts, tombstonesLeft } from "./healing.ts";
import type { Scenario } from "./scenario/scenario.ts";
import { mustReap, stuckWork, unsettled } from "./unfinished.ts";
import type { PlannedOperation } from "./workload/clients.ts";
import { cancelEmptyRestore, switchOffStranded } from "./world/membership_orders.ts";
import type { World } from "./world/world.ts";

export class LivenessRounds {
  /** The number of liveness rounds that have begun so far. */
  count = 0;
  /**
   * The end of the last round in virtual µs, if the owners of every key were equal then, and no
   * hints or other work were left. Otherwise null.
   */
  convergedAt: number | null = null;
  /** The keys whose owners differ at the end of the run. */
  divergent: readonly string[] = [];
  private toRead: string[] = [];
  private workAtStart: readonly string[][] = [];

  clone(): LivenessRounds {
    return copyFields<LivenessRounds>(this, new LivenessRounds());
  }

  get hasReads(): boolean {
    return this.toRead.length > 0;
  }

  start(world: World, keys: ReadonlySet<string>, scenario: Scenario): void {
    this.count++;
    this.workAtStart = world.machines.map(({ replica }) => replica?.workUnderWay ?? []);
    switchOffStranded(world);
    cancelEmptyRestore(world);
    // Every disk that will ever return is back by now, so the operator accepts the remaining
    // losses.
    acceptLoss(world);
    world.orders.repeatLost(world);
    this.toRead = keysToRead(world, keys, scenario).reverse();
  }

  /**
   * Returns a get that reads the round's next key from all its owners, or null if no key is left.
   */
  nextRead(world: World): PlannedOperation | null {
    const key = this.toRead.pop();
    if (key === undefined) return null;
    const owners = world.ring.primariesOfKey(key);
    const node = owners[this.count % owners.length] as string;
    return { act: "get", key, node, options: { r: owners.length } };
  }

  /** Describes the work that the members have yet to finish at the end of a round. */
  workLeft(world: World, scenario: Scenario): string[] {
    return [...unsettled(world), ...stuckWork(world, scenario, this.workAtStart)];
  }

  /**
   * Ends the round. Returns true if the cluster has converged, so that no further round is needed.
   */
  end(world: World, keys: ReadonlySet<string>, scenario: Scenario): boolean {
    this.divergent = divergentKeys(world, keys);
    const isEqual = this.divergent.length === 0 && hintsHeld(world).length === 0 &&
      this.workLeft(world, scenario).length === 0;
    const isReaped = !mustReap(scenario) ||
      (tombstonesLeft(world, keys).length === 0 && longPasts(world, keys).length === 0);
    // Each round overwrites the result, because owners that were equal before reaping must still be
    // equal after it.
    this.convergedAt = isEqual ? world.now : null;
    return isEqual && isReaped;
  }
}
