/**
 * Some of the core's guards prevent a failure that needs several delayed events in one exact order.
 * Aimed runs draw such an order too rarely, so each such *race* is scripted, under the name of its
 * guard. A seed draws its keys, ring, latencies and knobs. A race only arranges the faults: the
 * usual checkers judge the run.
 *
 * The races are regression tests (`races_long_test.ts`). The fuzzer plays none, because a script
 * for one guard hardly ever finds another bug.
 */
import { PARTITIONINGS } from "../../dynamo/ring/ring_state.ts";
import type { ClusterConfig } from "../../dynamo/types/config.ts";
import type { Guard } from "../../dynamo/types/guards.ts";
import { pick } from "../../dynamo/types/random.ts";
import { endOf } from "../../faults/faults.ts";
import { US_PER_MS } from "../../faults/link_rules.ts";
import { SeededRandom } from "../../random/seeded.ts";
import { parseScenario, type Scenario } from "../scenario/scenario.ts";
import { chance, drawDisk } from "../scenario/swarm_faults.ts";
import { drawKnobs } from "../scenario/swarm_knobs.ts";
import { MOVE_RACES } from "./moves.ts";
import { REAPING_RACES } from "./reaping.ts";
import { RECOVERY_RACES } from "./recovery.ts";
import { REVERT_RACES } from "./reverts.ts";
import { type Race, Stage } from "./stage.ts";

const RACES = { ...MOVE_RACES, ...RECOVERY_RACES, ...REAPING_RACES, ...REVERT_RACES };

type RaceName = keyof typeof RACES;

/** Maps each guard that a race triggers to that race. */
export const RACE_OF_GUARD: ReadonlyMap<Guard, RaceName> = new Map(
  (Object.entries(RACES) as [RaceName, Race][]).flatMap(([name, { also = [] }]) =>
    [name, ...also].map((guard) => [guard, name] as const)
  ),
);

/**
 * The default settings of a race: calls wait longer than most holds last, and no anti-entropy hides
 * a missing copy.
 */
const PATIENT = {
  sloppy: false,
  partitions: 4,
  tokensPerNode: 1,
  timeoutMs: 2_000,
  patienceMs: 100,
  gossipIntervalMs: 200,
  antiEntropyIntervalMs: 0,
  reapIntervalMs: 0,
} satisfies Partial<ClusterConfig>;

/**
 * How long a race's run continues after its last fault and request, so that their effects can show.
 */
const AFTERMATH_MS = 1_000;

export function drawRace(name: RaceName, seed: number): Scenario {
  const root = SeededRandom.from(seed).child("swarm");
  const random = root.child("race");
  const readFanout = chance(root.child("read fanout"), 1 / 3) ? "quorum" : "all";
  const race: Race = RACES[name];
  const stage = new Stage(random.child("stage"));
  race.play(stage);
  const { faults, operations } = stage;
  const endsMs = [...faults.map(endOf), ...operations.map(({ atUs }) => atUs / US_PER_MS)];
  return parseScenario({
    name: `race ${seed}, ${name}`,
    seed,
    nodes: race.nodes,
    spares: [{ id: "s1" }],
    config: { ...PATIENT, partitioning: pick(random, PARTITIONINGS), ...race.config, readFanout },
    knobs: { ...drawKnobs(random.child("knobs"), true), ...race.knobs },
    network: { latency: pick(random, ["all=1", "all=uniform(0,3)", "all=exp(1)"]) },
    disk: drawDisk(random),
    workload: { kind: "script", clients: 1, operations },
    faults,
    durationMs: Math.ceil(Math.max(...endsMs)) + AFTERMATH_MS,
    endWhenIdle: false,
  });
}
