/** Mutants that lose a write, revive a deleted one or hide a loss when two things go wrong at once. */
import type { OrphanedReplicas } from "../../dynamo/membership/orphaned_replicas.ts";
import { LocalRecords } from "../../dynamo/records/local_records.ts";
import { Copying } from "../../dynamo/recovery/copying.ts";
import { Holdings } from "../../dynamo/recovery/holdings.ts";
import { lifeOfDirectory } from "../../dynamo/recovery/lives.ts";
import { Recovery } from "../../dynamo/recovery/recovery.ts";
import { parseScenario } from "../scenario/scenario.ts";
import type { Mutant } from "./mutant.ts";
import { alterReplica } from "./patches.ts";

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
      "nothing, and the ranges that only they own do not count as lost.",
    caughtBy: "honest-health",
    seeds: 40,
    limits: { style: "aimed", kinds: ["unmount", "wipe"] },
    createHook: () =>
      alterReplica(({ node: { recovery: { holdings } } }) => {
        holdings.onMerged = function (this: Holdings, start, owner, _isComplete, seen) {
          Holdings.prototype.onMerged.call(this, start, owner, true, seen);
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
      alterReplica(({ node: { recovery: { holdings } } }) => {
        Object.defineProperty(holdings, "neverComplete", { value: [], enumerable: true });
      }),
  },
  {
    name: "missing-disks-uncounted",
    about: "a node that copies a range again does not count the other disks that are missing",
    story:
      "Two nodes start before their volumes are mounted, and are refilled by a third that has " +
      "lagged. The cluster is healthy, and acknowledged keys are absent.",
    caughtBy: "honest-health",
    seeds: 40,
    limits: { style: "aimed", kinds: ["unmount", "wipe"] },
    createHook: () =>
      alterReplica(({ parts: { recoveryDriver: { copying } } }) => {
        copying.count = () => {};
      }),
  },
  {
    name: "only-owners-counted",
    about: "missing disks are counted only among the owners of one range",
    story:
      "A zone is cut off, accepts sloppy writes, and loses its two disks. They share no range, " +
      "so the cluster is healthy, and the keys are absent.",
    caughtBy: "honest-health",
    seeds: 1,
    scenario: (seed) =>
      parseScenario({
        seed,
        nodes: [..."aabc"].map((zone, i) => ({ id: `n${i + 1}`, zone })),
        config: { partitions: 8, sloppy: true, gossipIntervalMs: 200 },
        durationMs: 5_000,
        endWhenIdle: false,
        faults: ["n1", "n2"].map((node) => ({ kind: "wipe", atMs: 1_000, node, downMs: 100 })),
      }),
    createHook: () =>
      alterReplica(({ node: { recovery: { doubts } } }) => {
        doubts.raiseWithoutRanges = () => false;
      }),
  },
  {
    name: "doubt-means-absent",
    about: "a get that finds no value in a range in doubt calls the key absent",
    story: "Two disks are replaced at once. The third owner has missed some writes, and their " +
      "keys answer 404, so the application creates them anew.",
    caughtBy: "honest-absence",
    seeds: 1,
    scenario: (seed) =>
      parseScenario({
        seed,
        nodes: 3,
        config: { partitions: 8, gossipIntervalMs: 200 },
        durationMs: 5_000,
        workload: { acts: { get: 1, put: 1 }, keys: 1_000, think: "50" },
        faults: ["n1", "n2"].map((node) => ({ kind: "wipe", atMs: 1_000, node, downMs: 100 })),
      }),
    createHook: () =>
      alterReplica(({ node: { recovery: { doubts } } }) => {
        doubts.covers = () => false;
      }),
  },
  {
    name: "doubt-for-one-disk",
    about: "a node counts an owner that is down as a missing disk",
    story: "One disk is replaced while another node restarts. No write is in danger, but reaping " +
      "stops until somebody accepts a loss, and soon everybody accepts without reading.",
    caughtBy: "honest-health",
    seeds: 40,
    limits: { style: "aimed", kinds: ["crash", "wipe"] },
    createHook: () =>
      alterReplica(({ parts: { recoveryDriver: { copying } } }) => {
        copying.count = function (this: Copying, range, seen) {
          const { liveness, recovery: { holdings } } = this["node"];
          const down = holdings.othersAt(range.start).filter((id) => !liveness.isUp(id));
          const disks = down.map((id) => ({ id, ...lifeOfDirectory() }));
          Copying.prototype.count.call(this, range, [...seen, ...disks]);
        };
      }),
  },
  {
    name: "eras-pass-a-loss",
    about: "tombstones are reaped while a range is lost or in doubt",
    story: "Two eras later the missing disks return. They are set aside as outdated, with the " +
      "only copies of their keys.",
    caughtBy: "honest-health",
    seeds: 40,
    limits: { style: "aimed", kinds: ["unmount", "wipe"] },
    createHook: () =>
      alterReplica(({ node: { recovery } }) => {
        recovery.holdsErasBack = () => false;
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
      alterReplica(({ node: { recovery: { holdings }, boot } }) => {
        if (boot.condition !== undefined || boot.membership === undefined) return;
        for (const start of holdings.neverComplete) holdings.setComplete(start, true);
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
      alterReplica(({ node: { recovery }, parts: { recoveryDriver: { age } } }) => {
        age["statusAfter"] = () => "member";
        recovery.apply = function (this: Recovery, event) {
          const given = event.kind === "cleared" ? { ...event, isEmpty: true } : event;
          return Recovery.prototype.apply.call(this, given);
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
      alterReplica(({ node: { recovery, boot, membership } }) => {
        if (boot.condition !== "recovering" || membership.era > 0) return;
        recovery["current"] = { ...recovery.trust, age: "new" };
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
