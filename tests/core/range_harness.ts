/** Helpers that drive a replica in the tests of moving and joining ranges. */
import type { MembershipState } from "../../lib/dynamo/membership/membership_state.ts";
import type { Boot } from "../../lib/dynamo/types/boot.ts";
import type { ClusterConfig } from "../../lib/dynamo/types/config.ts";
import { ReplicaHarness } from "./replica_harness.ts";

export function started(
  self: string,
  config: Partial<ClusterConfig>,
  boot: Partial<Boot> = {},
): ReplicaHarness {
  const quiet = { antiEntropyIntervalMs: 0, reapIntervalMs: 0, gossipIntervalMs: 600_000 };
  const harness = new ReplicaHarness(self, { ...quiet, ...config }, boot);
  harness.step({ kind: "start" });
  harness.saved();
  return harness;
}

export function learn(harness: ReplicaHarness, state: Partial<MembershipState>): void {
  const whole = { members: [], tokens: [], registers: [], ...state };
  harness.asked("n5", { method: "membership", state: whole });
  harness.saved();
}

/** Advances the time by one tick, and answers the replica's saves and scans as an empty disk. */
export function tick(harness: ReplicaHarness): void {
  harness.pass(50);
  harness.saved();
  for (const { id } of harness.take("scan")) {
    harness.step({ kind: "scanned", id, records: [], next: null });
  }
}

/** Answers the replica's `range.confirm` calls for all owners except `silent`. */
export function confirm(harness: ReplicaHarness, silent?: string): void {
  for (const { id, to } of harness.calls("range.confirm")) {
    if (to !== silent) harness.step({ kind: "reply", id, reply: { status: "stored" } });
  }
  tick(harness);
}
