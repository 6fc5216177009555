import assert from "node:assert/strict";
import { changeBy, ReplicaHarness } from "../../../tests/core/replica_harness.ts";
import { Membership } from "../membership/membership.ts";
import type { MemberEntry, MembershipState } from "../membership/membership_state.ts";
import type { NodeContext } from "../node_context.ts";
import { RollCall } from "./roll_call.ts";
import { onCompared, registerEpochs, unawareOf } from "./registration.ts";

const { initialConfig } = new ReplicaHarness("n1").replica;

/** Sets up n1 with `changes` in its membership entry, by default an `epochsFrom` of 500. */
function registered(changes: Partial<MemberEntry> = { epochsFrom: 500 }) {
  const membership = new Membership(initialConfig, "n1");
  const own = membership.entry("n1") as MemberEntry;
  const members = [{ ...own, version: own.version + 1, ...changes }];
  membership.merge({ members, tokens: [], registers: [] });
  const recovery = { rollCall: new RollCall(), entryHolders: new Map(), isUnregistered: false };
  const node = {
    membership,
    recovery,
    registry: { learn: (state: MembershipState) => membership.merge(state) },
    self: "n1",
    ring: membership.ring,
    peers: membership.peers,
    get isMember() {
      return membership.isActive("n1");
    },
  };
  return { membership, recovery, node: node as unknown as NodeContext };
}

Deno.test("registration: who answers after it was removed is not counted among those who know", () => {
  const { membership, recovery, node } = registered();
  membership.merge(changeBy({ kind: "remove", node: "n3" }, membership));
  for (const peer of ["n2", "n3"]) onCompared(node, peer, 500, []);
  assert.deepEqual([...recovery.entryHolders.keys()], ["n2"]);
});

Deno.test("registration: who was told of an earlier entry, or of none, does not know the present one", () => {
  for (const [changes, told] of [[{}, undefined], [{ epochsFrom: 500 }, 400]] as const) {
    const { recovery, node } = registered(changes);
    onCompared(node, "n2", told, []);
    assert.deepEqual([...recovery.entryHolders.keys()], []);
  }
});

Deno.test("registration: after another loss of the disk, all others have to hear of the new entry", () => {
  const { membership, node } = registered();
  const heard = new Set(["n2", "n3", "n4", "n5"]);
  for (const peer of heard) onCompared(node, peer, 500, []);
  assert.deepEqual(unawareOf(node), []);
  registerEpochs(node);
  assert.ok((membership.entry("n1")?.epochsFrom ?? 0) > 500);
  assert.deepEqual(unawareOf(node).toSorted(), [...heard]);
  membership.merge(changeBy({ kind: "remove", node: "n1" }, membership));
  assert.deepEqual(unawareOf(node), [], "a removed node tells nobody");
});

Deno.test("registration: a higher bound that a peer reports must be stored by all others too", () => {
  const { membership, node } = registered();
  const heard = ["n2", "n3", "n4", "n5"];
  for (const peer of heard) onCompared(node, peer, 500, []);
  const members = [{ ...membership.entry("n1") as MemberEntry, epochsFrom: 900 }];
  membership.merge({ members, tokens: [], registers: [] });
  assert.deepEqual(unawareOf(node).toSorted(), heard);
  onCompared(node, "n2", 900, []);
  assert.deepEqual(unawareOf(node).toSorted(), heard.slice(1));
});
