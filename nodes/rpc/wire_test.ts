/** Tests that one node reads back exactly what another wrote, wherever the stream is split. */
import { deepEqual, equal } from "node:assert/strict";
import { Buffer } from "node:buffer";
import * as fc from "fast-check";
import type { PeerReply, PeerRequest } from "../../lib/dynamo/types/peer_messages.ts";
import { EncodedSiblings } from "../codec/encoded_siblings.ts";
import { type Message, MessageReader, parseMessage, piecesOf } from "./attachments.ts";
import { readReply } from "./client.ts";
import { RPC_BYTES_MAX, RpcWriter } from "./messages.ts";

const RUNS = { numRuns: 600 };
const writer = new RpcWriter(null);

/** Strings with a special meaning to a UTF-8 decoder, the framing, JSON or the message patterns. */
const ODD = [
  ...["\ufeff", "\ufffd", "\u2028", "\0", "\n", "\x1e", "\x1e3\n", '"', "\\", "é", "😀"],
  ...["value", '"value":true', '","siblings":[]}}', ',"result":{"status":"stored"}}', "__proto__"],
];
const unit = fc.oneof(
  fc.constantFrom(...ODD),
  fc.string({ unit: "binary", minLength: 1, maxLength: 1 }),
);
const text = fc.string({ unit, minLength: 1, maxLength: 6 });
const key = fc.oneof(text, fc.stringMatching(/^[a-z]{1,20}$/));
const count = fc.integer({ min: 1, max: Number.MAX_SAFE_INTEGER });
const node = fc.constantFrom("n1", "n2");
const contentType = fc.constantFrom("text/plain", 'a/b; c="value":true', "a/b; c=\\", "value");

/** The sizes cover two limits: attachments from 12,286 bytes, and another encoder from 96 KiB. */
const size = fc.oneof(
  fc.nat(40),
  fc.integer({ min: 12_283, max: 12_290 }),
  fc.constantFrom(1_000, 20_000, 98_303, 98_304),
);
const value = fc.tuple(size, fc.oneof(text, fc.uint8Array({ minLength: 1 })))
  .map(([bytes, pattern]) => Buffer.alloc(bytes, pattern).toString("base64"));
const siblings = fc.array(
  fc.record({ value: fc.option(value), contentType, stampUs: count }),
  { maxLength: 3 },
).map((all) => all.map((version, i) => ({ ...version, dot: ["n1/a/1.1", i + 1], clock: [] })));

/**
 * Generates objects with all fields of `always` and any of `sometimes`. Plain values are constants.
 */
function shape(always: object, sometimes: object = {}): fc.Arbitrary<unknown> {
  const fields = Object.entries({ ...always, ...sometimes })
    .map(([name, each]) => [name, each instanceof fc.Arbitrary ? each : fc.constant(each)]);
  const model: Record<string, fc.Arbitrary<unknown>> = Object.fromEntries(fields);
  return fc.record(model, { requiredKeys: Object.keys(always) });
}

const request = fc.oneof(
  shape({ method: "replica.get", key }),
  shape(
    { method: "replica.get", key },
    { purpose: "repair", standIn: true, forDelete: true, brief: true, listedBy: 7 },
  ),
  shape({ method: "replica.put", key, siblings, purpose: "replicate" }, { era: count }),
  shape(
    { method: "replica.put", key, siblings, purpose: fc.constantFrom("replicate", "handoff") },
    { hintFor: node, buffered: true, era: fc.nat() },
  ),
  shape({
    method: "forward",
    requestId: text,
    ringVersion: text,
    request: fc.oneof(
      shape({ method: "put", key, value, contentType, context: null }),
      shape({ method: fc.constantFrom("get", "delete"), key }),
    ),
  }),
  shape({ method: "reap.drop", keys: fc.array(shape({ key, digest: text })) }),
) as fc.Arbitrary<PeerRequest>;

