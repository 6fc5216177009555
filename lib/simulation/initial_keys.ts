/** Puts a scenario's stored keys (`scenario/stored_keys.ts`) on the disks before a run starts. */
import type { Ring } from "../dynamo/ring/ring.ts";
import { EMPTY_CONTEXT, versioning } from "../dynamo/versions/versions.ts";
import type { Scenario } from "./scenario/scenario.ts";
import { STORED_VALUE, storedKeysOf } from "./scenario/stored_keys.ts";
import { CLOCK_START_US } from "./world/machine.ts";
import type { World } from "./world/world.ts";

/** The write behind every stored key. Its actor looks like a node's, but belongs to no node. */
const STORED_WRITE = {
  actor: "stored/d1/1-0.1",
  context: EMPTY_CONTEXT,
  value: STORED_VALUE,
  contentType: "text/plain",
  nowUs: CLOCK_START_US,
};

/**
 * Writes the scenario's stored keys to their owners' disks, and returns the keys. No node may have
 * taken a step yet, so that each finds these keys when it builds its Merkle trees.
 */
export function writeStoredKeys(world: World, { stored, config }: Scenario, ring: Ring): string[] {
  const { siblings } = versioning(config.mode).write([], STORED_WRITE);
  const keys = storedKeysOf(stored);
  for (const key of keys) {
    for (const owner of ring.primariesOfKey(key)) {
      const machine = world.machine(world.indexOf(owner));
      machine.disk.overwrite({ key, siblings }, world.processes.diskWatcher(machine));
    }
  }
  return keys;
}
