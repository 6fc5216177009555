/** Proofs: short scenarios in which a bug breaks a guarantee, written on shared defaults. */
import type { ClusterConfig } from "../../lib/dynamo/types/config.ts";
import type { Fault } from "../../lib/faults/faults.ts";
import type { ScenarioInput } from "../../lib/simulation/scenario/scenario.ts";
import type { Act } from "../../lib/simulation/workload/workload_plan.ts";

/** A client, by default the first of two, does this to every key at that node. */
type Step = readonly [atMs: number, act: Act, node: string, client?: 1];

interface Proof {
  /** It must report the bug. Without the bug, no checker reports anything. */
  readonly checker: string;
  /** Default: three. The spare `s1` can join. */
  readonly nodes?: number;
  readonly config?: Partial<ClusterConfig>;
  /** The faults end after the last step. */
  readonly steps: readonly Step[];
  readonly faults: readonly Fault[];
}

export interface Mistake {
  readonly name: string;
  /** Below `lib/dynamo`. */
  readonly file: string;
  /** A whole expression, or a statement with its semicolon. It stands in the file once. */
  readonly text: string;
  readonly replacement: string;
  /** What a failing seed must pass with, to count. Default: the sound core. */
  readonly baseline?: Mistake;
}

export interface Bug extends Mistake, Proof {
  readonly about: string;
}

const KEYS = Array.from({ length: 24 }, (_, i) => `k${i}`);

/** N = 3, R = W = 2, strict. No repair hides a missing copy before it is read. */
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

/** The node gets no copies of writes. */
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
