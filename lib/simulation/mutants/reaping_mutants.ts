/** Mutants of reaping: a tombstone goes although something older is left, or never goes. */
import type { NodeContext } from "../../dynamo/node_context.ts";
import { Reaping } from "../../dynamo/repair/reaping.ts";
import type { StoredRecord } from "../../dynamo/types/records.ts";
import { valuesOf } from "../../dynamo/versions/versions.ts";
import { alterReplica } from "./core_mutants.ts";

/** Records are accepted, however long ago they were read. */
export const oldCopiesAccepted = () =>
  alterReplica(({ node: { conversations } }) => {
    conversations.isOutdated = () => false;
  });

/** A disk is used, however many eras it is behind. */
export const oldBackupUsed = () =>
  alterReplica(({ node: { diskAge } }) => {
    diskAge.isBehind = () => false;
  });

/** A member agrees to every tombstone's removal, whatever it holds. */
export const agreedUnseen = () =>
  alterReplica(({ node: { tombstones } }) => {
    tombstones.isUnchanged = () => true;
  });

/** Tombstones are dropped as soon as every member has answered once. */
export const droppedUnmarked = () =>
  alterReplica(({ parts: { reaping } }) => {
    type Private = {
      drop(keys: ReadonlyMap<string, string>): void;
      rounds: readonly { readonly keys: ReadonlyMap<string, string> }[];
      giveUp(rounds: Private["rounds"]): void;
      markNext(): void;
    };
    (reaping as unknown as Private).markNext = function (this: Private) {
      const { rounds } = this;
      for (const { keys } of rounds) this.drop(keys);
      this.giveUp(rounds);
    };
  });

/** Only tombstones are looked for. */
export const pastKept = () =>
  alterReplica(({ parts: { reaping } }) => {
    type Private = { isDue(record: StoredRecord): boolean };
    const proto = Reaping.prototype as unknown as Private;
    (reaping as unknown as Private).isDue = function (this: Private, record) {
      return valuesOf(record.siblings).length === 0 && proto.isDue.call(this, record);
    };
  });

/** Whoever reaps waits for an era that nobody begins. */
export const eraNeverBegins = () =>
  alterReplica(({ parts: { reaping } }) => {
    (reaping as unknown as { markNext(this: Reaping): void }).markNext = () => {};
  });

/**
 * Tombstones are reaped while their range changes owners, and dropped as soon as every member has
 * answered once.
 */
export const reapedWhileMoving = () =>
  alterReplica(({ parts: { reaping } }) => {
    type Private = {
      readonly node: NodeContext;
      readonly answers: { mayJudge(): boolean };
      readonly underWay: Set<string>;
      isDue(record: StoredRecord): boolean;
      drop(keys: ReadonlyMap<string, string>): void;
      wait(round: { readonly keys: ReadonlyMap<string, string> }): void;
    };
    const proto = Object.getPrototypeOf(reaping) as Private;
    const altered = reaping as unknown as Private;
    altered.answers.mayJudge = () => true;
    altered.isDue = function (this: Private, record) {
      const ring = Object.create(this.node.ring, { isMoving: { value: () => false } });
      const still = Object.create(this.node, { ring: { value: ring } });
      return proto.isDue.call(Object.create(this, { node: { value: still } }), record);
    };
    altered.wait = function (this: Private, { keys }) {
      this.drop(keys);
      for (const key of keys.keys()) this.underWay.delete(key);
    };
  });

/** A store that failed counts as not done, although the disk may have the record. */
export const doubtForgotten = () =>
  alterReplica(({ node: { tombstones } }) => {
    tombstones.onDoubt = () => {};
  });
