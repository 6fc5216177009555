/** Divides the memory of a node's process between its keys and its cache. */
import process from "node:process";
import { getHeapStatistics } from "node:v8";
import { cgroupMemoryLimit } from "./cgroup.ts";

const MIB = 1_048_576;
/**
 * The most memory that a key costs, whatever its length: its index entry, and the bookkeeping of
 * its pages and chunks. Merkle trees, hints and caches have limits of their own.
 */
const KEY_BYTES = 512;
/** The V8 heap that a node needs before it stores any key. */
const BASE_HEAP_BYTES = 64 * MIB;
/** The total memory that a node needs before it stores any key. */
const BASE_BYTES = 256 * MIB;
const KEYS_MIN = 10_000;

interface MemoryBudget {
  readonly keysMax: number;
  /** The most memory that the store's cache may use. */
  readonly cacheBytes: number;
}

/**
 * Returns the limits on keys and cache. Keys get at most half of the heap and a third of the
 * memory, because the heap grows to twice its live data.
 */
export function memoryBudget(
  heapBytes: number = getHeapStatistics().heap_size_limit,
  memoryBytes: number = memoryOfProcess(),
): MemoryBudget {
  const forKeys = Math.min((heapBytes - BASE_HEAP_BYTES) / 2, (memoryBytes - BASE_BYTES) / 3);
  return {
    keysMax: Math.max(KEYS_MIN, Math.floor(forKeys / KEY_BYTES / 1_000) * 1_000),
    cacheBytes: Math.floor(Math.min(heapBytes / 4, memoryBytes / 8)),
  };
}

/** Returns the machine's memory, or the cgroup's limit if lower. Infinity without permission. */
export function memoryOfProcess(): number {
  const { state } = Deno.permissions.querySync({ name: "sys", kind: "systemMemoryInfo" });
  if (state !== "granted") return Infinity;
  return Math.min(memoryWithoutFiles(), cgroupMemoryLimit());
}

/**
 * Returns the memory limit as seen without the cgroup files, which misses parent groups' limits.
 */
function memoryWithoutFiles(): number {
  return Math.min(Deno.systemMemoryInfo().total, process.constrainedMemory() || Infinity);
}

/** Returns `--keys-max` for a child node that lacks the permissions to see its memory limit. */
export function memoryFlagsOfChild(): string[] {
  const limit = cgroupMemoryLimit();
  const isHidden = limit < Infinity && limit < memoryWithoutFiles();
  return isHidden ? ["--keys-max", `${memoryBudget().keysMax}`] : [];
}
