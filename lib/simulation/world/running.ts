/** The machines that run. Pages use this, so it imports only types: `machine.ts` would bring the core. */
import type { Replica } from "../../dynamo/replica.ts";
import type { Machine } from "./machine.ts";

type Running = Machine & { readonly replica: Replica };

export function runningOf(machines: readonly Machine[]): Running[] {
  return machines.filter((machine): machine is Running => machine.isUp);
}

/** The replicas that take themselves for members, also for leaving ones. */
export function activeReplicasOf(machines: readonly Machine[]): Replica[] {
  return runningOf(machines).map(({ replica }) => replica)
    .filter(({ membership, self }) => membership.isActive(self));
}
