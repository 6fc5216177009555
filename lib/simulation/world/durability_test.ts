/** Tests which messages are reported as sent before their content was durable. */
import assert from "node:assert/strict";
import type { MemberEntry, MembershipState } from "../../dynamo/membership/membership_state.ts";
import type { Token } from "../../dynamo/ring/ring_state.ts";
import type { SimulatedDisk } from "./disk.ts";
import { notYetDurable } from "./durability.ts";

const entry = (dataId: string, version: number, epochsFrom?: number): MemberEntry => ({
  member: { id: "n2", url: "http://n2", weight: 1, dataId },
  memberStatus: "member",
  version,
  ...(epochsFrom === undefined ? {} : { epochsFrom }),
});
const stateWith = (member: MemberEntry): MembershipState => ({
  members: [member],
  tokens: [],
  registers: [],
});

function whyNotDurable(state: MembershipState, stored: MembershipState): string | null | undefined {
  const request = { method: "membership", state } as const;
  const call = { kind: "call", id: 1, to: "n3", request, timeoutMs: 100 } as const;
  const disk = { document: { state: stored, marks: [] } };
  return notYetDurable("n1", call, null, disk as unknown as SimulatedDisk);
}

Deno.test("durability: a member's entry may be told until another one has won, and after that", () => {
  const whyNot = (told: MemberEntry, stored: MemberEntry) =>
    whyNotDurable(stateWith(told), stateWith(stored));
  assert.equal(whyNot(entry("d2", 3), entry("d2", 3)), null);
  assert.equal(whyNot(entry("d3", 3), entry("d2", 3)), null, "it was there, and d2 has won since");
  assert.equal(whyNot(entry("d3", 3), entry("d2", 4)), null);
  assert.match(whyNot(entry("d2", 3), entry("d3", 3)) ?? "", /version 3 of member n2 with d2/);
  assert.match(whyNot(entry("d2", 4), entry("d2", 3)) ?? "", /version 4/);
  assert.match(whyNot(entry("d2", 3, 401), entry("d2", 3)) ?? "", /version 3/);
});

Deno.test("durability: of two owners planned for a token at once, the one that wins must be stored", () => {
  const position = "8".padEnd(32, "0");
  const ownedBy = (owner: string, epoch = 2): MembershipState => {
    const token: Token = { position, owner, epoch };
    return { members: [], tokens: [token], registers: [] };
  };
  assert.equal(whyNotDurable(ownedBy("n1"), ownedBy("n1")), null);
  assert.equal(whyNotDurable(ownedBy("n2"), ownedBy("n1")), null, "n1 has won since");
  assert.match(whyNotDurable(ownedBy("n1"), ownedBy("n2")) ?? "", /epoch 2 of the token/);
  assert.match(whyNotDurable(ownedBy("n2", 3), ownedBy("n1")) ?? "", /epoch 3 of the token/);
});
