/** Tests the state that all parts of a node share, such as its view of peers and its deadlines. */
import assert from "node:assert/strict";
import { IDS, KEY, ReplicaHarness } from "../../tests/core/replica_harness.ts";
import { Membership } from "./membership/membership.ts";
import type { Effect, EffectSink } from "./types/events.ts";
import { deepClone } from "./util/clone.ts";

const QUIET = {
  gossipIntervalMs: 0,
  antiEntropyIntervalMs: 0,
  reapIntervalMs: 0,
  hintedHandoff: false,
};
const SOLE = { ...QUIET, n: 1, r: 1, w: 1 };
const { initialConfig, ring } = new ReplicaHarness("n1").replica;
const [FIRST = "", SECOND = ""] = ring.primariesOfKey(KEY);
const OUTSIDER = IDS.find((id) => !ring.primariesOfKey(KEY).includes(id)) as string;
const [SOLE_OWNER = ""] = new ReplicaHarness("n1", SOLE).replica.ring.primariesOfKey(KEY);
const get = { method: "get", key: KEY } as const;

Deno.test("deadlines: those of requests that are over are swept out, and no others", () => {
  const node = new ReplicaHarness(SOLE_OWNER, { ...SOLE, gossipIntervalMs: 1_000 });
  node.step({ kind: "start" });
  node.step({ kind: "client", id: 1, request: get });
  node.take("load");
  for (let id = 2; id < 5_000; id++) {
    node.step({ kind: "client", id, request: get });
    node.loaded(null);
    assert.equal(node.response().status, "read");
  }
  assert.ok(node.replica.stats().deadlines < 1_100);
  for (let ms = 0; ms < 5_000; ms += 250) node.pass(250);
  assert.equal(node.answerTo(1)?.status, "error", "the disk has not answered in time");
  assert.ok(node.calls("gossip.counts").length >= 4);
});

Deno.test("peers: people are told why one is believed down, and how sure that is", () => {
  const node = new ReplicaHarness(FIRST, { ...QUIET, gossipIntervalMs: 1_000 });
  node.step({ kind: "start" });
  const down = () =>
    node.take("emit").flatMap(({ observation }) =>
      observation.type === "node-down" ? [observation] : []
    );
  let seen = down();
  for (let ms = 0; seen.length === 0; ms += 100) {
    assert.ok(ms < 60_000, "silent peers are believed down");
    node.pass(100);
    seen = down();
  }
  const { peers } = node.replica.stats();
  for (const { peer, phi, cause } of seen) {
    const known = peers[peer];
    assert.deepEqual([known?.up, known?.cause], [false, cause]);
    assert.equal(phi, Number(known?.phi?.toFixed(2)));
  }
  const off = new ReplicaHarness(FIRST, QUIET);
  off.step({ kind: "start" });
  assert.deepEqual(off.replica.stats().peers[SECOND], { up: true, phi: null, cause: null });
});

Deno.test("peers: one that owes an answer for long is passed over, but not without gossip", () => {
  for (const [gossipIntervalMs, next] of [[0, FIRST], [1_000, SECOND]] as const) {
    const node = new ReplicaHarness(OUTSIDER, { ...QUIET, gossipIntervalMs });
    node.step({ kind: "start" });
    const forwarded = (id: number) => {
      node.step({ kind: "client", id, request: get });
      return node.calls("forward").map(({ to }) => to);
    };
    assert.deepEqual(forwarded(1), [FIRST]);
    node.now += 300_000;
    assert.deepEqual(forwarded(2), [next]);
  }
});

Deno.test("saves: one of a peer's life that failed is repeated, even if nothing else is to do", () => {
  const node = new ReplicaHarness(FIRST, QUIET);
  node.step({ kind: "start" });
  const life = { dataId: "d1", incarnation: 8, bootNumber: 5, writes: 0 };
  node.asked(SECOND, { method: "boot.check", life, status: "settled", membership: "" });
  for (let failures = 0; failures < 3; failures++) {
    const { id, document } = node.one("save");
    assert.deepEqual(document.peers, [{ id: SECOND, ...life }]);
    node.step({ kind: "storage-failed", id, reason: "full" });
    node.pass(50);
  }
});

Deno.test("changes: a node counts those that its disk has taken, as the disk tells them", () => {
  const node = new ReplicaHarness(SOLE_OWNER, SOLE);
  const put = { method: "put", key: KEY, value: "eA==", contentType: "", context: null } as const;
  const counted = [7, 5, 9].map((writes, id) => {
    node.step({ kind: "client", id: id + 1, request: put });
    node.loaded(null);
    node.step({ kind: "stored", id: node.one("store").id, writes });
    return node.replica.life.writes;
  });
  assert.deepEqual(counted, [7, 7, 9]);
});

Deno.test("effects: the ids of a further boot in one process go on above those of the one before", () => {
  const node = new ReplicaHarness(SOLE_OWNER, SOLE, { idsFrom: 5_000 });
  node.step({ kind: "client", id: 1, request: get });
  assert.ok(node.one("load").id > 5_000);
});

Deno.test("effects: how each replica took part is told only where somebody reads it, and no sink is kept", () => {
  const traces = (isWatched?: boolean) => {
    const node = new ReplicaHarness(SOLE_OWNER, SOLE);
    node.step({ kind: "client", id: 1, request: get });
    const { id } = node.one("load");
    const effects: Effect[] = [];
    const sink = {
      push: (effect: Effect) => effects.push(effect),
      clone: () => assert.fail("the sink belongs to the host"),
      ...(isWatched === undefined ? {} : { isWatched }),
    };
    node.replica.step(node.now, { kind: "loaded", id, record: null }, sink as EffectSink);
    deepClone(node.replica);
    return effects.flatMap((effect) =>
      effect.kind === "emit" && effect.observation.type === "request"
        ? [effect.observation.replicas.length]
        : []
    );
  };
  assert.deepEqual([undefined, true, false].map(traces), [[1], [1], [0]]);
});

Deno.test("removed: a node that starts on a directory that it was removed with says so, and rests", () => {
  const membership = new Membership(initialConfig, "n1");
  const entry = membership.entry("n1");
  assert.ok(entry !== undefined);
  const members = [{ ...entry, version: 2, removedData: ["d1"] }];
  membership.merge({ members, tokens: [], registers: [] });
  const boot = { membership: { state: membership.state(), marks: [] } };
  const node = new ReplicaHarness("n1", { ...QUIET, gossipIntervalMs: 1_000 }, boot);
  node.step({ kind: "start" });
  const told = node.take("emit").map(({ observation: { type } }) => type);
  assert.deepEqual(told, ["old-directory"]);
  for (let ms = 0; ms < 5_000; ms += 1_000) node.pass(1_000);
  const next = node.take("timer").at(-1)?.at ?? 0;
  assert.ok(next >= node.now + 500_000, "it does not look again and again whether it may go on");
});
