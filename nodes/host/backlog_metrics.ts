/** The metrics of what a node holds, and of how far its repair, scrub and reaping have got. */
import { Gauge, type Registry } from "prom-client";
import type { NodeService } from "./node_service.ts";

export function addBacklog(registry: Registry, node: NodeService): void {
  const { keys } = node.replica.stats();
  const { upkeep, overdue, obstacles } = node.backlog();
  const gauge = (name: string, help: string, ...labelNames: string[]): Gauge =>
    new Gauge({ name, help, labelNames, registers: [registry] });
  const ifKnown = (name: string, help: string, value: number | null): void => {
    // A new gauge without labels has the value 0.
    if (value === null) gauge(name, help).remove();
    else gauge(name, help).set(value);
  };
  const inSeconds = (ms: number | null): number | null => ms === null ? null : ms / 1_000;
  ifKnown("dynamo_live_keys", "Keys that have a value", keys?.live ?? null);
  ifKnown("dynamo_deleted_keys", "Keys that have only tombstones", keys?.deleted ?? null);
  ifKnown(
    "dynamo_tombstone_past_grace_seconds",
    "How long the oldest tombstone is past its grace time; negative while that time lasts",
    inSeconds(upkeep.tombstonePastGraceMs),
  );
  ifKnown(
    "dynamo_scrub_age_seconds",
    "Time since the scrub last finished a pass over the disk",
    inSeconds(upkeep.scrubbedAgoMs),
  );
  const compared = gauge(
    "dynamo_comparison_age_seconds",
    "Time since a comparison with the peer last ended without a failed key",
    "peer",
  );
  for (const [peer, agoMs] of Object.entries(upkeep.comparedAgoMs)) {
    if (agoMs !== null) compared.set({ peer }, agoMs / 1_000);
  }
  const heldBack = gauge(
    "dynamo_held_back",
    "1 for each known cause that stops the repair, the scrub or reaping, or makes it overdue",
    "work",
    "cause",
  );
  for (const { work, causes } of overdue) {
    for (const cause of causes) heldBack.set({ work, cause }, 1);
  }
  for (const [work, cause] of obstacles) {
    if (!overdue.some((debt) => debt.work === work)) heldBack.set({ work, cause }, 1);
  }
}
