/** Tests, step by step, how a receiver takes over ranges. */
import assert from "node:assert/strict";
import { learn, started, tick } from "../../../tests/core/range_harness.ts";
import {
  afterLeave,
  changeBy,
  IDS,
  KEY,
  ReplicaHarness,
  START,
} from "../../../tests/core/replica_harness.ts";
import type { Effect } from "../types/events.ts";
import type { PeerMethod, PeerReply } from "../types/peer_messages.ts";
import type { Siblings } from "../versions/versions.ts";
import { Membership } from "./membership.ts";

type Call = Effect & { readonly kind: "call" };

const CONFIG = { partitions: 8, antiEntropyIntervalMs: 0, reapIntervalMs: 0, timeoutMs: 200 };
const LEAVING = "n3";
const { replica } = new ReplicaHarness("n1", CONFIG);
const KEYS = Array.from({ length: 40 }, (_, i) => `k${i}`);
const SIBLINGS: Siblings = [
  { value: "eA==", contentType: "", dot: ["a", 1], clock: [], stampUs: 0 },
];

/** Sets up a receiver that has heard of a leave, with the scans that begin its transfers. */
function receiver(isSenderDown: boolean, transfersMax = 1) {
  const { ring } = afterLeave(replica, "n1", LEAVING, false);
  const node = new ReplicaHarness(ring.steps[0]?.receiver as string, {
    ...CONFIG,
    gossipIntervalMs: 600_000,
    transfersMax,
  });
  node.step({ kind: "start" });
  if (isSenderDown) {
    const key = KEYS.find((each) => node.replica.ring.primariesOfKey(each).includes(LEAVING)) ?? "";
    node.step({ kind: "client", id: 1, request: { method: "get", key, sloppy: false } });
    const call = node.take("call").find(({ to }) => to === LEAVING);
    node.step({ kind: "call-failed", id: call?.id ?? 0, undelivered: true, reason: "refused" });
  }
  const state = afterLeave(replica, "n1", LEAVING, false).state();
  node.asked("n5", { method: "membership", state });
  node.saved();
  const next = () => {
    for (let ms = 0; ms < 200; ms += 50) node.pass(50);
    return node.take("scan").filter(({ from }) => from !== undefined);
  };
  return { node, next };
}

Deno.test("taking over: a transfer whose own keys could not be read begins again", () => {
  const { node, next } = receiver(false);
  const [scan, ...others] = next();
  assert.ok(scan !== undefined && others.length === 0);
  assert.deepEqual(next(), []);
  node.step({ kind: "storage-failed", id: scan.id, reason: "busy" });
  assert.deepEqual(next().map(({ from }) => from), [scan.from]);
});

Deno.test("taking over: nothing comes from a node that is down", () => {
  assert.deepEqual(receiver(true).next(), []);
});

Deno.test("taking over: while clients need the disk, one range at a time", () => {
  const calm = receiver(false, 3);
  assert.equal(calm.next().length, 3);
  const { node, next } = receiver(false, 3);
  node.keepDiskBusy();
  assert.equal(next().length, 1);
});

Deno.test("taking over: it begins again where too many changes of a key wait for the disk", () => {
  const { node, next } = receiver(false);
  const [scan] = next();
  const cached = Array.from({ length: 2_000 }, () => KEY);
  node.step({ kind: "scanned", id: scan?.id ?? 0, records: [], cached, next: null });
  const [list] = node.calls("range.keys");
  const keys = [[KEY, ""]] as const;
  node.step({
    kind: "reply",
    id: list?.id ?? 0,
    reply: { status: "keys", keys, next: null, large: [] },
  });
  const [get] = node.calls("replica.get");
  node.step({ kind: "reply", id: get?.id ?? 0, reply: { status: "record", siblings: SIBLINGS } });
  assert.deepEqual(node.calls("range.fence"), [], "the key is missing");
  assert.deepEqual(next().map(({ from }) => from), [scan?.from]);
});

