/** Mutants that break a restore of all nodes from snapshots. */
import { Recovery } from "../../dynamo/recovery/recovery.ts";
import { Restore } from "../../dynamo/recovery/restore.ts";
import type { Mutant } from "./mutant.ts";
import { alterReplica, whileReplaced } from "./patches.ts";

/** The checker and the search that expose every mutant of this file. */
const SEARCH = { caughtBy: "snapshots-hold", seeds: 150, limits: { style: "snapshots" } } as const;

export const RESTORE_MUTANTS: readonly Mutant[] = [
  {
    ...SEARCH,
    name: "restore-waits-for-most",
    about: "a restore goes on without the last member to come",
    story:
      "One machine boots slowly. Its snapshot is then outdated, and is set aside with writes " +
      "that no other snapshot may have.",
    createHook: () =>
      alterReplica(({ parts: { recoveryDriver: { restore } } }) => {
        restore["advance"] = function (this: Restore, name) {
          const node = this["node"];
          const peers = node.peers.filter((id) => id !== this.waitingFor[0]);
          whileReplaced(node, "peers", peers, () => Restore.prototype["advance"].call(this, name));
        };
      }),
  },
  {
    ...SEARCH,
    name: "restore-repeats-its-era",
    about: "a restore raises the era by a fixed amount",
    story: "The same snapshots are restored twice, and get the same era. A disk of the first " +
      "attempt passes for a recent one, and brings back the writes that the second was to undo.",
    createHook: () =>
      alterReplica(({ parts: { recoveryDriver: { restore } } }) => {
        restore["eraFor"] = function (this: Restore, name, states) {
          return { ...Restore.prototype["eraFor"].call(this, name, states), era: 1_000_000 };
        };
      }),
  },
  {
    ...SEARCH,
    name: "snapshots-uncompared",
    about: "a snapshot counts for reads before it was compared with the others",
    story: "The earliest snapshot lacks what the later ones have. Reads return a value, and then " +
      "the one that it had replaced, while the cluster calls itself healthy.",
    createHook: () =>
      alterReplica(({ node: { recovery } }) => {
        recovery.apply = function (this: Recovery, event) {
          return event.kind === "joined-restore" ? [] : Recovery.prototype.apply.call(this, event);
        };
      }),
  },
];