const error = shape({ code: "storage-failed", message: text, definite: fc.boolean() });
const read = { status: "read", coordinator: node, answerers: ["n1"], replicas: [], context: null };
const reply = fc.oneof(
  shape({ status: "stored" }),
  shape(
    { status: "record", siblings },
    { omitted: fc.array(fc.tuple(fc.nat(), fc.nat())), doubt: fc.constantFrom("lost", "full") },
  ),
  shape({ status: fc.constantFrom("found", "missing"), keys: fc.array(key) }),
  shape({ status: "error", error }),
  shape({ status: "forwarded", reply: shape({ ...read, key, siblings }) }),
  shape({ status: "forwarded", reply: shape({ status: "error", error }) }),
) as fc.Arbitrary<PeerReply>;

/**
 * The sizes of the stream's chunks, used in turn. Most are a few bytes, so that splits fall inside
 * characters and lengths. With only small ones, large values would take too long.
 */
const pieceSizes = fc.array(fc.integer({ min: 1, max: 9 }), {
  minLength: 1,
  maxLength: 400,
  size: "max",
})
  .chain((small) => fc.integer({ min: 100, max: 70_000 }).map((large) => [...small, large]));

/** Sends messages to a reader in chunks, and returns what it read. The chunks' buffer is reused. */
function carried(messages: readonly Message[], sizes: readonly number[]): Message[] {
  const bytes = Buffer.concat(piecesOf(messages));
  const arrived: Message[] = [];
  const reader = new MessageReader(RPC_BYTES_MAX, (message) => arrived.push(message));
  const buffer = new Uint8Array(Math.max(...sizes));
  for (let at = 0, turn = 0; at < bytes.length; turn++) {
    const piece = bytes.subarray(at, at += sizes[turn % sizes.length] as number);
    buffer.set(piece);
    reader.take(buffer.subarray(0, piece.length));
    buffer.fill(0x1e, 0, piece.length);
  }
  equal(arrived.length, messages.length);
  return arrived;
}

function checkRequests(calls: readonly [number, PeerRequest][], sizes: readonly number[]): void {
  const arrived = carried(calls.map(([id, each]) => writer.request(id, each)), sizes);
  const sent = calls.map(([id, { method, ...params }]) => ({ jsonrpc: "2.0", id, method, params }));
  // Compare with a clone, because the objects of fast-check may lack the usual prototypes.
  deepEqual(arrived.map(parseMessage), structuredClone(sent));
}

Deno.test("any requests, cut anywhere, are read back equal", async () => {
  const calls = fc.array(fc.tuple(count, request), { minLength: 1, maxLength: 5 });
  await fc.assert(fc.property(calls, pieceSizes, checkRequests), RUNS);
});

Deno.test("a put that brings its siblings encoded is the same on the wire, and to a fault", async () => {
  await fc.assert(
    fc.property(request.filter(({ method }) => method === "replica.put"), (put) => {
      const shared = { ...put, encoded: new EncodedSiblings(put.siblings) };
      const bytes = (each: PeerRequest) => Buffer.concat(piecesOf([writer.request(1, each)]));
      for (const _peer of [1, 2]) equal(bytes(shared).compare(bytes(put)), 0);
      equal(JSON.stringify(shared), JSON.stringify(put));
    }),
    { numRuns: 100 },
  );
});

Deno.test("any replies, cut anywhere, are read back equal", async () => {
  const replies = fc.array(fc.tuple(count, reply), { minLength: 1, maxLength: 5 });
  await fc.assert(
    fc.property(replies, pieceSizes, (replies, sizes) => {
      const arrived = carried(replies.map(([id, each]) => writer.reply(`${id}`, each)), sizes);
      const sent = replies.map(([id, reply]) => ({ id, answer: { kind: "reply", reply } }));
      deepEqual(arrived.map(readReply), structuredClone(sent));
    }),
    RUNS,
  );
});

Deno.test("a key with odd characters survives a cut at every place", () => {
  for (const odd of ODD) {
    const call: [number, PeerRequest] = [1, { method: "replica.get", key: `${odd}a${odd}` }];
    const { length } = Buffer.concat(piecesOf([writer.request(...call)]));
    for (let cut = 1; cut < length; cut++) checkRequests([call], [cut, length]);
    checkRequests([call], [1]);
  }
});
