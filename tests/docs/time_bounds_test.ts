/**
 * Tests the table "Times under load" of docs/guarantees.md against the functions that it states.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import { clusterConfig } from "../../lib/dynamo/types/config.ts";
import * as bounds from "../../lib/health/time_bounds.ts";
import { PROJECT } from "../support/sources.ts";

Deno.test("times under load: the examples are the bounds for the default settings", async () => {
  const page = await Deno.readTextFile(join(PROJECT, "docs", "guarantees.md"));
  const section = page.split(/^## /m).find((part) => part.startsWith("Times under load"));
  const config = clusterConfig();
  const size = { keys: 100_000, ranges: 77, coOwners: 4, peers: 4 };
  const minutes = [
    bounds.repairMs(config, size, undefined, 100),
    bounds.scrubMs(config, size),
    bounds.handoffMs(config, size, undefined, 100),
    bounds.reapingMs(config, size) - config.tombstoneGraceMs,
    bounds.moveMs(config, size),
    bounds.witnessingMs(config),
  ].map((ms) => `${Math.ceil(ms / 60_000)} min`);
  assert.deepEqual(
    section?.match(/\d+ (min|s)(?= +\|$)/gm),
    [...minutes, `${Math.ceil(bounds.detectionMs(config) / 1_000)} s`],
  );
});
