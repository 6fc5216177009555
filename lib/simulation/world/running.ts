/**
 * Selects the machines whose process is running. Browser pages use this file, so it imports only
 * types: importing `machine.ts` would add the protocol core to their bundles.
 */
import type { Replica } from "../../dynamo/replica.ts";
import type { Machine } from "./machine.ts";

type Running = Machine & { readonly replica: Replica };

export function runningOf(machines: readonly Machine[]): Running[] {
  return machines.filter((machine): machine is Running => machine.isUp);
}

/**
 * Returns the running replicas that consider themselves members, including those that are leaving.
 */
export function activeReplicasOf(machines: readonly Machine[]): Replica[] {
  return runningOf(machines).map(({ replica }) => replica)
    .filter(({ membership, self }) => membership.isActive(self));
}