Deno.test("taking over: a receiver copies, has the sender stop, copies the rest, and asks the register writer", () => {
  const { node, next } = receiver(false);
  const [scan] = next();
  const { ring } = node.replica;
  const range = ring.rangeAt(scan?.from as string);
  const { start, end } = ring.range(range);
  const place = { start, end, epoch: 1 };
  const [one = "", two = ""] = KEYS.filter((key) => ring.rangeOfKey(key) === range);
  const call = (method: PeerMethod) => {
    const [made, ...others] = node.calls(method);
    assert.ok(made !== undefined && others.length === 0);
    return made as Call;
  };
  const answer = ({ id }: Call, reply: PeerReply) => node.step({ kind: "reply", id, reply });
  node.step({ kind: "scanned", id: scan?.id ?? 0, records: [], next: null });
  /** Lets the sender list one key, and lets the receiver fetch that key's record. */
  const copy = (key: string) => {
    const list = call("range.keys");
    assert.deepEqual(
      [list.to, list.request],
      [LEAVING, { method: "range.keys", ...place, after: null }],
    );
    answer(list, { status: "keys", keys: [[key, key]], next: null, large: [] });
    answer(call("replica.get"), { status: "record", siblings: SIBLINGS });
    node.step({ kind: "loaded", id: node.one("load").id, record: null });
    node.step({ kind: "stored", id: node.one("store").id });
  };
  copy(one);
  const fence = call("range.fence");
  assert.deepEqual([fence.to, fence.request], [LEAVING, { method: "range.fence", ...place }]);
  answer(fence, { status: "stored" });
  copy(two);
  assert.deepEqual(
    node.calls("range.advance"),
    [],
    "it is not durable yet that the range is whole",
  );
  node.saved();
  const advance = call("range.advance");
  const step = { sender: LEAVING, receiver: node.replica.self };
  assert.deepEqual(advance.request, { method: "range.advance", ...place, ...step });
  node.take("emit");
  node.now += 7_000;
  const registers = [ring.registerAfter({ range, ...step })];
  answer(advance, { status: "membership", state: { members: [], tokens: [], registers } });
  assert.ok(node.replica.ring.primaries(range).includes(node.replica.self));
  const [taken] = node.take("emit").map(({ observation }) => observation)
    .filter(({ type }) => type === "range-taken");
  assert.ok(taken?.type === "range-taken");
  const { tookUs, ...moved } = taken;
  assert.deepEqual(moved, { type: "range-taken", range, from: LEAVING, keys: 2 });
  assert.ok(tookUs >= 7_000 && tookUs <= node.now - START);
});

Deno.test("taking over: a leaving node does not stop its own transfer while a slow disk saves it", () => {
  // All members leave at the same time, and partitions go from one to another.
  const { initialConfig } = replica;
  const membership = new Membership(initialConfig, "n1");
  for (const id of IDS) {
    membership.merge(changeBy({ kind: "leave", node: id }, new Membership(initialConfig, id)));
  }
  const { sender, receiver: self } = membership.ring.steps.find((step) => step.receiver !== null) ??
    {};
  const node = new ReplicaHarness(self as string, {
    ...CONFIG,
    gossipIntervalMs: 600_000,
    transfersMax: 1,
  });
  const tick = () => {
    for (let ms = 0; ms < 200; ms += 50) node.pass(50);
  };
  node.step({ kind: "start" });
  node.asked("n2", { method: "membership", state: membership.state() });
  node.saved();
  tick();
  const [scan] = node.take("scan").filter(({ from }) => from !== undefined);
  node.step({ kind: "scanned", id: scan?.id ?? 0, records: [], next: null });
  const listed = { status: "keys", keys: [], next: null, large: [] } as const;
  for (const method of ["range.keys", "range.fence", "range.keys"] as const) {
    const reply = method === "range.keys" ? listed : { status: "stored" } as const;
    node.step({ kind: "reply", id: node.calls(method)[0]?.id ?? 0, reply });
  }
  tick();
  assert.deepEqual(
    node.calls("range.advance"),
    [],
    "its disk has not saved that the range is whole",
  );
  node.saved();
  tick();
  const steps = node.calls("range.advance").map((
    { request },
  ) => [request.sender, request.receiver]);
  assert.deepEqual(steps, [[sender, self]]);
});

Deno.test("taking over: the right register writer is asked, though a join has renumbered the ranges", () => {
  const config = { ...CONFIG, partitioning: "random-tokens", tokensPerNode: 4 } as const;
  const leaving = afterLeave(new ReplicaHarness("n1", config).replica, "n1", LEAVING, false);
  const node = started(leaving.ring.steps.at(-1)?.receiver as string, config);
  learn(node, leaving.state());
  tick(node);
  const listed = { status: "keys", keys: [], next: null, large: [] } as const;
  for (const method of ["range.keys", "range.fence", "range.keys"] as const) {
    const reply = method === "range.keys" ? listed : { status: "stored" } as const;
    for (const { id } of node.calls(method)) node.step({ kind: "reply", id, reply });
  }
  const member = { id: "n6", url: "http://n6", weight: 1 };
  learn(node, changeBy({ kind: "join", member }, leaving));
  const { ring } = node.replica;
  const asked = node.calls("range.advance");
  assert.ok(asked.length > 0);
  assert.deepEqual(
    asked.map(({ to }) => to),
    asked.map(({ request }) => ring.primaries(ring.rangeAt(request.start))[0]),
  );
});
