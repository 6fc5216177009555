/**
 * Types, defaults and helpers for *proofs*: short scenarios in which a planted bug breaks a
 * guarantee.
 */
import type { ClusterConfig } from "../../lib/dynamo/types/config.ts";
import type { Fault } from "../../lib/faults/faults.ts";
import type { ScenarioInput } from "../../lib/simulation/scenario/scenario.ts";
import type { Act } from "../../lib/simulation/workload/workload_plan.ts";

/**
 * One step of a proof: from `atMs` on, a client sends the operation `act` for every key to `node`.
 * The client is the first of two, unless `client` is 1.
 */
type Step = readonly [atMs: number, act: Act, node: string, client?: 1];

interface Proof {
  /** The checker that must report the bug. Without the bug, no checker may report anything. */
  readonly checker: string;
  /**
   * The number of founding nodes, by default three. There is also a spare, `s1`, which can join.
   */
  readonly nodes?: number;
  readonly config?: Partial<ClusterConfig>;
  /**
   * The clients' operations. When the last one has ended, the faults that are still active end too.
   */
  readonly steps: readonly Step[];
  readonly faults: readonly Fault[];
}

export interface Mistake {
  readonly name: string;
  /** The path of the file to change, below `lib/dynamo`. */
  readonly file: string;
  /**
   * The code to replace: a whole expression, or a statement with its semicolon. It must occur
   * exactly once in the file.
   */
  readonly text: string;
  readonly replacement: string;
  /**
   * Returns the scenario in which to search with this seed. By default that is the fuzzer's own.
   */
  readonly scenarioOf?: (seed: number) => unknown;
  /**
   * The variant of the core to compare with: a failing seed counts only if the same checker passes
   * on this variant. By default it is the correct core.
   */
  readonly baseline?: Mistake;
}

export interface Bug extends Mistake, Proof {
  readonly about: string;
}

const KEYS = Array.from({ length: 24 }, (_, i) => `k${i}`);

/**
 * The proofs' settings, on top of strict quorums with N = 3 and R = W = 2. Anti-entropy is rare, so
 * that it does not repair a missing copy before the copy is read.
 */
const CONFIG: Partial<ClusterConfig> = {
  partitions: 16,
  timeoutMs: 200,
  gossipIntervalMs: 100,
  antiEntropyIntervalMs: 60_000,
};
export const SLOPPY: Partial<ClusterConfig> = { sloppy: true, hintedHandoff: true };
export const REAPING: Partial<ClusterConfig> = { reapIntervalMs: 100, tombstoneGraceMs: 200 };

export function scenarioOf({ nodes = 3, config, steps, faults }: Proof): ScenarioInput {
  const operations = steps.flatMap(([atMs, act, node, client = 0]) =>
    KEYS.map((key, i) => ({ atUs: (atMs + i) * 1_000, client, act, key, node }))
  );
  return {
    nodes,
    spares: [{ id: "s1" }],
    config: { ...CONFIG, ...config },
    workload: { kind: "script", clients: 2, operations },
    convergeWithinMs: 150_000,
    faults,
  };
}

/** Returns a fault that drops all replicated writes to `node`, so that the node falls behind. */
export function lags(node: string, atMs: number, forMs: number): Fault {
  return { kind: "loss", atMs, forMs, to: [node], legs: ["W"], probability: 1 };
}

export function down(node: string, atMs: number, downMs: number): Fault {
  return { kind: "crash", atMs, node, downMs };
}

export function wiped(node: string, atMs: number): Fault {
  return { kind: "wipe", atMs, node, downMs: 50 };
}

export function failing(
  operations: "loads" | "stores",
  node: string,
  atMs: number,
  forMs: number,
): Fault {
  return { kind: "disk-failing", atMs, forMs, node, operations, probability: 1 };
}
