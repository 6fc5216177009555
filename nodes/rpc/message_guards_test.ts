/** Tests the guards for peers' messages and for the stored membership. */
import { deepEqual, equal } from "node:assert/strict";
import { lineOf } from "../../lib/dynamo/gossip/gossip_core.ts";
import type { MembershipState } from "../../lib/dynamo/membership/membership_state.ts";
import type { PeerReply, PeerRequest } from "../../lib/dynamo/types/peer_messages.ts";
import { plainMessage } from "./attachments.ts";
import { readReply } from "./client.ts";
import { refuseEnvelope, RpcWriter } from "./messages.ts";
import { validate } from "../codec/guards.ts";
import { STORED_MEMBERSHIP } from "./membership_guards.ts";
import { validateParams, validateReply } from "./message_guards.ts";

const START = "0".repeat(32);
const END = "8".padEnd(32, "0");
const STATE: MembershipState = {
  members: [{
    member: { id: "n6", url: "http://127.0.0.1:9106", weight: 2, zone: "a", dataId: "q2k1m0zz" },
    memberStatus: "member",
    version: 1,
    removedData: ["8t3938c1"],
    tokens: [START, END],
    epochsFrom: 401,
  }],
  tokens: [{ position: START, owner: "n6", epoch: 2 }, { position: END, owner: "n1", epoch: 3 }],
  registers: [{ start: START, end: END, owners: ["n6", "n1"], epoch: 2 }],
};
const [ENTRY] = STATE.members;
const [REGISTER] = STATE.registers;

const LIFE = { dataId: "q2k1m0zz", incarnation: 3, bootNumber: 16_777_215, writes: 1_234 };
const PEER = { id: "n2", ...LIFE };
const MARK = { start: START, end: END, epoch: 2, mark: "fenced" };

for (
  const [document, wrong] of [
    [{ state: STATE, marks: [MARK] }, null],
    [{ state: STATE, marks: [], peers: [PEER] }, null],
    [
      { state: STATE, marks: [], peers: [{ ...PEER, writes: -1 }] },
      "peers[0].writes must be a whole number from 0: it is -1",
    ],
    [
      { state: STATE, marks: [], peers: PEER },
      "peers must be a list of at most 10000: it is an object",
    ],
    [null, "it must be an object: it is null"],
    [{ marks: [] }, "state must be an object: it is missing"],
    [{ state: STATE }, "marks must be a list of at most 100000: it is missing"],
    [
      { state: STATE, marks: [{ ...MARK, mark: "kept" }] },
      "marks[0].mark must be fenced or filled: it is 'kept'",
    ],
    [
      { state: STATE, marks: [{ ...MARK, epoch: 0 }] },
      "marks[0].epoch must be a whole number from 1: it is 0",
    ],
  ] as const
) {
  Deno.test(`stored document: ${JSON.stringify(document)?.slice(-60)}`, () => {
    equal(validate(STORED_MEMBERSHIP, document, "it"), wrong);
  });
}

/** Requests as a node sends them; the validation must accept all of them. */
const REQUESTS: readonly PeerRequest[] = [
  { method: "membership", state: STATE },
  {
    method: "membership",
    state: { ...STATE, members: STATE.members.map((each) => ({ ...each, asInitial: true })) },
  },
  {
    method: "gossip.counts",
    fingerprint: "0123456789abcdef",
    counts: "gBCDA",
    membership: "0123456789abcdef",
  },
  { method: "gossip", digest: [["n1", 1, 2, 16_777_215]], membership: "0123456789abcdef" },
  { method: "boot.check", life: LIFE, status: "unconfirmed", membership: "" },
  { method: "boot.check", life: LIFE, status: "settled", membership: "0f0123456789abcdef" },
  {
    method: "gossip.states",
    states: [
      lineOf({ id: "n1", ...LIFE, heartbeat: 9, intervalMs: 200 }),
      lineOf({ id: "n2", ...LIFE, heartbeat: 9, intervalMs: 200, status: "recovering" }),
    ],
  },
  { method: "replica.get", key: "k", standIn: true },
  { method: "restore.check", name: "monday", digest: "0123456789abcdef", state: STATE },
  { method: "range.keys", start: START, end: END, epoch: 1, after: null },
  { method: "range.keys", start: START, end: END, epoch: 1, after: { key: "k", position: END } },
  { method: "range.keys", start: START, end: END, epoch: 1, after: null, purpose: "recovery" },
  { method: "range.fence", start: START, end: START, epoch: 1 },
  { method: "range.advance", start: START, end: END, epoch: 1, sender: "n1", receiver: null },
  { method: "range.confirm", state: { members: [], tokens: [], registers: [] } },
  { method: "orphan.check", keys: [["k", "0123456789abcdef"]] },
  { method: "key.lookup", position: "a".repeat(32), ringVersion: "0123456789ab" },
  { method: "tree.roots", grid: "0123456789ab", roots: [[0, "0123456789abcdef"]] },
  { method: "tree.children", grid: "0123456789ab", range: 0, level: 0, nodes: [0] },
  { method: "tree.keys", grid: "0123456789ab", range: 0, leaves: [0], after: null },
  { method: "reap.ask", keys: [["k", "0123456789abcdef"]], plan: "" },
  { method: "reap.mark", era: 4, plan: "", rounds: ["1-a.7"] },
  { method: "reap.drop", keys: [["k", "0123456789abcdef"]] },
];

