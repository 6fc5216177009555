/**
 * A random overload: nodes with a capacity, and an open loop of requests with one spike. The load after
 * the spike is just under what `overload-ends` examines, where recovery is hardest. In most runs, ranges
 * move during the spike.
 */
import type { ClusterConfig } from "../../dynamo/types/config.ts";
import { pick } from "../../dynamo/types/random.ts";
import type { SeededRandom } from "../../random/seeded.ts";
import { RECOVERY_TIMEOUTS, SPAN_TIMEOUTS } from "../checkers/overload_ends.ts";
import { parseScenario, type Scenario } from "./scenario.ts";
import { integer } from "./swarm_faults.ts";

const TIMEOUT_MS = 2_000;
/**
 * The capacity of each node. A low capacity makes a run cheap, but with a still lower one, chance
 * alone would fill the queues.
 */
const STEPS_PER_SECOND = 200;

export function drawOverload(
  seed: number,
  random: SeededRandom,
  given: Pick<ClusterConfig, "mode" | "readFanout">,
): Scenario {
  const n = pick(random, [2, 3, 3, 3]);
  // The cluster has more than N nodes, so that there are stand-ins.
  const nodes = n + integer(random, 1, 4);
  const routing = pick(random, ["any", "primaries"]);
  const updates = pick(random, [0.3, 0.6, 1]);
  // The steps of one operation are only estimated here, to set the rate. The checker measures the
  // real load.
  const forward = routing === "any" ? 2 * (1 - n / nodes) : 0;
  const steps = (given.readFanout === "all" || n === 2 ? 3 * n - 1 : 7) + forward +
    updates * (4 * n + forward);
  const fullRate = nodes * STEPS_PER_SECOND / steps;
  const usual = integer(random, 46, 52) / 100;
  const peak = pick(random, [1.5, 2, 3]);
  const from = integer(random, 1, 2);
  const to = SPAN_TIMEOUTS - 1;
  const end = SPAN_TIMEOUTS + RECOVERY_TIMEOUTS + SPAN_TIMEOUTS;
  const clients = 4;
  const change = pick(random, [
    null,
    { kind: "join", node: "s1" },
    { kind: "join", node: "s1" },
    { kind: "leave", node: "n1" },
  ]);
  return parseScenario({
    name: `swarm ${seed}, overload`,
    seed,
    nodes,
    spares: [{ id: "s1" }],
    config: {
      ...given,
      n,
      partitions: 4 * nodes,
      timeoutMs: TIMEOUT_MS,
      coordinator: pick(random, ["first", "random", "least-loaded"]),
      sloppy: random.float() < 0.85,
      hintedHandoff: true,
      gossipIntervalMs: 1_000,
      antiEntropyIntervalMs: pick(random, [0, 5_000]),
      scrubIntervalMs: 10_000,
    },
    network: { latency: pick(random, ["1", "exp(1)", "uniform(0,5)"]) },
    // With slow commits the disks are busy, and background work takes its least share of the nodes.
    disk: { store: pick(random.child("disk"), ["0.2", "mix(0.9*2+0.1*80)"]) },
    capacity: { stepsPerSecond: STEPS_PER_SECOND, queueMax: pick(random, [60, 100]) },
    workload: {
      clients,
      operations: 100_000,
      keys: 600,
      openLoop: true,
      think: `exp(${(peak * fullRate / clients / 1_000).toPrecision(4)})`,
      curve:
        `0:${usual},${from}:${usual},${from}:${peak},${to}:${peak},${to}:${usual},${end}:${usual}`,
      curveMs: end * TIMEOUT_MS,
      acts: { get: 1 - updates, update: updates },
      routing,
    },
    durationMs: end * TIMEOUT_MS,
    faults: change === null ? [] : [{ ...change, atMs: integer(random, 0, to * TIMEOUT_MS) }],
  });
}
