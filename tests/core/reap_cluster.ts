/** A deleted key, its owners, and clusters in which its tombstone is to be reaped. */
import type { ClusterConfig } from "../../lib/dynamo/types/config.ts";
import type { NodeId } from "../../lib/dynamo/types/ids.ts";
import type { Siblings } from "../../lib/dynamo/versions/versions.ts";
import { ReplicaCluster } from "./replica_cluster.ts";
import { IDS, KEY, ReplicaHarness } from "./replica_harness.ts";

export const { replica } = new ReplicaHarness("n1");
const owners = replica.ring.primariesOfKey(KEY);
/** The owners; the first one reaps. */
export const [FIRST = "", SECOND = "", THIRD = ""] = owners;
export const OUTSIDER = IDS.find((id) => !owners.includes(id)) as NodeId;
const ACTOR = `${FIRST}/d1/1.1`;
export const OLD: Siblings = [
  { value: "b2xk", contentType: "", dot: [ACTOR, 1], clock: [], stampUs: 1 },
];
export const TOMBSTONE: Siblings = [
  { value: null, contentType: "", dot: [ACTOR, 2], clock: [[ACTOR, 1]], stampUs: 2 },
];
/** Longer than an era: twice the timeout. */
export const ERA_MS = 250;
export const CONFIG = {
  timeoutMs: 100,
  reapIntervalMs: 100,
  tombstoneGraceMs: 100,
  gossipIntervalMs: 0,
  antiEntropyIntervalMs: 0,
  hintedHandoff: false,
};

/** All members. Messages arrive when the test says so. */
export class ReapCluster extends ReplicaCluster {
  constructor(disks: Readonly<Record<NodeId, Siblings>>, tuned: Partial<ClusterConfig> = {}) {
    super({ ...CONFIG, ...tuned });
    for (const [id, siblings] of Object.entries(disks)) {
      this.at(id).disk.set(KEY, { key: KEY, siblings });
    }
    this.start();
  }

  /** Lets eras pass, with every message delivered at once. */
  passEras(eras: number): void {
    for (let era = 0; era < eras; era++) {
      this.pass(ERA_MS);
      this.carry();
    }
  }

  /** Deletes so many keys that the first owner reaps; their names. */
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

  /** Who holds something of the deleted key. */
  get keepers(): NodeId[] {
    return this.holders(KEY);
  }
}

/** All owners hold the tombstone. */
export function deleted(others: Readonly<Record<NodeId, Siblings>> = {}): ReapCluster {
  return new ReapCluster({
    [FIRST]: TOMBSTONE,
    [SECOND]: TOMBSTONE,
    [THIRD]: TOMBSTONE,
    ...others,
  });
}
