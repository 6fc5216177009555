/** Mutants of membership: range transfers, replaced disks and removed members. */
import {
  incarnationForgotten,
  leftWithHint,
  oldDiskTrusted,
  removedDataForgotten,
  silenceCountsAsCaughtUp,
  toldBeforeDurable,
  writtenAfterFence,
} from "./core_mutants.ts";
import {
  ownersChangeDuringDeletes,
  ownersChangeDuringPuts,
  pausedRegisterWriter,
  putsDuringTakeover,
  restartWhileLeaving,
} from "./membership_scenarios.ts";
import type { Mutant } from "./mutant.ts";
import { fenceIgnored, newOwnerTooSoon } from "./node_mutants.ts";
import {
  fenceForgotten,
  formerMembersKept,
  rangesStayCut,
  registerWriterReplaced,
  standInsPromoted,
  successorsConfused,
} from "./ownership_mutants.ts";
import { hintOnItsWay, olderDisk, replacedDiskFirst } from "./scenarios.ts";

export const MEMBERSHIP_MUTANTS: readonly Mutant[] = [
  {
    name: "new-owner-too-soon",
    about: "the receiver of a range serves it before it has the data",
    story: "replicated stores often fail while data moves. Riak lost writes during heavy " +
      "handoff through another bug, in puts that were forwarded more than once (riak_kv#1754)",
    caughtBy: "kept-copies",
    seeds: 20,
    limits: { kinds: ["join", "leave", "pause"] },
    createHook: newOwnerTooSoon,
  },
  {
    name: "fence-ignored",
    about: "the sender of a range continues to serve it until it learns of its successor",
    story:
      "a Redis Cluster master that is partitioned from the others accepts writes for a while " +
      "after another one was elected, and these writes are lost. Its specification says so",
    caughtBy: "quorum-reads",
    seeds: 1,
    scenario: putsDuringTakeover,
    createHook: fenceIgnored,
  },
  {
    name: "written-after-fence",
    about: "a node commits a delete although it has given up the range since the delete's read",
    story: "HBase's master fences the log of a server that seems dead before it reassigns the " +
      "regions. Otherwise a server that was only paused would continue to acknowledge writes",
    caughtBy: "honest-replies",
    seeds: 1,
    scenario: ownersChangeDuringDeletes,
    createHook: writtenAfterFence,
  },
  {
    name: "told-before-durable",
    about: "a node sends a range register to others while it is still being written to disk",
    story:
      "in Raft, each server saves its term and vote before it answers. A server that forgets " +
      "them in a crash votes twice, and two leaders are elected (Ongaro and Ousterhout, 2014)",
    caughtBy: "durable-before-told",
    seeds: 20,
    limits: { kinds: ["join", "leave"] },
    createHook: toldBeforeDurable,
  },
  {
    name: "register-writer-replaced",
    about: "while a range's register writer seems to be down, the next owner advances its register",
    story:
      "after a network failure of 43 seconds in October 2018, GitHub had two MySQL primaries with " +
      "writes that the other lacked. It took a day to restore the service",
    caughtBy: "one-owner-list",
    seeds: 20,
    scenario: pausedRegisterWriter,
    createHook: registerWriterReplaced,
  },
  {
    name: "ranges-stay-cut",
    about: "ranges that were cut for a node's tokens are not joined when the node has left",
    story:
      "CockroachDB splits ranges of data as they grow. Over the life of a cluster many small ones " +
      "were left, and each costs time in every query, so it learned to merge neighbours",
    caughtBy: "bounds",
    seeds: 100,
    limits: { kinds: ["join", "leave"] },
    createHook: rangesStayCut,
  },
  {
    name: "former-members-kept",
    about: "nodes go on telling each other of nodes that have left",
    story:
      "Cassandra nodes that were gone could stay in gossip. Operators had to remove them by hand, " +
      "with a command called `nodetool assassinate`",
    caughtBy: "bounds",
    seeds: 100,
    limits: { kinds: ["join", "leave"] },
    createHook: formerMembersKept,
  },
  {
    name: "fence-forgotten",
    about: "a node that starts again serves ranges that it has given up",
    story:
      "a lock service must give each lock a number that storage checks: a client that was paused " +
      "or restarted would otherwise write with a lock that it has lost (Kleppmann, 2016)",
    caughtBy: "fences-hold",
    seeds: 20,
    scenario: restartWhileLeaving,
    createHook: fenceForgotten,
  },
  {
    name: "successors-confused",
    about:
      "an owner that refuses is replaced by the successor of another owner, and one copy counts twice",
    story:
      "this project had the bug. If two owners changed during a write, W = 3 was met with two " +
      "copies. A review found it, and random faults did not",
    caughtBy: "distinct-copies",
    seeds: 1,
    scenario: ownersChangeDuringPuts,
    createHook: successorsConfused,
  },
  {
    name: "stand-ins-promoted",
    about: "once the owners of a range have changed, a stand-in counts as a primary",
    story:
      "PW exists for clients that want to read their write from the primaries at once. Riak added " +
      "it because W alone can be met by fallbacks",
    caughtBy: "distinct-copies",
    seeds: 100,
    limits: { style: "aimed" },
    createHook: standInsPromoted,
  },
  {
    name: "removed-data-forgotten",
    about: "a removed node becomes a member again with its old data",
    story: "a Cassandra node that was away for longer than gc_grace_seconds brings deleted data " +
      "back: the other nodes have dropped their tombstones",
    caughtBy: "removed-stay-out",
    seeds: 150,
    limits: { kinds: ["remove", "return", "join"] },
    createHook: removedDataForgotten,
  },
  {
    name: "silence-counts-as-caught-up",
    about: "a node with an empty disk treats an owner that does not answer as one without data",
    story: "a server whose disk was cleared can form a majority with a peer that lags behind, " +
      "without the committed data. Storage faults can make ZooKeeper lose data too (Alagappan " +
      "et al., FAST 2018)",
    caughtBy: "quorum-reads",
    seeds: 1,
    scenario: replacedDiskFirst,
    createHook: silenceCountsAsCaughtUp,
  },
  {
    name: "old-disk-trusted",
    about: "a node whose disk was restored from a backup continues as if nothing were missing",
    story: "an Active Directory domain controller that was restored from a snapshot reused its " +
      "change numbers, and the others ignored those changes. VM-GenerationID was introduced to " +
      "detect this (2012)",
    caughtBy: "quorum-reads",
    seeds: 1,
    scenario: olderDisk,
    createHook: oldDiskTrusted,
  },
  {
    name: "left-with-hint",
    about: "a leaving node does not wait for a hint that it has accepted and is still storing",
    story:
      "a node that has left is switched off. The write that it acknowledged for a node that was " +
      "down is then on no disk, as when an instance is scaled in before its queue is empty",
    caughtBy: "no-lost-write",
    seeds: 1,
    scenario: hintOnItsWay,
    createHook: leftWithHint,
  },
  {
    name: "incarnation-forgotten",
    about:
      "a node with a new disk starts its incarnations anew, below those that its peers remember",
    story: "Cassandra's nodes ignored the gossip of a restarted peer if its generation was over " +
      "a year higher than the one that they remembered (CASSANDRA-10969)",
    caughtBy: "convergence",
    seeds: 20,
    limits: { kinds: ["wipe", "restart"] },
    createHook: incarnationForgotten,
  },
];
