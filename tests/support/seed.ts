/**
 * The single seed of the test suite: `TEST_SEED`, or 1. Loading this module also makes it the
 * default seed of every ring that this process or its children create.
 */
import { RING_SEED_VARIABLE } from "../../nodes/system/ring_seed.ts";

const given = Deno.env.get("TEST_SEED")?.trim() || "1";
if (!/^\d{1,9}$/.test(given)) {
  console.error(`error: TEST_SEED must be a whole number of up to 9 digits: it is '${given}'`);
  Deno.exit(2);
}

export const TEST_SEED: number = Number(given);

Deno.env.set(RING_SEED_VARIABLE, `${TEST_SEED}`);
