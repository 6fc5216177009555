import assert from "node:assert/strict";
import { Outbox } from "../outbox.ts";
import type { Version } from "../versions/versions.ts";
import { ReplicaResponses } from "./replica_responses.ts";

const HELD: Version = { value: "eA==", contentType: "", dot: ["w", 7], clock: [], stampUs: 0 };

Deno.test("responses: whom a request has asked, who answered, and when", () => {
  const responses = new ReplicaResponses(1_000, new Outbox());
  responses.add({ node: "a", primary: true, slot: 0 }, 1_010);
  responses.add({ node: "b", primary: true, slot: 1 }, 1_020);
  responses.add({ node: "c", primary: true, slot: 2 }, 1_020);
  responses.add({ node: "d", primary: false, slot: null }, 1_500);
  const primaries = () => [responses.pendingPrimaries, responses.passedOverPrimaries];

  assert.equal(responses.nextPassOverAt(100), 1_110);
  assert.deepEqual(responses.passOver(100, 1_109), []);
  assert.deepEqual(responses.passOver(100, 1_110), ["a"]);
  assert.deepEqual(responses.passOver(100, 1_110), [], "it is passed over once");
  assert.equal(responses.nextPassOverAt(100), 1_120);
  assert.deepEqual(primaries(), [3, 1]);
  responses.answer("a", [HELD], 1_200);
  assert.deepEqual(responses.answerers, ["a"], "a late answer still counts");
  responses.answer("a", [], 1_300);
  assert.deepEqual(responses.answerers, ["a"], "a second answer does not");
  assert.deepEqual(primaries(), [2, 0]);

  responses.fail("b", "gone", 1_250);
  responses.fail("b", "gone again", 1_270);
  responses.fail("c", "copying", 1_260, true);
  assert.deepEqual(responses.recoveries, ["copying"]);
  assert.deepEqual([responses.isPending("d"), responses.isPending("a")], [true, false]);
  assert.deepEqual([responses.silent(), responses.missing()], [["d"], ["b", "c", "d"]]);

  assert.deepEqual(responses.passOver(100, 2_000), ["d"]);
  assert.equal(responses.nextPassOverAt(100), null);
  assert.deepEqual(primaries(), [0, 0], "a stand-in is no primary");
  responses.answer("d", [], 2_100);
  const { answered, answeredPrimaries, emptyStandIns, pending } = responses;
  assert.deepEqual(
    { answered, answeredPrimaries, emptyStandIns, pending },
    { answered: 2, answeredPrimaries: 1, emptyStandIns: 1, pending: 0 },
  );
  assert.deepEqual(responses.primariesWithout([]), ["a"]);
  assert.deepEqual(responses.primariesWithout([HELD]), [], "stand-ins are not repaired");
  assert.deepEqual(responses.traces(), [
    {
      node: "a",
      primary: true,
      outcome: "answered",
      sentUs: 10,
      answeredUs: 200,
      dots: [["w", 7]],
    },
    { node: "b", primary: true, outcome: "failed", sentUs: 20, answeredUs: 250, reason: "gone" },
    { node: "c", primary: true, outcome: "failed", sentUs: 20, answeredUs: 260, reason: "copying" },
    { node: "d", primary: false, outcome: "answered", sentUs: 500, answeredUs: 1_100, dots: [] },
  ]);
});
