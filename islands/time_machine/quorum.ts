/** Computes the quorum of a simulated request for the stage, from the request's record. */
import { quorumAt } from "../../components/stage/quorum.ts";
import type { Chip, Quorum } from "../../components/stage/scene.ts";
import type { RequestRecord } from "../../lib/simulation/time_machine/request_records.ts";
import type { OperationView } from "./protocol.ts";

/**
 * Returns the request's quorum at the time `at` (virtual µs). `operation.record` must not be null.
 */
export function quorumOf(
  operation: OperationView,
  at: number,
  client: number | null,
  chipOf: (write: number) => Chip,
): Quorum {
  const { id, kind, needed, outcome } = operation;
  const { coordinator, answeredAt, isHeard, replicas } = operation.record as RequestRecord;
  const arrivals = replicas.filter(({ outcome }) => outcome === "answered" || outcome === "late")
    .map(({ node, isOwner, endedAt, outcome, writes }) => ({
      node,
      isOwner,
      at: endedAt,
      isLate: outcome === "late",
      chips: (writes ?? [id]).map(chipOf),
    }));
  // A coordinator may have its quorum although its answer never reaches the client.
  const isServed = isHeard
    ? outcome === "ok"
    : Number.isFinite(answeredAt) && arrivals.filter(({ isLate }) => !isLate).length >= needed;
  const endedAt = Number.isFinite(answeredAt) ? answeredAt : operation.endedAt;
  const letter = kind === "get" ? "R" : "W";
  return quorumAt({ kind: letter, coordinator, client, needed, isServed, endedAt, arrivals }, at);
}
