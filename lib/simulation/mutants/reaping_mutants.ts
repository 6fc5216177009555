/**
 * Mutants of reaping. Most let an older copy outlive the tombstone that deleted it. Others never
 * drop a tombstone, never shorten a clock, or ignore that a failed store may have changed a record.
 */
import { Reaping } from "../../dynamo/repair/reaping.ts";
import type { TombstoneWatch } from "../../dynamo/repair/tombstone_watch.ts";
import { valuesOf } from "../../dynamo/versions/versions.ts";
import { alterReplica, whileReplaced } from "./patches.ts";

/** Mutant: a node accepts a record from a peer, however many eras ago the record was read. */
export const oldCopiesAccepted = () =>
  alterReplica(({ node: { conversations } }) => {
    conversations.isOutdated = () => false;
  });

/** Mutant: a node uses its disk, however many eras the disk is behind. */
export const oldBackupUsed = () =>
  alterReplica(({ parts: { recoveryDriver } }) => {
    recoveryDriver.age.isBehind = () => false;
  });

/** Mutant: a member agrees to the removal of every tombstone, even if the key has changed there. */
export const agreedUnseen = () =>
  alterReplica(({ node: { tombstones } }) => {
    tombstones.isUnchanged = () => true;
  });

/**
 * Mutant: reaping skips the mark step, and drops tombstones once every member has answered the ask
 * step.
 */
export const droppedUnmarked = () =>
  alterReplica(({ parts: { reaping } }) => {
    reaping["markNext"] = function (this: Reaping) {
      const rounds = this["rounds"];
      for (const { keys } of rounds) this["drop"](keys);
      this["giveUp"](rounds);
    };
  });

/** Mutant: reaping handles only tombstones, and never shortens the clocks of live values. */
export const pastKept = () =>
  alterReplica(({ parts: { reaping } }) => {
    reaping["isDue"] = function (this: Reaping, record) {
      const isTombstone = valuesOf(record.siblings).length === 0;
      return isTombstone && Reaping.prototype["isDue"].call(this, record);
    };
  });

/** Mutant: a reaping node waits for the next era, but no node ever raises the era. */
export const eraNeverBegins = () =>
  alterReplica(({ parts: { reaping } }) => {
    reaping["markNext"] = () => {};
  });

/**
 * Mutant: tombstones are reaped while their range changes owners, and are dropped as soon as every
 * member has answered once.
 */
export const reapedWhileMoving = () =>
  alterReplica(({ parts: { reaping } }) => {
    reaping["answers"]["mayJudge"] = () => true;
    reaping["isDue"] = function (this: Reaping, record) {
      const isDue = () => Reaping.prototype["isDue"].call(this, record);
      return whileReplaced(this["node"].ring, "isMoving", () => false, isDue);
    };
    reaping["wait"] = function (this: Reaping, { keys }) {
      this["drop"](keys);
      for (const key of keys.keys()) this["underWay"].delete(key);
    };
  });

/**
 * Mutant: after a failed write to the disk, the node assumes that the record is unchanged, although
 * the disk may have stored it.
 */
export const unknownChangeIgnored = () =>
  alterReplica(({ node: { tombstones } }) => {
    tombstones.onUnknownChange = () => {};
  });

/** Mutant: a failed write to the disk does not end the watch that reaping keeps on the key. */
export const watchOutlivesFailedStore = () =>
  alterReplica(({ node: { tombstones } }) => {
    tombstones.onUnknownChange = function (this: TombstoneWatch, key) {
      this["trees"]?.onUnknownChange(key);
    };
  });