for (const request of REQUESTS) {
  Deno.test(`accepted: ${JSON.stringify(request).slice(0, 60)}`, () => {
    const { method, params } = JSON.parse(new RpcWriter(null).request(1, request).text);
    equal(validateParams(method, params), null);
    equal(JSON.stringify({ method, ...params }), JSON.stringify(request));
  });
}

const REPLIES: readonly PeerReply[] = [
  { status: "membership", state: STATE },
  { status: "restore", stage: "waits", dataId: "q2k1m0zz", digest: "", state: STATE },
  { status: "counts", ahead: null },
  { status: "counts", ahead: "DA", membership: "0f0123456789abcdef" },
  { status: "gossip", newer: [], wanted: [], membership: "0f0123456789abcdef" },
  { status: "boot", remembered: null, life: LIFE, lifeStatus: "unconfirmed" },
  {
    status: "boot",
    remembered: LIFE,
    life: LIFE,
    lifeStatus: "settled",
    membership: { parts: [0, 255], state: STATE },
  },
  { status: "missing", keys: ["k"] },
  { status: "roots", differing: [1], unknown: [2] },
  {
    status: "error",
    error: {
      code: "wrong-owner",
      message: "not mine",
      definite: true,
      registers: STATE.registers,
    },
  },
];

for (const reply of REPLIES) {
  Deno.test(`accepted as a reply: ${JSON.stringify(reply).slice(0, 60)}`, () => {
    const read = readReply(new RpcWriter(null).reply("1", reply));
    deepEqual(read?.answer, { kind: "reply", reply });
  });
}

const state = (changes: object) => ({ state: { ...STATE, ...changes } });
const entry = (changes: object) => state({ members: [{ ...ENTRY, ...changes }] });
const member = (changes: object) => entry({ member: { ...ENTRY?.member, ...changes } });
const nodeState = (changes: object) => ({
  states: [lineOf({ id: "n1", ...LIFE, heartbeat: 9, intervalMs: 200, ...changes })],
});
const register = (changes: object) => state({ registers: [{ ...REGISTER, ...changes }] });

for (
  const [method, params] of [
    ["membership", {}],
    ["membership", { state: [] }],
    ["membership", state({ members: {} })],
    ["membership", state({ tokens: [{ position: "0", owner: "n1", epoch: 1 }] })],
    ["membership", state({ tokens: [{ position: START, owner: 1, epoch: 1 }] })],
    ["membership", entry({ memberStatus: "toString" })],
    ["membership", entry({ version: 0 })],
    ["membership", entry({ removedData: "all" })],
    ["membership", entry({ asInitial: false })],
    ["membership", entry({ tokens: ["0"] })],
    ["membership", entry({ epochsFrom: 0 })],
    ["membership", state({ tokens: [{ position: START, owner: null, epoch: 1 }] })],
    ["membership", member({ id: "" })],
    ["membership", member({ url: "file:///etc/passwd" })],
    ["membership", member({ weight: 0 })],
    ["membership", member({ zone: 1 })],
    ["membership", member({ dataId: "" })],
    ["membership", register({ start: "0" })],
    ["membership", register({ epoch: 0 })],
    ["membership", register({ owners: ["n1", "n1"] })],
    ["membership", register({ owners: [null] })],
    ["membership", register({ slots: [0] })],
    ["membership", register({ slots: [0, 0, 1] })],
    ["membership", register({ slots: [0, 1, -1] })],
    ["membership", state({ registers: Array(100_001).fill(REGISTER) })],
    ["gossip.counts", { fingerprint: "0123456789abcdef", counts: "AA" }],
    ["gossip.counts", { fingerprint: "abc", counts: "AA", membership: "" }],
    ["gossip.counts", { fingerprint: "0123456789abcdef", counts: "A", membership: "" }],
    ["gossip.counts", { fingerprint: "0123456789abcdef", counts: ["A", "A"], membership: "" }],
    ["gossip", { digest: [] }],
    ["gossip", { digest: [], membership: "x".repeat(65) }],
    ["gossip", { digest: [["n1", 1, 2, "data"]], membership: "" }],
    ["gossip", { digest: [["n1", 1, 2]], membership: "" }],
    ["gossip.states", nodeState({ bootNumber: 0.5 })],
    ["gossip.states", nodeState({ writes: undefined })],
    ["gossip.states", nodeState({ intervalMs: 0 })],
    ["gossip.states", nodeState({ status: "settled" })],
    ["boot.check", { life: LIFE, status: "unconfirmed" }],
    ["boot.check", { life: LIFE, status: "toString", membership: "" }],
    ["boot.check", { life: { ...LIFE, dataId: 7 }, status: "settled", membership: "" }],
    ["boot.check", { life: { ...LIFE, incarnation: -1 }, status: "settled", membership: "" }],
    ["boot.check", { status: "settled", membership: "" }],
    ["replica.get", { key: "k", standIn: "yes" }],
    ["replica.get", { key: "k", forDelete: false }],
    ["replica.get", { key: "k", listedBy: -1 }],
    ["range.keys", { start: START, end: END, epoch: 1, after: null, listedBy: "7" }],
    ["replica.get", { key: "k", brief: false }],
    ["range.keys", { start: START, end: END, epoch: 1 }],
    ["range.keys", { start: START, end: END, epoch: 1, after: null, purpose: "repair" }],
    ["range.fence", { start: START, end: END, epoch: 1.5 }],
    ["range.fence", { start: START, epoch: 1 }],
    ["range.advance", { start: START, end: END, epoch: 1, sender: null }],
    ["range.confirm", { state: { registers: [] } }],
    ["orphan.check", { keys: [["k"]] }],
    ["orphan.check", { keys: Array(10_001).fill(["k", "0123456789abcdef"]) }],
    ["key.lookup", { position: "xyz", ringVersion: "" }],
    ["tree.roots", { roots: [] }],
    ["tree.children", { range: 0, level: 0, nodes: [0] }],
    ["tree.keys", { range: 0, leaves: [0], after: null }],
    ["reap.ask", { keys: [["k", "0123456789abcdef"]] }],
    ["reap.mark", { era: -1, plan: "", rounds: [] }],
    ["reap.drop", { keys: ["k"] }],
    ["reap.drop", { keys: [["k", "0123456789abcdef", 1]] }],
    ["reap.drop", { keys: [], timeline: -1 }],
    ["tree.children", { grid: "", range: 0, level: 0, nodes: [1] }],
    ["replica.list", { start: END, end: START, prefix: "", limit: 1, owners: [] }],
    ["replica.put", { key: "k", siblings: [], purpose: "repair", era: "1" }],
  ] as const
) {
  Deno.test(`refused: ${method} ${JSON.stringify(params).slice(0, 90)}`, () => {
    equal(typeof validateParams(method, params), "string");
  });
}

