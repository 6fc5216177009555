import assert from "node:assert/strict";
import type { PeerRequest } from "../dynamo/types/peer_messages.ts";
import { Run } from "./run.ts";
import { parseScenario } from "./scenario/scenario.ts";

const RANGES = 4_096;

Deno.test("anti-entropy: of many ranges, roots of groups travel, and single ones where they differ", () => {
  // Hints and read repair are off, so that only anti-entropy can make the replicas equal.
  const scenario = parseScenario({
    name: "many ranges",
    seed: 7,
    nodes: 3,
    config: {
      partitions: RANGES,
      w: 1,
      antiEntropyIntervalMs: 500,
      gossipIntervalMs: 200,
      readRepair: false,
      hintedHandoff: false,
    },
    workload: { operations: 60, clients: 4, keys: 20 },
    faults: [{ kind: "partition", atMs: 0, forMs: 2_000, groups: [["n1", "n2"], ["n3"]] }],
  });
  const calls: (PeerRequest & { method: "tree.roots" })[] = [];
  const run = Run.start(scenario, {
    tracer: {
      sent: ({ content }) => {
        const request = content as PeerRequest;
        if (request.method === "tree.roots") calls.push(request);
      },
    },
  });
  while (!run.advance(100_000));
  const result = run.result();
  assert.deepEqual(result.violations, []);
  assert.ok(result.sometimes["trees differed"] > 0);
  const groups = calls.filter(({ rangesEach }) => rangesEach !== undefined);
  assert.ok(groups.length > 0 && groups.length < calls.length);
  assert.ok(calls.every(({ roots }) => roots.length <= 256));
  assert.ok(groups.every(({ roots, rangesEach = 1 }) => roots.length * rangesEach === RANGES));
});
