/** Mutants that lose a write, revive a deleted one or hide a loss when two things go wrong at once. */
import type { OrphanedReplicas } from "../../dynamo/membership/orphaned_replicas.ts";
import { LocalRecords } from "../../dynamo/records/local_records.ts";
import { DiskAge } from "../../dynamo/recovery/disk_age.ts";
import { RecoveryDriver } from "../../dynamo/recovery/recovery_driver.ts";
import { ReapAnswers } from "../../dynamo/repair/reap_answers.ts";
import { Reaping } from "../../dynamo/repair/reaping.ts";
import type { Mutant } from "./mutant.ts";
import { alterReplica, whileReplaced } from "./patches.ts";

export const LOSS_MUTANTS: readonly Mutant[] = [
  {
    name: "copy-goes-with-hint",
    about: "a stand-in deletes its copy as soon as one owner has stored it",
    story: "An expired hint goes to an owner that has the write already. Two copies become one, " +
      "and one lost disk loses a write that was acknowledged with W=2.",
    caughtBy: "kept-copies",
    seeds: 40,
    limits: { style: "aimed", kinds: ["crash", "wipe"] },
    createHook: () =>
      alterReplica(({ parts: { orphanedReplicas } }) => {
        orphanedReplicas.onHintDone = function (this: OrphanedReplicas, key, siblings) {
          const node = this["node"];
          const { digest } = this["copyOf"]({ key, siblings }, 0);
          node.records.change(key, { kind: "let-go", digest }, node.out);
        };
      }),
  },
  {
    name: "empty-disks-agree",
    about: "a disk is complete once it has copied from the other owners, even from empty ones",
    story: "Three nodes start before their volumes are mounted. They refill each other with " +
      "nothing, and call every key that only they own absent.",
    caughtBy: "honest-absence",
    seeds: 40,
    limits: { style: "aimed", kinds: ["unmount", "wipe"] },
    createHook: () =>
      alterReplica(({ parts: { recoveryDriver } }) => {
        recoveryDriver.onRangeMerged = function (this: RecoveryDriver, start, owner) {
          RecoveryDriver.prototype.onRangeMerged.call(this, start, owner, true);
        };
      }),
  },
  {
    name: "loss-unreported",
    about: "a node does not tell which of its ranges were never complete",
    story: "Every member is up and ready, so the cluster is called healthy, and nobody looks for " +
      "the missing disks.",
    caughtBy: "honest-health",
    seeds: 40,
    limits: { style: "aimed", kinds: ["unmount", "wipe"] },
    createHook: () =>
      alterReplica(({ node: { past } }) => {
        Object.defineProperty(past, "neverComplete", { value: [], enumerable: true });
      }),
  },
  {
    name: "eras-pass-a-loss",
    about: "tombstones are reaped while a range is lost",
    story: "Two eras later the missing disks return. They are set aside as outdated, with the " +
      "only copies of their keys.",
    caughtBy: "honest-health",
    seeds: 40,
    limits: { style: "aimed", kinds: ["unmount", "wipe"] },
    createHook: () =>
      alterReplica(({ parts: { reaping } }) => {
        reaping["markNext"] = function (this: Reaping) {
          const mark = () => Reaping.prototype["markNext"].call(this);
          whileReplaced(this["node"].past, "neverComplete", [], mark);
        };
        reaping.answers.onMark = function (this: ReapAnswers, asker, request) {
          const answer = () => ReapAnswers.prototype.onMark.call(this, asker, request);
          whileReplaced(this["node"].past, "neverComplete", [], answer);
        };
      }),
  },
  {
    name: "ranges-inherited",
    about: "a node that is admitted again keeps the ranges of its id, and does not copy them",
    story: "A dead node is removed, rebuilt and admitted before the removal has ended. Its empty " +
      "disk counts for strict reads.",
    caughtBy: "honest-health",
    seeds: 250,
    limits: { style: "aimed", kinds: ["crash", "remove", "return"] },
    createHook: () =>
      alterReplica(({ node: { past, boot } }) => {
        if (boot.condition === undefined && boot.membership !== undefined) past["starts"].clear();
      }),
  },
  {
    name: "full-means-absent",
    about: "a replica that refuses new keys says that they are absent",
    story: "Two owners are at their limit of keys, and stand-ins take their copies. A read hears " +
      "from these two first, and says 404.",
    caughtBy: "honest-absence",
    seeds: 40,
    limits: { style: "aimed", kinds: ["key-limit"] },
    createHook: () =>
      alterReplica(({ node: { records } }) => {
        records.onLoaded = function (this: LocalRecords, id, record, out) {
          return LocalRecords.prototype.onLoaded.call(this, id, record, out);
        };
      }),
  },
  {
    name: "removed-disk-ages",
    about: "the disk of a removed node adopts the cluster's era",
    story: "An old directory is started while its id is removed. From then on it looks recent, " +
      "and brings deleted keys back when the id is a member's again.",
    caughtBy: "deleted-stays-deleted",
    seeds: 40,
    limits: { style: "old-directory" },
    createHook: () =>
      alterReplica(({ node: { diskAge } }) => {
        diskAge["statusAfter"] = () => "member";
        diskAge.clear = function (this: DiskAge) {
          DiskAge.prototype.clear.call(this, true);
        };
      }),
  },
  {
    name: "half-filled-is-new",
    about: "a directory that was never complete is taken for a new one, however old it is",
    story: "A refill is given up, and its directory is used again after a reaping. The keys that " +
      "it had copied by then come back, although they were deleted.",
    caughtBy: "deleted-stays-deleted",
    seeds: 40,
    limits: { style: "half-filled-directory" },
    createHook: () =>
      alterReplica(({ node: { diskAge, boot, membership } }) => {
        if (boot.condition === "recovering" && membership.era === 0) diskAge.clear(true);
      }),
  },
  {
    name: "left-with-ranges",
    about: "a node believes that it has left, although it owns ranges",
    story: "The entry of an earlier node with its id wins over its own. It says that it can be " +
      "stopped, with the only copies of its keys.",
    caughtBy: "convergence",
    seeds: 40,
    limits: { style: "return-unheard" },
    createHook: () =>
      alterReplica(({ parts: { acts } }) => {
        acts["stayUntilDone"] = () => {};
      }),
  },
];
