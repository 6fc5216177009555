/**
 * Computes how long a node may take to start. Starting is limited by CPU time, and the node shares
 * the cores with other nodes and programs. So each allowance is about ten times the time that an
 * idle machine needs.
 */
import { fileSize } from "../../nodes/storage/disk/kv_file.ts";

/** The base allowance, which covers compiling the code at the first start. */
const FIRST_START_MS = 60_000;
/** The allowance for each node that starts. One start takes 0.3 s of CPU time. */
const START_MS = 2_000;
/**
 * The allowance for each mebibyte of a node's database, which is read in full at the start. A
 * mebibyte takes 30 ms of CPU time.
 */
const MEBIBYTE_MS = 300;

/**
 * Returns a node's start timeout in milliseconds. `others` is the number of other nodes that start
 * at the same time, which are assumed to have as much data.
 */
export function startTimeoutMs(database: string, others: number): number {
  const eachMs = START_MS + Math.round(fileSize(database) / 1_048_576 * MEBIBYTE_MS);
  return FIRST_START_MS + (1 + others) * eachMs;
}
