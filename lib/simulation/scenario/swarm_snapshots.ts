/**
 * Draws runs that restore all nodes from snapshots that lie several eras apart. Faults occur around
 * the snapshots, between the snapshots and the restore, and while the restored nodes wait for each
 * other. Afterwards one node may get an old disk again.
 */
import type { ClusterConfig } from "../../dynamo/types/config.ts";
import { pick } from "../../dynamo/types/random.ts";
import { kindsWith } from "../../faults/fault_table.ts";
import type { Fault } from "../../faults/faults.ts";
import type { SeededRandom } from "../../random/seeded.ts";
import { drawSettings, QUORUMS } from "../aim/aimed_run.ts";
import { OPERATION_US_MAX } from "../world/disk_operations.ts";
import { parseScenario, type Scenario } from "./scenario.ts";
import { chance, drawDisk, drawFault, integer, plainDice } from "./swarm_faults.ts";
import { drawKnobs } from "./swarm_knobs.ts";

const SPARE = "s1";
const OPERATIONS = 300;
/**
 * The time that a restore gets to finish before the next old disk is put in place. A disk that came
 * sooner would become part of that restore.
 */
const RESTORE_MS = 5_000;
/**
 * The kinds of faults that destroy no data and change no membership. Clock faults are left out too,
 * because the nodes' clocks must tell which of two restores is the later.
 */
const MILD = kindsWith(({ destroys, group }) =>
  !destroys && group !== "membership" && group !== "clock"
);

export function drawSnapshots(
  seed: number,
  random: SeededRandom,
  config: Partial<ClusterConfig>,
): Scenario {
  const quorums = pick(random, QUORUMS);
  const count = Math.max(2, quorums.n + integer(random, 0, 2));
  const faults = drawRestores(random, Array.from({ length: count }, (_, i) => `n${i + 1}`));
  const durationMs = Math.max(...faults.map(({ atMs }) => atMs)) + RESTORE_MS / 2;
  const reaping = { reapIntervalMs: 200, tombstoneGraceMs: pick(random, [200, 1_000]) };
  const settings = { ...drawSettings(random, true), ...chance(random, 0.8) && reaping };
  return parseScenario({
    name: `swarm ${seed}, snapshots`,
    seed,
    nodes: count,
    spares: [{ id: SPARE }],
    config: { ...quorums, sloppy: chance(random, 0.5), ...settings, ...config },
    knobs: drawKnobs(random.child("knobs"), false),
    network: { latency: pick(random, ["all=1", "all=uniform(0,20)"]) },
    disk: drawDisk(random),
    workload: {
      clients: 1,
      operations: 2 * OPERATIONS,
      keys: pick(random, [12, 48]),
      think: `exp(${(OPERATIONS / durationMs).toPrecision(4)})`,
      acts: { get: 6, put: 1, update: 3, delete: 3, "delete-blind": pick(random, [0, 2]) },
      options: [{}, { sloppy: false }, { sloppy: false, r: 1 }],
    },
    durationMs,
    convergeWithinMs: 150_000,
    faults,
  });
}

function drawRestores(random: SeededRandom, founders: readonly string[]): Fault[] {
  const firstMs = integer(random, 1_000, 3_000);
  const lastMs = firstMs + pick(random, [20, 500, 2_500]);
  let atMs = lastMs + pick(random, [100, 2_000]);
  const changes: Fault[] = [
    { kind: "join", atMs: integer(random, firstMs - 500, atMs), node: SPARE } as const,
    {
      kind: "leave",
      atMs: integer(random, firstMs - 500, atMs),
      node: pick(random, founders),
    } as const,
  ].filter(() => chance(random, 0.3));
  // A node that joins after the snapshots has no snapshot, and the operator forgets to stop it for
  // the restore.
  const hasSpare = changes.some((each) => each.kind === "join" && each.atMs <= lastMs);
  const nodes = hasSpare ? [...founders, SPARE] : founders;
  const takenMs = nodes.map(() => integer(random, firstMs, lastMs));
  // No node is removed in a run with a join, because the simulated operator could order the removal
  // at the joined node, which still runs on the abandoned timeline.
  const removes = chance(random, 0.15) && founders.length > 1 + changes.length &&
    changes.every(({ kind }) => kind !== "join");
  const restoreAll = (name: string): Fault[] =>
    nodes.map((node, i) => {
      const downMs = pick(random, [1, integer(random, 1, 800)]);
      if (i === 1 && removes) return { kind: "remove", atMs, node };
      if (i > 0 && chance(random, 0.08)) return { kind: "wipe", atMs, node, downMs };
      return { kind: "restore", atMs, node, agoMs: atMs - (takenMs[i] as number), downMs, name };
    });
  const dice = plainDice(random, [...founders, SPARE], 1_000);
  const mild = (fromMs: number, toMs: number): Fault[] =>
    Array.from(
      { length: integer(random, 0, 4) },
      () => chance(random, 0.4) ? "crash" : pick(random, MILD),
    )
      .flatMap((kind) => drawFault(kind, dice, integer(random, fromMs, toMs)));
  const faults = [...changes, ...mild(firstMs - 1_000, lastMs)];
  const names = pick(random, [["night"], ["night"], ["night", "night"], ["night", "again"]]);
  let restoredMs = atMs;
  for (const name of names) {
    const meanwhile = mild(atMs, atMs + 1_500);
    faults.push(...restoreAll(name), ...meanwhile);
    restoredMs = atMs;
    const isSlow = meanwhile.some(({ kind }) => kind === "disk-slow");
    atMs += RESTORE_MS + (isSlow ? OPERATION_US_MAX / 1_000 : 0);
  }
  if (chance(random, 0.5)) return faults;
  const agoMs = atMs - restoredMs + pick(random, [1, integer(random, 1, restoredMs - firstMs)]);
  const flag = chance(random, 0.5) && { name: names.at(-1) as string };
  return [...faults, {
    kind: "restore",
    atMs,
    node: pick(random, founders),
    agoMs,
    downMs: 1,
    ...flag,
  }];
}
