/** Tests what a node concludes from replies and silences, in any kind of conversation. */
import assert from "node:assert/strict";
import { changeBy, IDS, KEY, ReplicaHarness } from "../../tests/core/replica_harness.ts";
import { Membership } from "./membership/membership.ts";

const QUIET = {
  gossipIntervalMs: 0,
  antiEntropyIntervalMs: 0,
  reapIntervalMs: 0,
  hintedHandoff: false,
};
const { initialConfig, ring } = new ReplicaHarness("n1").replica;
const [FIRST = "", SECOND = ""] = ring.primariesOfKey(KEY);
const OUTSIDER = IDS.find((id) => !ring.primariesOfKey(KEY).includes(id)) as string;

Deno.test("replies: what a removed node has written may be lost, and is not written again elsewhere", () => {
  const node = new ReplicaHarness(OUTSIDER, QUIET);
  const put = { method: "put", key: KEY, value: "eA==", contentType: "", context: null } as const;
  node.step({ kind: "client", id: 1, request: put });
  const [forward, ...others] = node.calls("forward");
  assert.deepEqual([forward?.to, others], [FIRST, []]);
  const membership = new Membership(initialConfig, SECOND);
  const state = changeBy({ kind: "remove", node: FIRST }, membership);
  node.asked(SECOND, { method: "membership", state });
  const written = { status: "written", key: KEY, context: { clock: [], stampUs: 0 } } as const;
  const reply = { ...written, coordinator: FIRST, replicas: [], acks: [FIRST], hints: [] };
  node.step({ kind: "reply", id: forward?.id ?? 0, reply: { status: "forwarded", reply } });
  const answer = node.answerTo(1);
  assert.ok(answer?.status === "error" && !answer.error.definite);
  assert.deepEqual(node.calls("forward"), []);
});

Deno.test("replies: requests go to the owner whose last read was the fastest", () => {
  const config = { ...QUIET, n: 2, r: 2, w: 1, coordinator: "fastest" } as const;
  const node = new ReplicaHarness("n1", config);
  const keys = Array.from({ length: 500 }, (_, i) => `key-${i}`);
  const ownersOf = (key: string) => node.replica.ring.primariesOfKey(key);
  const sharedWith = (peer: string) =>
    keys.find((key) => ownersOf(key).includes("n1") && ownersOf(key).includes(peer));
  const foreign = keys.find((key) =>
    !ownersOf(key).includes("n1") && ownersOf(key).every((peer) => sharedWith(peer) !== undefined)
  ) as string;
  const [slow = "", fast = ""] = ownersOf(foreign);
  for (const [id, [peer, tookUs]] of [[slow, 900], [fast, 100]].entries()) {
    const key = sharedWith(peer as string) as string;
    node.step({ kind: "client", id: id + 1, request: { method: "get", key } });
    const [call] = node.calls("replica.get");
    node.now += tookUs as number;
    node.step({ kind: "reply", id: call?.id ?? 0, reply: { status: "record", siblings: [] } });
  }
  node.step({ kind: "client", id: 9, request: { method: "get", key: foreign } });
  assert.deepEqual(node.calls("forward").map(({ to }) => to), [fast]);
});

Deno.test("replies: a node does not report itself as silent while its own disk is slow", () => {
  const node = new ReplicaHarness(FIRST, { ...QUIET, r: 3, sloppy: false });
  node.step({ kind: "client", id: 1, request: { method: "get", key: KEY } });
  for (const { id } of node.calls("replica.get")) {
    node.step({ kind: "reply", id, reply: { status: "record", siblings: [] } });
  }
  for (let ms = 0; ms < 1_000; ms += 100) node.pass(100);
  assert.deepEqual(
    node.take("emit").filter(({ observation }) => observation.type === "silent"),
    [],
  );
  assert.equal(node.replica.stats().counters.silences, 0);
});