for (
  const reply of [
    { status: "membership" },
    { status: "counts" },
    { status: "counts", ahead: "AAA" },
    { status: "counts", ahead: "AA", membership: 5 },
    { status: "gossip", newer: [], wanted: [], membership: { members: [] } },
    { status: "boot" },
    { status: "boot", remembered: { ...LIFE, writes: "many" } },
    { status: "boot", remembered: null, membership: {} },
    { status: "boot", remembered: null, life: LIFE, lifeStatus: "settled", blank: "no" },
    { status: "keys", keys: [], next: null },
    { status: "keys", keys: [], next: null, large: [], incomplete: "no" },
    { status: "keys", keys: [], next: null, large: [], missing: [{ ...PEER, isBack: "no" }] },
    { status: "error", error: { code: "invalid", message: "", definite: true } },
    { status: "toString" },
    { status: "stored", timeline: "1" },
    { status: "tree", children: [[""]] },
    { status: "missing", keys: [1] },
    { status: "roots", differing: [] },
  ]
) {
  Deno.test(`refused as a reply: ${JSON.stringify(reply)}`, () => {
    equal(typeof validateReply(reply), "string");
  });
}

Deno.test("the registers in a refusal are validated too", () => {
  const error = { code: "ring-moved", message: "moved", definite: true, registers: [{}] };
  const text = JSON.stringify({ id: 1, error: { code: -32010, message: "", data: { error } } });
  equal(readReply(plainMessage(text))?.answer.kind, "failed");
});

Deno.test("an error names the wrong field, and does not repeat a user's value", () => {
  const version = { value: "a_secret", contentType: "a/b", dot: ["a", 1], clock: [], stampUs: 1 };
  equal(
    validateParams("replica.put", { key: "k", purpose: "repair", siblings: [version] }),
    "siblings[0].value must be base64: it is a string of length 8",
  );
});

Deno.test("a later release may give new codes of errors, and new caveats", () => {
  const error = { code: "later", message: "", definite: true };
  for (
    const reply of [{ status: "error", error }, { status: "record", siblings: [], doubt: "later" }]
  ) {
    deepEqual(readReply(new RpcWriter(null).reply("1", reply))?.answer, { kind: "reply", reply });
  }
});

Deno.test("the error of an envelope tells a string from a number and from nothing", () => {
  const sound = { protocol: 8, cluster: "c", sender: "n1", incarnation: 1, later: 1 };
  const errorWith = (changes) => refuseEnvelope({ ...sound, ...changes }, "c")?.message;
  equal(errorWith({}), undefined);
  equal(errorWith({ protocol: "8" }), "the protocol version must be 8: it is '8'");
  equal(errorWith({ cluster: undefined }), "the cluster must be 'c': it is missing");
  equal(
    errorWith({ incarnation: "no" }),
    "the envelope's incarnation must be a whole number: it is a string of length 2",
  );
});
