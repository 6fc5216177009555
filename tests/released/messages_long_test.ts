/** Tests the messages of this version, and of the oldest and the newest release. */
import assert from "node:assert/strict";
import { isObject } from "../../nodes/codec/guards.ts";
import { PROJECT } from "../support/sources.ts";
import { samplesOf, testMessages } from "./message_checks.ts";

function withLaterFields(sample) {
  return JSON.parse(
    JSON.stringify(sample),
    (_, part) => isObject(part) ? { ...part, later: 1 } : part,
  );
}

testMessages("long");

Deno.test("what replicas send and store arrives whole, also with fields that are unknown", async () => {
  for (const { sample, receive } of await samplesOf(PROJECT)) {
    for (const each of [sample, withLaterFields(sample)]) assert.deepEqual(receive(each), each);
  }
});
