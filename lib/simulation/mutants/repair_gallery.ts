/** Mutants of repair: hints, read repair, anti-entropy and reaping. */
import type { Mutant } from "./mutant.ts";
import {
  branchSkipped,
  hintDeletedEarly,
  hintDropped,
  hintDroppedAtBound,
  reapedAtOnce,
  receiverUncapped,
  repairOverwrites,
  treesAgree,
} from "./node_mutants.ts";

import {
  agreedUnseen,
  droppedUnmarked,
  eraNeverBegins,
  oldBackupUsed,
  oldCopiesAccepted,
  pastKept,
  reapedWhileMoving,
  unknownChangeIgnored,
  watchOutlivesFailedStore,
} from "./reaping_mutants.ts";
import {
  backupBeforeReaping,
  hintDeliveriesLost,
  hintsAtBound,
  lateCopies,
  missedDeletes,
  oldValueOnItsWay,
} from "./scenarios.ts";

export const REPAIR_MUTANTS: readonly Mutant[] = [
  {
    name: "repair-overwrites",
    about: "read repair replaces a replica's record instead of merging with it",
    story:
      "Redis Sentinel copied one replica over another when a partition healed. Jepsen found 56% " +
      "of the acknowledged writes lost (2013)",
    caughtBy: "no-lost-write",
    seeds: 200,
    createHook: repairOverwrites,
  },
  {
    name: "hint-dropped",
    about: "a fallback stores a write, but forgets which node it is for",
    story: "Cassandra stops keeping hints for a node after three hours by default. The node then " +
      "lacks later writes until an operator runs a repair",
    caughtBy: "no-lost-write",
    seeds: 1,
    scenario: hintDeliveriesLost,
    createHook: hintDropped,
  },
  {
    name: "hint-dropped-at-bound",
    about: "a node at its limit of hints acknowledges one more and drops it",
    story:
      "Cassandra 4.1 can limit the hints for a host (max_hints_size_per_host). Writes beyond " +
      "the limit get no hint, so the host lacks them until an operator runs a repair",
    caughtBy: "honest-replies",
    seeds: 1,
    scenario: hintsAtBound,
    createHook: hintDroppedAtBound,
  },
  {
    name: "hint-deleted-early",
    about: "a hint is deleted when it is sent, not when its owner has stored it",
    story:
      "ScyllaDB could treat a file of hints as completely sent, and delete it, although some " +
      "hints had failed (scylladb#15110, 2023)",
    caughtBy: "no-lost-write",
    seeds: 1,
    scenario: hintDeliveriesLost,
    createHook: hintDeletedEarly,
  },
  {
    name: "receiver-uncapped",
    about: "nodes limit the hints that they send, but not the hints that they receive",
    story: "Cassandra divides its hint throttle by the number of nodes. Otherwise all holders " +
      "together would overload a node that has just returned",
    caughtBy: "bounds",
    seeds: 200,
    limits: { kinds: ["crash", "kill", "pause"] },
    createHook: receiverUncapped,
  },
  {
    name: "branch-skipped",
    about: "half of the children of a Merkle tree node are never compared",
    story: "in Ferrosa, equal hashes cancelled each other out, so a whole subtree could look " +
      "empty. Repair could then report success and send nothing, although rows were missing " +
      "(ferrosa#339)",
    caughtBy: "convergence",
    seeds: 200,
    createHook: branchSkipped,
  },
  {
    name: "trees-agree",
    about: "anti-entropy is always told that no Merkle trees differ",
    story: "a safety net that is never tested may fail when it is needed. In January 2017 " +
      "GitLab found that none of its five kinds of backup and replication worked reliably",
    caughtBy: "convergence",
    seeds: 200,
    createHook: treesAgree,
  },
  {
    name: "doubt-forgotten",
    about: "when a store has failed, the Merkle tree is not checked against the disk",
    story:
      "Riak keeps its hash trees apart from the data, and the two can drift apart. So it throws " +
      "each tree away after a week and builds it again",
    caughtBy: "true-trees",
    seeds: 200,
    limits: { kinds: ["disk-failing", "disk-full", "disk-corrupt"] },
    createHook: unknownChangeIgnored,
  },
  {
    name: "reaped-at-once",
    about: "a delete leaves no tombstone: the key is removed at once",
    story: "Riak's delete_mode can reap tombstones at once. Its manual advises keeping them if " +
      "deleted keys are written again, because deleted objects may return",
    caughtBy: "deleted-stays-deleted",
    seeds: 200,
    createHook: reapedAtOnce,
  },
  {
    name: "agreed-unseen",
    about: "a member agrees to the removal of a tombstone without looking at what it holds",
    story: "Cassandra drops tombstones after gc_grace_seconds, whether or not all replicas have " +
      "them. If no repair has run by then, a replica that missed the delete revives the value",
    caughtBy: "deleted-stays-deleted",
    seeds: 1,
    scenario: missedDeletes,
    createHook: agreedUnseen,
  },
  {
    name: "dropped-unmarked",
    about:
      "a tombstone is dropped when all members have agreed once, while copies are on their way",
    story: "ScyllaDB removed tombstones after a repair although writes in a batch log were still " +
      "pending. Replayed later, they could bring deleted rows back (scylladb#24415)",
    caughtBy: "deleted-stays-deleted",
    seeds: 1,
    scenario: lateCopies,
    createHook: droppedUnmarked,
  },
  {
    name: "watch-outlives-failed-store",
    about:
      "a member tells the reaping node that a key is unchanged, although a store of it has failed",
    story:
      "A store that reports an error may still reach the disk. If it was that of a late hint, " +
      "the stand-in keeps a deleted value while the owners drop its tombstone",
    caughtBy: "deleted-stays-deleted",
    seeds: 500,
    limits: { style: "aimed" },
    createHook: watchOutlivesFailedStore,
  },
  {
    name: "old-copies-accepted",
    about: "a node stores what was read long ago, although its tombstone may have been reaped",
    story: "a report on ScyllaDB suspects that a node that was down can replay its hints after " +
      "the tombstones are gone, and so bring deleted data back (scylladb#23712)",
    caughtBy: "deleted-stays-deleted",
    seeds: 1,
    scenario: lateCopies,
    createHook: oldCopiesAccepted,
  },
  {
    name: "old-backup-used",
    about: "a node goes on with a backup that is older than the last reaping of tombstones",
    story: "this project had the bug. The restored node had values whose tombstones were gone, " +
      "and repairs copied them to the other owners",
    caughtBy: "deleted-stays-deleted",
    seeds: 1,
    scenario: backupBeforeReaping,
    createHook: oldBackupUsed,
  },
  {
    name: "reaped-while-moving",
    about:
      "a tombstone is dropped while its range changes owners, after one question to each member",
    story:
      "this project had the bug. The receiver of a range said that it had nothing, copied the old " +
      "value from an owner that had missed the delete, and brought it back",
    caughtBy: "quorum-reads",
    seeds: 1,
    scenario: oldValueOnItsWay,
    createHook: reapedWhileMoving,
  },
  {
    name: "era-never-begins",
    about: "whoever reaps waits for a new era, and nobody begins one",
    story: "a database that never removes tombstones reads them all: Cassandra refuses queries " +
      "that meet more than 100,000 of them (tombstone_failure_threshold)",
    caughtBy: "tombstones-go",
    seeds: 1,
    scenario: missedDeletes,
    createHook: eraNeverBegins,
  },
  {
    name: "past-kept",
    about: "the clock of a key keeps an entry for every start of a node that has written it",
    story: "vector clocks grow with every client or node that writes a key, so Riak prunes " +
      "them. A pruned clock can make an old version look like a sibling",
    caughtBy: "bounds",
    seeds: 60,
    limits: { style: "aimed" },
    createHook: pastKept,
  },
];
