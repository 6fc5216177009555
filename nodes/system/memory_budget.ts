/** Divides the memory of a node's process between its keys and its cache. */
import process from "node:process";
import { getHeapStatistics } from "node:v8";
import { cgroupMemoryLimit } from "./cgroup.ts";

const MIB = 1_048_576;
/**
 * The most that a key costs, whatever its length: its entry in the index, and the notes on its pages and
 * chunks. Merkle trees, hints and caches have limits of their own.
 */
const KEY_BYTES = 512;
/** What a node needs without any key: of V8's heap, and of the machine's memory. */
const BASE_HEAP_BYTES = 64 * MIB;
const BASE_BYTES = 256 * MIB;
const KEYS_MIN = 10_000;

interface MemoryBudget {
  readonly keysMax: number;
  /** The most that the store's cache may take. */
  readonly cacheBytes: number;
}

/** Keys get half of the heap, and a third of the memory: the heap grows to twice what is alive. */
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

/** The machine's memory, or the cgroup's if that is less. Infinite without the permission to ask. */
export function memoryOfProcess(): number {
  const { state } = Deno.permissions.querySync({ name: "sys", kind: "systemMemoryInfo" });
  if (state !== "granted") return Infinity;
  return Math.min(memoryWithoutFiles(), cgroupMemoryLimit());
}

/** What a process learns that may not read the cgroups' files. It misses the limits of parent groups. */
function memoryWithoutFiles(): number {
  return Math.min(Deno.systemMemoryInfo().total, process.constrainedMemory() || Infinity);
}

/** The flags for a child with few permissions, if its memory has a limit that it cannot see. */
export function memoryFlagsOfChild(): string[] {
  const limit = cgroupMemoryLimit();
  const isHidden = limit < Infinity && limit < memoryWithoutFiles();
  return isHidden ? ["--keys-max", `${memoryBudget().keysMax}`] : [];
}
