/**
 * Fixtures for the tests of reaping: a deleted key, its owners, and clusters that hold its
 * tombstone.
 */
import type { ClusterConfig } from "../../lib/dynamo/types/config.ts";
import type { NodeId } from "../../lib/dynamo/types/ids.ts";
import type { Siblings } from "../../lib/dynamo/versions/versions.ts";
import { ReplicaCluster } from "./replica_cluster.ts";
import { IDS, KEY, ReplicaHarness } from "./replica_harness.ts";

export const { replica } = new ReplicaHarness("n1");
const owners = replica.ring.primariesOfKey(KEY);
/** The owners of the deleted key. The first owner reaps its tombstone. */
export const [FIRST = "", SECOND = "", THIRD = ""] = owners;
export const OUTSIDER = IDS.find((id) => !owners.includes(id)) as NodeId;
const ACTOR = `${FIRST}/d1/1.1`;
export const OLD: Siblings = [
  { value: "b2xk", contentType: "", dot: [ACTOR, 1], clock: [], stampUs: 1 },
];
export const TOMBSTONE: Siblings = [
  { value: null, contentType: "", dot: [ACTOR, 2], clock: [[ACTOR, 1]], stampUs: 2 },
];
/** A time that is longer than one era, which lasts twice the timeout. */
export const ERA_MS = 250;
export const CONFIG = {
  timeoutMs: 100,
  reapIntervalMs: 100,
  tombstoneGraceMs: 100,
  gossipIntervalMs: 0,
  antiEntropyIntervalMs: 0,
  hintedHandoff: false,
};

/** A cluster for tests of reaping. Its messages arrive only when the test delivers them. */
export class ReapCluster extends ReplicaCluster {
  constructor(disks: Readonly<Record<NodeId, Siblings>>, tuned: Partial<ClusterConfig> = {}) {
    super({ ...CONFIG, ...tuned });
    for (const [id, siblings] of Object.entries(disks)) {
      this.at(id).disk.set(KEY, { key: KEY, siblings });
    }
    this.start();
  }

  /** Advances the time by this many eras, and delivers every message at once. */
  passEras(eras: number): void {
    for (let era = 0; era < eras; era++) {
      this.pass(ERA_MS);
      this.carry();
    }
  }

  /**
   * Adds tombstones for `count` keys that `FIRST` is responsible for reaping, and returns the keys.
   */
  addDeleted(count: number): string[] {
    const { ring } = replica;
    const keys: string[] = [];
    for (let i = 0; keys.length < count; i++) {
      if (ring.primariesOfKey(`k${i}`)[0] === FIRST) keys.push(`k${i}`);
    }
    for (const key of keys) {
      for (const owner of ring.primariesOfKey(key)) {
        this.at(owner).disk.set(key, { key, siblings: TOMBSTONE });
      }
    }
    return keys;
  }

  /** The nodes that still have a record of the deleted key. */
  get keepers(): NodeId[] {
    return this.holders(KEY);
  }
}

/**
 * Returns a cluster in which all owners hold the tombstone. `others` sets the records of particular
 * nodes.
 */
export function deleted(others: Readonly<Record<NodeId, Siblings>> = {}): ReapCluster {
  return new ReapCluster({
    [FIRST]: TOMBSTONE,
    [SECOND]: TOMBSTONE,
    [THIRD]: TOMBSTONE,
    ...others,
  });
}
