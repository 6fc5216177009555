/** Builds a question for the workbench that simulates the quorums in the PBS page's plot. */
import { TIMEOUT_MS_MAX } from "../../lib/dynamo/types/config.ts";
import { forAllMessages } from "../../lib/random/latency.ts";
import { hasTies } from "../../lib/wars/advice.ts";
import { nodesFor, type PbsAnswer, type PbsQuestion } from "./pbs_model.ts";

/**
 * If any p99.9 latency exceeds this, the timeout is raised, or it could cut off a tail that the
 * model has.
 */
const SLOW_MS = 250;

export function workbenchQuestion(
  { n, latency, legs, coordinator, target }: PbsQuestion,
  { curves, quorums: figures }: PbsAnswer,
): Record<string, unknown> {
  const quorums = curves.map(({ r, w }) => `${n}/${r}/${w}`);
  const stale = curves.map(({ staleness: [first] }, i) =>
    `${Number((100 - 100 * (first?.y ?? 1)).toPrecision(2))}% at ${quorums[i]}`
  );
  // To keep the same coordinator, each client sticks to one node, and every node owns every key.
  const isSticky = coordinator === "same-replica";
  const isSlow = figures.some(({ readMs, writeMs }) => Math.max(readMs, writeMs) > SLOW_MS);
  const reading = [
    `Each put is read back at once${target.afterMs > 0 ? `, not ${target.afterMs} ms later` : ""}.`,
    `For such reads, the staleness page predicted these stale shares: ${stale.join(", ")}.`,
    coordinator === "proxy" &&
    "Its coordinator stored no copy. Here an owner coordinates, so latency and staleness differ.",
    hasTies(legs) &&
    "It counted a read that arrives together with the write as fresh. Here that read can be stale.",
    legs.far && "It left out far=, which applies between all nodes here.",
  ];
  return {
    question: "How stale and how fast are these R and W?",
    reading: reading.filter(Boolean).join(" "),
    nodes: isSticky ? n : nodesFor(n),
    ...isSlow && { config: { timeoutMs: TIMEOUT_MS_MAX } },
    disk: { load: "0", store: "0" },
    network: { latency: forAllMessages(latency) },
    workload: {
      // Over five runs, this many operations give enough gets and puts for a p99.9.
      operations: 5_000,
      rate: 100,
      acts: { put: 1 },
      inserts: 1,
      readBack: 1,
      routing: isSticky ? "sticky" : "primaries",
    },
    vary: { quorums },
    runs: 5,
    plots: [{ y: "stale", operation: "get" }, { y: "p999" }],
  };
}
