/**
 * Tests that a register writer skips epochs only from registers that the other owners confirmed.
 */
import assert from "node:assert/strict";
import { confirm, learn, started, tick } from "../../../tests/core/range_harness.ts";
import { changeBy, ReplicaHarness } from "../../../tests/core/replica_harness.ts";

/** Sets up a range with three owners, whose first part is 200 epochs ahead of its second part. */
function unevenParts() {
  const config = { partitioning: "random-tokens", tokensPerNode: 4 } as const;
  const { ring } = new ReplicaHarness("n1", config).replica;
  const whole = ring.register(3);
  const middle = whole.start.slice(0, 16) + "f".repeat(16);
  const state = { members: [], tokens: [], registers: [{ ...whole, end: middle, epoch: 201 }] };
  const [first = "", second = "", third = ""] = whole.owners;
  return { writer: started(first, config), owner: started(second, config), third, middle, state };
}

Deno.test("confirmations: a part that is far behind catches up in strides, each confirmed by all owners", () => {
  const { writer, third, middle, state } = unevenParts();
  const epoch = () => writer.replica.ring.epochOf(writer.replica.ring.rangeAt(middle));
  learn(writer, state);
  const epochs = [undefined, undefined, third, undefined].map((silent) => {
    for (let ticks = 0; ticks < 3; ticks++) tick(writer);
    confirm(writer, silent);
    return epoch();
  });
  assert.deepEqual(epochs, [52, 103, 103, 103]);
  for (let ticks = 0; ticks < 60; ticks++) confirm(writer);
  assert.equal(epoch(), 202, "the silent owner is asked again");
});

Deno.test("confirmations: an owner confirms registers once they are durable, and none of a removed writer", () => {
  const { writer: { replica: { self: writer } }, owner, state } = unevenParts();
  const request = { method: "range.confirm", state } as const;
  assert.equal(owner.asked(writer, request), undefined);
  owner.saved();
  assert.deepEqual(owner.one("respond").reply, { status: "stored" });
  learn(owner, changeBy({ kind: "remove", node: writer }, owner.replica.membership));
  assert.equal(owner.asked(writer, request)?.status, "error");
});
