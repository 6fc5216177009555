/**
 * Mutants of range ownership that no assert can detect, because each node by itself acts
 * consistently. They change which node may advance a range's register, which copies a quorum counts
 * while owners change, and what nodes keep or forget after such a change.
 */
import { LocalOwnership } from "../../dynamo/context/local_ownership.ts";
import type { RegisterWriter } from "../../dynamo/membership/register_writer.ts";
import { Placement } from "../../dynamo/ring/placement.ts";
import type { Ring } from "../../dynamo/ring/ring.ts";
import type { NodeId } from "../../dynamo/types/ids.ts";
import { stateless } from "../world/fault_hook.ts";
import { alterReplica, whileReplaced } from "./patches.ts";

/**
 * Mutant: while a range's register writer seems to be down, the next owner advances the register.
 */
export const registerWriterReplaced = () =>
  alterReplica(({ parts: { registerWriter } }) => {
    registerWriter.registerWriterOf = function (this: RegisterWriter, range: number): NodeId {
      const node = this["node"];
      const { ring, membership, self } = node;
      const isFit = (id: NodeId) =>
        membership.memberStatus(id) !== "removed" && node.liveness.isUp(id);
      return ring.primaries(range).find(isFit) ?? self;
    };
  });

/** Mutant: ranges that were split by membership changes are never joined again. */
export const rangesStayCut = () =>
  alterReplica(({ parts: { registerWriter } }) => {
    registerWriter["joinable"] = () => [];
  });

/** Mutant: a node keeps its gossip state about former members for ever. */
export const formerMembersKept = () =>
  alterReplica(({ parts: { gossipDriver } }) => {
    gossipDriver["gossip"].keepOnly = () => {};
  });

/** Mutant: a restarted node forgets which ranges it has fenced. */
export const fenceForgotten = () =>
  stateless({
    boot: (boot) => {
      const { membership } = boot;
      if (membership === undefined) return boot;
      const marks = membership.marks.filter(({ mark }) => mark !== "fenced");
      return { ...boot, membership: { ...membership, marks } };
    },
  });

/** Returns a hook that applies `alter` to the {@link Placement} of each request. */
function alterPlacement(alter: (placement: Placement) => void) {
  return alterReplica(({ node }) => {
    node.ownership.placement = function (this: LocalOwnership, key: string, sloppy: boolean) {
      const placement = LocalOwnership.prototype.placement.call(this, key, sloppy);
      alter(placement);
      return placement;
    };
  });
}

/**
 * Mutant: when a former owner refuses a write, any new owner may replace it, even the successor of
 * a different owner.
 */
export const successorsConfused = () =>
  alterPlacement((placement) => {
    placement.successorOf = function (this: Placement, node: NodeId, ring: Ring, range: number) {
      const owners = ring.primaries(range);
      const heir = owners.find((id) =>
        !this["primaries"].includes(id) && !this["places"].some((place) => place.node === id)
      );
      const numbers = owners.map((id) => id === heir ? this["slotOf"](node) ?? -1 : -1);
      const replace = () => Placement.prototype.successorOf.call(this, node, ring, range);
      return whileReplaced(ring, "slots", () => numbers, replace);
    };
  });

/** Mutant: once the owners of a range have changed, a stand-in counts as an owner. */
export const standInsPromoted = () =>
  alterPlacement((placement) => {
    placement["take"] = function (this: Placement, node, standsInFor) {
      const place = Placement.prototype["take"].call(this, node, standsInFor);
      if (this["ring"].epochOf(this["range"]) === 1) return place;
      const promoted = { ...place, primary: true };
      this["places"].splice(-1, 1, promoted);
      return promoted;
    };
  });
