/**
 * How long a node may take to start. What it has to do is CPU time, and it shares the cores with
 * other nodes and programs. So each allowance is about ten times what was measured.
 */
import { fileSize } from "../../nodes/storage/disk/kv_file.ts";

/** The first start compiles code. */
const FIRST_START_MS = 60_000;
/** A start takes 0.3 s of CPU time. */
const START_MS = 2_000;
/** For each mebibyte of the database, all of which is read: it takes 30 ms of CPU time. */
const MEBIBYTE_MS = 300;

/** In ms. `others` is how many nodes start at the same time, with about as much data. */
export function startTimeoutMs(database: string, others: number): number {
  const eachMs = START_MS + Math.round(fileSize(database) / 1_048_576 * MEBIBYTE_MS);
  return FIRST_START_MS + (1 + others) * eachMs;
}
