/**
 * Keys that are on their owners' disks when a run starts. They give rings and Merkle trees something
 * to hold, and take no request and no virtual time.
 *
 * The checkers judge reads and writes by the clients' history, and these keys are not in it. So a
 * workload that could use one is refused. Nodes still copy, move and repair them like any other key.
 */
import { type Fields, ScenarioError } from "../../config/fields.ts";
import { columnsOf } from "../workload/trace.ts";
import type { WorkloadPlan } from "../workload/workload_plan.ts";

/**
 * A series of stored keys. For example, with `first` 10 and `keys` 3, they are k10, k11 and k12.
 */
export interface StoredKeys {
  readonly keys: number;
  readonly first: number;
}

/**
 * The value of every stored key, in base64. No put writes this value, because a put's value begins
 * with the put's id.
 */
export const STORED_VALUE = btoa("stored");

const KEYS_MAX = 100_000;
const FIRST_MAX = 1_000_000_000;
const NAME = /^k(0|[1-9]\d*)$/;

export function storedKeysOf(stored: StoredKeys | undefined): string[] {
  const { keys = 0, first = 0 } = stored ?? {};
  return Array.from({ length: keys }, (_, i) => `k${first + i}`);
}

/** Returns the key's index in {@link storedKeysOf}, or -1 if it is not a stored key. */
export function storedIndexOf(key: string, stored: StoredKeys | undefined): number {
  if (stored === undefined || !NAME.test(key)) return -1;
  const index = Number(key.slice(1)) - stored.first;
  return index >= 0 && index < stored.keys ? index : -1;
}

/**
 * Reads a scenario's `stored` field. Throws {@link ScenarioError} if it is invalid, or if the
 * workload could read, write or list a stored key.
 */
export function readStoredKeys(fields: Fields, workload: WorkloadPlan): StoredKeys {
  const drawn = workload.kind === "mix" && workload.trace === undefined ? workload.keys : 0;
  const stored = {
    keys: fields.integer("keys", 1, KEYS_MAX),
    first: fields.integer("first", 0, FIRST_MAX, drawn),
  };
  fields.refuseOthers();
  if (stored.first < drawn) {
    fields.fail("first", `at least ${drawn}, as the workload uses the keys below k${drawn}`);
  }
  requireUnused(stored, workload);
  return stored;
}

function requireUnused(stored: StoredKeys, workload: WorkloadPlan): void {
  const names = `the stored keys, k${stored.first} to k${stored.first + stored.keys - 1}`;
  const isStored = (key: string): boolean => storedIndexOf(key, stored) >= 0;
  if (workload.kind === "mix") {
    if (workload.inserts) {
      const allowed = `0, as a new key could be one of ${names}`;
      throw new ScenarioError("workload.inserts", allowed, workload.inserts);
    }
    const used = workload.trace && columnsOf(workload.trace).distinctKeys.find(isStored);
    if (used) throw new ScenarioError("each key of workload.trace", `none of ${names}`, used);
    return;
  }
  const keys = storedKeysOf(stored);
  for (const [i, { act, key }] of workload.operations.entries()) {
    const isUsed = act === "list" ? keys.some((each) => each.startsWith(key)) : isStored(key);
    if (!isUsed) continue;
    const allowed = `${act === "list" ? "a prefix of " : ""}none of ${names}`;
    throw new ScenarioError(`workload.operations[${i}].key`, allowed, key);
  }
}
