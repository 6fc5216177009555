/** Mutants of the core: a correct replica in which one rule is missing. */
import { FailureDetector } from "../../dynamo/gossip/failure_detector.ts";
import { Membership } from "../../dynamo/membership/membership.ts";
import { MembershipActs } from "../../dynamo/membership/membership_acts.ts";
import type { MemberEntry } from "../../dynamo/membership/membership_state.ts";
import { Registry } from "../../dynamo/membership/registry.ts";
import { DiskStateKeeper } from "../../dynamo/recovery/disk_state.ts";
import { RecoveryDriver } from "../../dynamo/recovery/recovery_driver.ts";
import { GetCoordinator } from "../../dynamo/requests/get_coordinator.ts";
import { ReadFanout } from "../../dynamo/requests/read_fanout.ts";
import type { DiskState } from "../../dynamo/types/boot.ts";
import type { NodeId } from "../../dynamo/types/ids.ts";
import { alterReplica, whileReplaced } from "./patches.ts";

/** A node with a new disk treats a peer that does not answer as one without data. */
export const silenceCountsAsCaughtUp = () =>
  alterReplica(({ parts: { recoveryDriver } }) => {
    recoveryDriver.onReply = function (this: RecoveryDriver, check, reply) {
      const { rollCall, holdings } = this["node"].recovery;
      if (reply === null) {
        rollCall.noteAnswer();
        for (const start of holdings.copies.keys()) holdings.onMerged(start, check.peer, true, []);
      }
      RecoveryDriver.prototype.onReply.call(this, check, reply);
    };
  });

/** A node trusts a disk that is older than what its peers remember of it. */
export const oldDiskTrusted = () =>
  alterReplica(({ parts: { recoveryDriver } }) => {
    recoveryDriver.on = function (this: RecoveryDriver, event) {
      const isRolledBack = event.kind === "other-disk" && event.cause === "restored";
      RecoveryDriver.prototype.on.call(this, isRolledBack ? { kind: "remembered" } : event);
    };
  });

/** A delete without a context is committed without checking that the node may still do so. */
export const writtenAfterFence = () =>
  alterReplica(({ parts: { writes } }) => {
    writes["mayCommit"] = () => true;
  });

/** Time without heartbeats is counted in the shortest gossip interval, which peers may have left. */
export const heartbeatsImpatient = () =>
  alterReplica(({ node: { detector } }) => {
    detector.onHeartbeat = function (this: FailureDetector, id, intervalUs, now) {
      FailureDetector.prototype.onHeartbeat.call(this, id, intervalUs / 4, now);
    };
  });

/** A read that asks R replicas takes a late one for empty, and does not ask the next. */
export const lateMeansAbsent = () =>
  alterReplica(({ parts: { reads } }) => {
    reads.onLate = function (this: ReadFanout, id: number) {
      const { conversations, out } = this["node"];
      const get = conversations.find(id, GetCoordinator)?.coordinator;
      for (const replica of get?.awaited() ?? []) get?.addReply(replica, [], out.now);
      ReadFanout.prototype.onLate.call(this, id);
    };
  });

/** A replica that does not answer a write is waited for until the timeout. */
export const patienceEndless = () =>
  alterReplica(({ parts: { writes } }) => {
    writes.onPatienceOver = () => [];
  });

/** The membership counts as durable as soon as its save begins. */
export const toldBeforeDurable = () =>
  alterReplica(({ node: { registry } }) => {
    registry.save = function (this: Registry) {
      Registry.prototype.save.call(this);
      const { version, ring } = this.membership;
      this.durable = { ...this.durable, state: this.membership.state(), version, ring };
    };
  });

/** A node with a new disk starts its incarnations anew, whatever its peers remember. */
export const incarnationForgotten = () =>
  alterReplica(({ parts: { recoveryDriver } }) => {
    recoveryDriver.disk.save = function (this: DiskStateKeeper, change: Partial<DiskState>) {
      const { incarnation } = this.saved;
      DiskStateKeeper.prototype.save.call(this, { ...change, incarnation });
    };
  });

/**
 * Members forget that a node was removed, and its data directory: it seems to have left. They know how often
 * it was removed, or the removal would win over its return.
 */
export const removedDataForgotten = () =>
  alterReplica(({ node: { membership } }) => {
    membership.entry = function (this: Membership, id: NodeId): MemberEntry | undefined {
      const entry = Membership.prototype.entry.call(this, id);
      if (entry?.memberStatus !== "removed") return entry;
      const { removedData = [], member: { dataId: _data, ...member }, ...rest } = entry;
      const forgotten = removedData.map((dataId) => `not ${dataId}`);
      return { ...rest, member, memberStatus: "left", removedData: forgotten };
    };
  });

/** A leaving node does not wait for hints that it has accepted and that are not on its disk yet. */
export const leftWithHint = () =>
  alterReplica(({ parts: { acts } }) => {
    acts["leaveWhenDone"] = function (this: MembershipActs) {
      const leave = () => MembershipActs.prototype["leaveWhenDone"].call(this);
      whileReplaced(this["node"].records, "hintsBeingStored", 0, leave);
    };
  });
