/**
 * Mutants that break invariants of range ownership, range transfers and saved state. An assert in
 * the core must stop the node at once.
 */
import type { LocalOwnership } from "../../dynamo/context/local_ownership.ts";
import { Membership } from "../../dynamo/membership/membership.ts";
import { RangeReceiver } from "../../dynamo/membership/range_receiver.ts";
import type { RegisterWriter } from "../../dynamo/membership/register_writer.ts";
import type { KeyPull } from "../../dynamo/membership/range_transfer.ts";
import { type Afterwards, Registry } from "../../dynamo/membership/registry.ts";
import { DiskStateKeeper } from "../../dynamo/recovery/disk_state.ts";
import { Ownership } from "../../dynamo/ring/ownership.ts";
import type { Position } from "../../dynamo/ring/position.ts";
import type { OwnerStep, Ring } from "../../dynamo/ring/ring.ts";
import type { LocalMark, RangeRegister } from "../../dynamo/ring/ring_state.ts";
import type { DiskState } from "../../dynamo/types/boot.ts";
import { alterReplica } from "./patches.ts";

/**
 * Returns a hook that applies `alter` to each new {@link Ownership}. Every change of the membership
 * creates a new one.
 */
function alterOwnership(alter: (ownership: Ownership) => void) {
  return alterReplica(({ node: { membership } }) => {
    membership["begin"] = function (this: Membership) {
      const changed = Membership.prototype["begin"].call(this);
      alter(changed.ownership);
      return changed;
    };
  });
}

/** Mutant: a node accepts any register from a peer, even one that is older than its own. */
export const olderRegisterWins = () =>
  alterOwnership((ownership) => {
    ownership.merge = function (this: Ownership, register: RangeRegister) {
      this.split(register.start);
      this.split(register.end);
      this["eachIn"](register, (segment) => this["succeed"](segment, register));
      return true;
    };
  });

/**
 * Mutant: any register received for a range lifts the range's fence, even without a higher epoch.
 */
export const fenceLifted = () =>
  alterOwnership((ownership) => {
    ownership.merge = function (this: Ownership, register: RangeRegister) {
      const isNews = Ownership.prototype.merge.call(this, register);
      this["eachIn"](register, ({ fenced: _fenced, ...segment }) => segment);
      return isNews;
    };
  });

/** Mutant: a new range boundary is appended to the sorted list instead of inserted in order. */
export const boundariesUnsorted = () =>
  alterOwnership((ownership) => {
    ownership.split = function (this: Ownership, at: Position) {
      const segments = this["segments"];
      const segment = segments[this["indexAt"](at)];
      if (segment !== undefined && segment.start !== at) segments.push({ ...segment, start: at });
    };
  });

/** Mutant: the walk along the ring that finds a range's owners returns one node twice. */
export const nodeWalkedTwice = () =>
  alterReplica(({ node: { membership } }) => {
    membership["refresh"] = function (this: Membership, ...changes) {
      Membership.prototype["refresh"].call(this, ...changes);
      const { ring } = this;
      const walk = ring["walk"].bind(ring);
      ring["walk"] = (range, count) => [...walk(range, count).slice(0, -1), ...walk(range, 1)];
    };
  });

/** Returns a hook that applies `alter` to each new register that a register writer creates. */
function alterNewRegister(
  alter: (register: RangeRegister, step: OwnerStep, ring: Ring) => RangeRegister,
) {
  return alterReplica(({ parts: { registerWriter } }) => {
    registerWriter["turned"] = function (this: RegisterWriter, step) {
      const { ring } = this["node"];
      return this["checked"](step.range, alter(ring.registerAfter(step), step, ring));
    };
  });
}

/** Mutant: after a transfer, the new register lists neither the sender nor the receiver. */
export const ownerLost = () =>
  alterNewRegister((register, { range, sender }, ring) => {
    const owners = ring.primaries(range).filter((id) => id !== sender);
    return { ...register, owners };
  });

/** Mutant: the new register lists the receiver twice: in place of the sender, and at the end. */
export const ownerDoubled = () =>
  alterNewRegister((register, { receiver }) =>
    receiver === null ? register : { ...register, owners: [...register.owners, receiver] }
  );

/** Mutant: all owners in the new register get the same slot. */
export const slotsMixedUp = () =>
  alterNewRegister((register) => ({ ...register, slots: register.owners.map(() => 0) }));

/**
 * Mutant: the receiver takes a copied range over without waiting for the fence, while the sender
 * still acknowledges writes.
 */
export const fenceSkipped = () =>
  alterReplica(({ parts: { rangeReceiver } }) => {
    rangeReceiver["onPassOver"] = function (this: RangeReceiver, conversation, transfer) {
      if (transfer.mergedFrom !== null || transfer.phase !== "copying") {
        RangeReceiver.prototype["onPassOver"].call(this, conversation, transfer);
        return;
      }
      const { start, end, epoch, id } = transfer;
      transfer.enter("saving");
      this["node"].registry.mark(
        { start, end, epoch, mark: "filled" },
        { kind: "filled", transfer: id },
      );
    };
  });

/** Mutant: a received key is subtracted twice from the number of keys in transfer. */
export const pullEndedTwice = () =>
  alterReplica(({ parts: { rangeReceiver } }) => {
    rangeReceiver.finishPull = function (this: RangeReceiver, pull: KeyPull, wentWell: boolean) {
      RangeReceiver.prototype.finishPull.call(this, pull, wentWell);
      RangeReceiver.prototype.finishPull.call(this, pull, wentWell);
    };
  });

/**
 * Mutant: actions that wait for a mark to be saved run after the save that is already in progress,
 * which does not include the mark.
 */
export const savedWithEarlierSave = () =>
  alterReplica(({ node: { registry } }) => {
    registry.mark = function (this: Registry, mark: LocalMark, ...afterwards: Afterwards[]) {
      const waiting = this["isSaving"] ? this["current"] : this["next"];
      Registry.prototype.mark.call(this, mark);
      waiting.push(...afterwards.map((next) => ({ next, revision: this["revision"] })));
    };
  });

/** Mutant: an owner that has fenced a range continues to serve it. */
export const servedBehindFence = () =>
  alterReplica(({ node }) => {
    node.ownership.isPrimaryOf = function (this: LocalOwnership, key: string) {
      const { recovery, ring, self } = this["node"];
      return recovery.knowsItsRanges && ring.primariesOfKey(key).includes(self);
    };
  });

/** Mutant: a node decreases its incarnation by one whenever it saves the state of its disk. */
export const incarnationTakenBack = () =>
  alterReplica(({ parts: { recoveryDriver } }) => {
    recoveryDriver.disk.save = function (this: DiskStateKeeper, change: Partial<DiskState>) {
      const incarnation = this.saved.incarnation - 1;
      DiskStateKeeper.prototype.save.call(this, { ...change, incarnation });
    };
  });
