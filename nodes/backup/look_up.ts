/** Tells `admin import` which versions of some keys this node holds. */
import { positionOf } from "../../lib/dynamo/ring/position.ts";
import type { Siblings } from "../../lib/dynamo/versions/versions.ts";
import type { NodeService } from "../host/node_service.ts";
import { StorageError } from "../storage/storage.ts";
import { type HeldVersions, withDigests } from "./messages.ts";

/**
 * Returns each key's versions with digests as values. Throws {@link StorageError} if the disk
 * fails.
 */
export async function lookUp(
  { host, store, boot }: NodeService,
  keys: readonly string[],
): Promise<HeldVersions> {
  // Wait for pending writes: with `buffered` durability, they are acknowledged before being stored.
  await host.diskWritten();
  const versions: (Siblings | null)[] = [];
  // Records may be large, so they are loaded one at a time.
  for (const key of keys) {
    try {
      versions.push(withDigests((await store.load(key, positionOf(key)))?.siblings ?? []));
    } catch (error) {
      if (!(error instanceof StorageError) || error.code !== "unreadable") throw error;
      versions.push(null);
    }
  }
  return { node: boot.self, versions };
}
