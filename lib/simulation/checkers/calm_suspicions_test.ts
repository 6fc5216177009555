import assert from "node:assert/strict";
import type { DownCause } from "../../dynamo/gossip/down_cause.ts";
import type { Fault } from "../../faults/faults.ts";
import { parseScenario } from "../scenario/scenario.ts";
import { calmSuspicions } from "./calm_suspicions.ts";
import type { Evidence } from "./checker.ts";

const CONFIG = { sloppy: true, gossipIntervalMs: 100, timeoutMs: 1_000 };

/** True if the checker reports it when n1 suspects the peer at this time for missing heartbeats. */
function isReported(peer: string, atMs: number, ...faults: readonly Fault[]): boolean {
  return isReportedFor("silent", peer, atMs, ...faults);
}

function isReportedFor(
  cause: DownCause,
  peer: string,
  atMs: number,
  ...faults: readonly Fault[]
): boolean {
  const evidence = {
    scenario: parseScenario({ nodes: 3, config: CONFIG, network: { latency: "1" }, faults }),
    nodes: ["n1", "n2", "n3"],
    record: { suspicions: [{ node: 0, peer, cause, at: atMs * 1_000 }] },
  };
  return calmSuspicions.check(evidence as unknown as Evidence).findings.length > 0;
}

const WIPE = { kind: "wipe", atMs: 100, node: "n2", downMs: 50 } as const;
const SLOW = { kind: "disk-slow", atMs: 100, forMs: 100, node: "n2", factor: 1_000 } as const;

Deno.test("calm suspicions: a replaced disk that was slow may still be storing the node's new life", () => {
  assert.equal(isReported("n2", 5_000, WIPE, SLOW), false);
  assert.equal(isReported("n2", 15_000, WIPE, SLOW), true, "by then it is stored");
  assert.equal(isReported("n3", 5_000, WIPE, SLOW), true, "the other nodes are not affected");
});

Deno.test("calm suspicions: heartbeats need no disk, and a fast one stores a new life at once", () => {
  assert.equal(isReported("n2", 5_000, SLOW), true);
  assert.equal(isReported("n2", 5_000, WIPE), true);
  assert.equal(isReported("n2", 5_000, WIPE, { ...SLOW, node: "n3" }), true);
});

Deno.test("calm suspicions: requests that wait for a disk which was slow may stay unanswered", () => {
  assert.equal(isReportedFor("unanswered", "n2", 5_000, SLOW), false);
  assert.equal(isReportedFor("refused", "n2", 5_000, SLOW), true, "its process is running");
  assert.equal(isReportedFor("unanswered", "n2", 15_000, SLOW), true, "by then all are answered");
  assert.equal(isReportedFor("unanswered", "n3", 5_000, SLOW), true, "its own disk is fast");
});
