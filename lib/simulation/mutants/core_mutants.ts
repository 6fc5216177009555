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

/** Mutant: a node that refills a new disk treats a peer that does not answer as having no data. */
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

/** Mutant: a node trusts a rolled-back disk, although its peers remember a later state of it. */
export const oldDiskTrusted = () =>
  alterReplica(({ parts: { recoveryDriver } }) => {
    recoveryDriver.on = function (this: RecoveryDriver, event) {
      const isRolledBack = event.kind === "other-disk" && event.cause === "restored";
      RecoveryDriver.prototype.on.call(this, isRolledBack ? { kind: "remembered" } : event);
    };
  });

/**
 * Mutant: a delete without a context is committed after its read, without checking that the node
 * still owns the range.
 */
export const writtenAfterFence = () =>
  alterReplica(({ parts: { writes } }) => {
    writes["mayCommit"] = () => true;
  });

/**
 * Mutant: the failure detector expects heartbeats at a quarter of their real interval, so it
 * suspects healthy peers.
 */
export const heartbeatsImpatient = () =>
  alterReplica(({ node: { detector } }) => {
    detector["unitOf"] = function (this: FailureDetector, peer) {
      return FailureDetector.prototype["unitOf"].call(this, peer) / 4;
    };
  });

/**
 * Mutant: a read that asks only R replicas counts a late replica as having no value, instead of
 * asking the next replica.
 */
export const lateMeansAbsent = () =>
  alterReplica(({ parts: { reads } }) => {
    reads.onLate = function (this: ReadFanout, id: number) {
      const { conversations, out } = this["node"];
      const get = conversations.find(id, GetCoordinator)?.coordinator;
      for (const replica of get?.awaited() ?? []) get?.addReply(replica, [], out.now);
      ReadFanout.prototype.onLate.call(this, id);
    };
  });

/** Mutant: a write waits for a silent replica until the timeout, instead of asking a stand-in. */
export const patienceEndless = () =>
  alterReplica(({ parts: { writes } }) => {
    writes.onPatienceOver = () => [];
  });

/** Mutant: the membership counts as durable as soon as its save begins. */
export const toldBeforeDurable = () =>
  alterReplica(({ node: { registry } }) => {
    registry.save = function (this: Registry) {
      Registry.prototype.save.call(this);
      const { version, ring } = this.membership;
      this.durable = { ...this.durable, state: this.membership.state(), version, ring };
    };
  });

/**
 * Mutant: a node with a new disk counts its incarnations from the start again, even if its peers
 * remember a higher one.
 */
export const incarnationForgotten = () =>
  alterReplica(({ parts: { recoveryDriver } }) => {
    recoveryDriver.disk.save = function (this: DiskStateKeeper, change: Partial<DiskState>) {
      const { incarnation } = this.saved;
      DiskStateKeeper.prototype.save.call(this, { ...change, incarnation });
    };
  });

/**
 * Mutant: members forget that a node was removed and which data directory it had, so the node seems
 * to have left voluntarily. The number of its removals is kept (under altered directory ids),
 * because otherwise the entry of the removal would win over the entry of the node's return.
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

/** Mutant: a leaving node does not wait for hints that it has accepted but not yet stored. */
export const leftWithHint = () =>
  alterReplica(({ parts: { acts } }) => {
    acts["leaveWhenDone"] = function (this: MembershipActs) {
      const leave = () => MembershipActs.prototype["leaveWhenDone"].call(this);
      whileReplaced(this["node"].records, "hintsBeingStored", 0, leave);
    };
  });
