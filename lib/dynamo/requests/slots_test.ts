/** Tests that a quorum counts an owner and its successor as one copy. */
import assert from "node:assert/strict";
import { Outbox } from "../outbox.ts";
import { IDS, KEY, ReplicaHarness } from "../../../tests/core/replica_harness.ts";
import { positionOf } from "../ring/position.ts";
import type { RangeRegister } from "../ring/ring_state.ts";
import type { ClientRequest } from "../types/client_messages.ts";
import type { DynamoError } from "../types/errors.ts";
import { ReplicaResponses } from "./replica_responses.ts";

const { ring } = new ReplicaHarness("n1").replica;
const [FIRST = "", SECOND = "", THIRD = ""] = ring.primariesOfKey(KEY);
const [X = "", Y = ""] = IDS.filter((id) => !ring.primariesOfKey(KEY).includes(id));

/** Returns SECOND's refusal of a request, after X has replaced FIRST and Y has replaced SECOND. */
function refusal(slots?: readonly number[], owners = [X, Y, THIRD]): DynamoError {
  const { start, end } = ring.range(ring.rangeAt(positionOf(KEY)));
  const register: RangeRegister = { start, end, owners, epoch: 3 };
  const registers = [slots === undefined ? register : { ...register, slots }];
  return {
    code: "wrong-owner",
    message: "SECOND has given the range up",
    definite: true,
    registers,
  };
}

const PUT = { method: "put", key: KEY, value: "eA==", contentType: "t", context: null } as const;

/** Lets SECOND refuse FIRST's call with `error`, and returns the nodes that FIRST asks instead. */
function askedInstead(error: DynamoError, request: ClientRequest = PUT): string[] {
  const bench = new ReplicaHarness(FIRST);
  bench.step({ kind: "client", id: 1, request: { ...request, sloppy: false } });
  bench.loaded(null);
  for (const { id } of bench.take("store")) bench.step({ kind: "stored", id });
  const calls = bench.take("call");
  assert.deepEqual(calls.map(({ to }) => to), [SECOND, THIRD]);
  bench.step({ kind: "reply", id: calls[0]?.id ?? 0, reply: { status: "error", error } });
  return bench.take("call").filter(({ request: { method } }) => method === calls[0]?.request.method)
    .map(({ to }) => to);
}

Deno.test("slots: when two owners changed, each is replaced by its own successor", () => {
  // X must not be asked: it has inherited the coordinator's copy, which would then count twice.
  assert.deepEqual(askedInstead(refusal()), [Y]);
  assert.deepEqual(askedInstead(refusal(), { method: "get", key: KEY }), [Y]);
});

Deno.test("slots: they tell successors apart, not the order of the owners", () => {
  assert.deepEqual(askedInstead(refusal([1, 0, 2], [Y, X, THIRD])), [Y]);
});

Deno.test("slots: an owner and its successor are one acknowledgement, a stand-in is one more", () => {
  const responses = new ReplicaResponses(0, new Outbox());
  responses.add({ node: "a", primary: true, slot: 0 }, 0);
  responses.add({ node: "successor of a", primary: true, slot: 0 }, 0);
  responses.add({ node: "stand-in", primary: false, slot: null }, 0);
  responses.answer("a", null, 1);
  responses.answer("successor of a", null, 2);
  assert.deepEqual([responses.answered, responses.answeredPrimaries], [1, 1]);
  responses.answer("stand-in", null, 3);
  assert.deepEqual([responses.answered, responses.answeredPrimaries], [2, 1]);
  assert.deepEqual(responses.answerers, ["a", "successor of a", "stand-in"]);
});
