/** Tests whole exchanges between owners whose records differ, from the roots to the last repair. */
import assert from "node:assert/strict";
import { ReplicaCluster } from "../../../tests/core/replica_cluster.ts";
import { IDS, ReplicaHarness } from "../../../tests/core/replica_harness.ts";
import { positionOf } from "../ring/position.ts";
import type { ExchangeReport } from "../types/admin.ts";
import type { ErrorCode } from "../types/errors.ts";
import type { PeerReply } from "../types/peer_messages.ts";
import { compareText } from "../util/compare.ts";
import type { Siblings } from "../versions/versions.ts";

const CONFIG = {
  n: 2,
  r: 1,
  w: 1,
  partitions: 8,
  gossipIntervalMs: 0,
  reapIntervalMs: 0,
  hintedHandoff: false,
  antiEntropyIntervalMs: 600_000,
  antiEntropyKeysMax: 2,
  scrubIntervalMs: 0,
};
const RANGE = 0;
const { ring } = new ReplicaHarness("n1", CONFIG).replica;
const [OWN = "", PEER = ""] = ring.primaries(RANGE);
/** Forty keys of one range that are adjacent on the ring, so an exchange lists them together. */
const KEYS = Array.from({ length: 4_000 }, (_, i) => `k${i}`)
  .filter((key) => ring.rangeOfKey(key) === RANGE)
  .toSorted((a, b) => compareText(positionOf(a), positionOf(b))).slice(0, 40);

const written = (actor: string, counter = 1): Siblings => [{
  value: "eA==",
  contentType: "",
  dot: [actor, counter],
  clock: counter === 1 ? [] : [[actor, counter - 1]],
  stampUs: 0,
}];

/** For each key, the siblings that `OWN` and `PEER` hold; null if that owner has no record. */
type Holdings = readonly (readonly [own: Siblings | null, peer: Siblings | null])[];

/** Returns a started cluster in which the two owners hold `holdings[i]` for `KEYS[i]`. */
function started(holdings: Holdings, damaged: readonly string[] = []): ReplicaCluster {
  const cluster = new ReplicaCluster(CONFIG);
  holdings.forEach((held, i) => {
    const key = KEYS[i] as string;
    for (const [node, siblings] of [[OWN, held[0]], [PEER, held[1]]] as const) {
      if (siblings !== null) cluster.at(node).disk.set(key, { key, siblings });
    }
  });
  for (const id of [OWN, PEER]) cluster.at(id).pageMax = 2;
  cluster.start();
  for (const key of damaged) cluster.at(OWN).damaged.add(key);
  return cluster;
}

/** Runs an exchange of `RANGE` between `OWN` and `PEER`, and returns its report. */
function compare(cluster: ReplicaCluster): ExchangeReport {
  order(cluster);
  return reportOf(cluster);
}

function order(cluster: ReplicaCluster): void {
  const own = cluster.at(OWN);
  const request = { method: "anti-entropy", exchange: { range: RANGE } } as const;
  own.step({ kind: "admin", id: 1, request });
  own.settle();
  cluster.carry();
}

function reportOf(cluster: ReplicaCluster): ExchangeReport {
  const own = cluster.at(OWN);
  const { reply } = own.one("respond");
  assert.ok(reply.status === "anti-entropy");
  const [report, ...others] = reply.exchanges;
  assert.ok(report !== undefined && others.length === 0);
  assert.equal(report.peer, PEER);
  const { conversations, antiEntropy } = own.replica.stats();
  assert.deepEqual([conversations, antiEntropy.underWay], [0, null], "nothing is left open");
  const { succeededAt, failure } = antiEntropy.last[PEER] ?? {};
  assert.deepEqual(antiEntropy.last, { [PEER]: { ...report, succeededAt, failure } });
  assert.equal(failure === null, report.completed, "an exchange that breaks off says why");
  return report;
}

const error = (code: ErrorCode): PeerReply => ({
  status: "error",
  error: { code, message: "", definite: true },
});

Deno.test("convergence: two owners hold the same after one exchange, and only what differed was sent", () => {
  const [a, b] = [written("a"), written("b")];
  const newer = written("a", 2);
  const cluster = started([
    [a, null],
    [null, b],
    [a, b],
    [a, newer],
    [a, a],
    [a, null],
    [newer, a],
  ]);
  const { ranges, rangesDiffering, keysRepaired, keysFailed, completed } = compare(cluster);
  assert.deepEqual([ranges, rangesDiffering, keysRepaired, keysFailed], [1, 1, 6, 0]);
  assert.equal(completed, true);
  assert.deepEqual([...cluster.at(OWN).disk].toSorted(), [...cluster.at(PEER).disk].toSorted());
  assert.deepEqual(
    KEYS.slice(0, 7).map((key) => cluster.at(OWN).disk.get(key)?.siblings.length),
    [1, 1, 2, 1, 1, 1, 1],
  );
  const sent = cluster.carried.flatMap(({ request }) =>
    "key" in request ? [`${request.method} ${KEYS.indexOf(request.key)}`] : []
  );
  assert.deepEqual(sent.toSorted(), [
    "replica.get 1",
    "replica.get 2",
    "replica.get 3",
    "replica.get 6",
    "replica.put 0",
    "replica.put 2",
    "replica.put 5",
    "replica.put 6",
  ]);
  assert.equal(compare(cluster).rangesDiffering, 0);
  assert.equal(cluster.at(OWN).replica.stats().counters.treesCompared, 2);
});

Deno.test("convergence: many keys are listed page after page, from both sides", () => {
  const [a, b] = [written("a"), written("b")];
  const cluster = started(KEYS.map((_, i) => i % 2 === 0 ? [a, null] : [null, b]));
  assert.equal(compare(cluster).keysRepaired, KEYS.length);
  assert.deepEqual([...cluster.at(OWN).disk].toSorted(), [...cluster.at(PEER).disk].toSorted());
  const pages = cluster.carried.filter(({ request }) =>
    request.method === "tree.keys" && request.after !== null
  );
  assert.ok(pages.length > 0);
});

Deno.test("convergence: few records are repaired at once, and a silent peer is not waited for for ever", () => {
  for (const method of ["tree.roots", "tree.children", "replica.get"]) {
    const cluster = started(Array(5).fill([null, written("b")]));
    let unanswered = 0;
    cluster.answer = ({ request }) => {
      if (request.method !== method) return undefined;
      unanswered++;
      return null;
    };
    order(cluster);
    const own = cluster.at(OWN);
    const isRepair = method === "replica.get";
    assert.equal(unanswered, isRepair ? 2 : 1, method);
    assert.equal(own.replica.stats().antiEntropy.underWay, PEER);
    // The earlier calls were answered, so their timeouts must not end the exchange.
    own.pass(1_900);
    assert.equal(own.replica.stats().antiEntropy.underWay, PEER);
    for (let ms = 0; ms < 10_000; ms += 100) {
      own.pass(100);
      own.settle();
      cluster.carry();
    }
    const { keysRepaired, keysFailed, completed } = reportOf(cluster);
    assert.deepEqual(
      [keysRepaired, keysFailed, completed],
      [0, isRepair ? 5 : 0, isRepair],
      method,
    );
  }
});

Deno.test("convergence: a record that could not be repaired is counted, and the others are repaired", () => {
  const [a, b] = [written("a"), written("b")];
  const holdings: Holdings = [[null, b], [null, b], [a, null], [a, null]];
  const refused = (method: string, code: ErrorCode) => {
    const cluster = started(holdings);
    cluster.answer = ({ request }) =>
      request.method === method && "key" in request && KEYS.indexOf(request.key) % 2 === 0
        ? error(code)
        : undefined;
    const { keysRepaired, keysFailed, completed } = compare(cluster);
    return [keysRepaired, keysFailed, completed];
  };
  assert.deepEqual(refused("replica.get", "storage-failed"), [3, 1, true]);
  assert.deepEqual(refused("replica.put", "storage-failed"), [3, 1, true]);
  assert.deepEqual(refused("replica.get", "record-damaged"), [3, 1, true]);

  for (const damaged of [0, 2]) {
    const { keysRepaired, keysFailed } = compare(started(holdings, [KEYS[damaged] as string]));
    assert.deepEqual([keysRepaired, keysFailed], [3, 1], "this node's own record is damaged");
  }

  const busy = started(holdings);
  busy.answer = ({ request }) => {
    if ("key" in request && request.key === KEYS[0]) busy.at(OWN).fillQueueOf(request.key, a);
    return undefined;
  };
  order(busy);
  const { last } = busy.at(OWN).replica.stats().antiEntropy;
  assert.equal(last[PEER]?.keysFailed, 1, "too many changes of the record wait");
});

Deno.test("convergence: an exchange ends where the peer refuses to go on, and the next one begins anew", () => {
  const holdings: Holdings = [[written("a"), null]];
  for (const method of ["tree.roots", "tree.children", "tree.keys"]) {
    const cluster = started(holdings);
    cluster.answer = ({ request }) => request.method === method ? error("overloaded") : undefined;
    assert.equal(compare(cluster).completed, false, method);
    const { exchanges, exchangesFailed } = cluster.at(OWN).replica.stats().counters;
    assert.deepEqual([exchanges, exchangesFailed], [0, 1]);
    cluster.answer = () => undefined;
    assert.deepEqual([compare(cluster).keysRepaired, compare(cluster).keysRepaired], [1, 0]);
  }
});

Deno.test("convergence: where very many ranges are shared, the roots of groups are compared first", () => {
  const cluster = new ReplicaCluster({ ...CONFIG, n: 5, partitions: 1_024 });
  const keys = ["late", "later"];
  for (const key of keys) cluster.at("n1").disk.set(key, { key, siblings: written("a") });
  const { ring } = cluster.at("n1").replica;
  const groupOf = (key: string) => Math.floor(ring.rangeOfKey(key) / 256);
  const groups = new Set(keys.map(groupOf));
  // A key that all nodes hold lies in another group of ranges, which must not count as differing.
  const common = Array.from({ length: 100 }, (_, i) => `k${i}`)
    .find((key) => !groups.has(groupOf(key))) as string;
  for (const id of IDS) cluster.at(id).disk.set(common, { key: common, siblings: written("a") });
  cluster.start();
  const first = cluster.at("n1");
  first.step({ kind: "admin", id: 1, request: { method: "anti-entropy", exchange: {} } });
  first.settle();
  cluster.carry();
  const { reply } = first.one("respond");
  assert.ok(reply.status === "anti-entropy");
  assert.deepEqual(
    reply.exchanges.map((
      each,
    ) => [each.peer, each.ranges, each.rangesDiffering, each.keysRepaired]),
    ["n2", "n3", "n4", "n5"].map((peer) => [peer, 1_024, 2, 2]),
  );
  const hashes = cluster.carried.flatMap(({ to, request }) =>
    to === "n2" && request.method === "tree.roots" ? [request.roots.length] : []
  );
  assert.ok(groups.size < 4 && !groups.has(0));
  assert.deepEqual(hashes, [4, ...Array(groups.size).fill(256)]);
});

Deno.test("convergence: peers that are back from being down are compared with one after the other", () => {
  const cluster = new ReplicaCluster({
    ...CONFIG,
    n: 5,
    gossipIntervalMs: 600_000,
    antiEntropyIntervalMs: 5_000,
  });
  cluster.start();
  const first = cluster.at("n1");
  const peersAsked = () => first.calls("tree.roots").map(({ id, to }) => ({ id, to }));
  cluster.down.add("n3").add("n4");
  for (const key of KEYS.slice(0, 5)) {
    first.step({ kind: "client", id: 9, request: { method: "get", key } });
    first.settle();
    cluster.carry();
  }
  const peers = first.replica.stats().peers;
  assert.deepEqual(["n2", "n3", "n4"].map((id) => peers[id]?.up), [true, false, false]);
  first.take("respond");
  first.step({ kind: "admin", id: 10, request: { method: "anti-entropy", exchange: {} } });
  cluster.carry();
  const { reply } = first.one("respond");
  assert.ok(reply.status === "anti-entropy");
  assert.deepEqual(reply.unreachable, ["n3", "n4"], "an order does not wait for them");
  for (const id of ["n4", "n3"]) cluster.ask("n1", id, { method: "gossip.states", states: [] });
  for (let ms = 0; ms < 5_000; ms += 500) first.pass(500);
  const [call, ...others] = peersAsked();
  assert.deepEqual([call?.to, others], ["n3", []]);
  const equal = { status: "roots", differing: [], unknown: [] } as const;
  first.step({ kind: "reply", id: call?.id ?? 0, reply: equal });
  const [next] = peersAsked();
  assert.equal(next?.to, "n4", "at once");
  first.step({ kind: "reply", id: next?.id ?? 0, reply: equal });
  assert.deepEqual(peersAsked(), [], "the others have their turn later");
});

Deno.test("convergence: a node says why it cannot take part in a comparison", () => {
  const { grid } = ring;
  const roots = { method: "tree.roots", grid, roots: [] } as const;
  const keys = { method: "tree.keys", grid, range: RANGE, leaves: [0], after: null } as const;
  const harness = new ReplicaHarness(OWN, CONFIG);
  harness.step({ kind: "start" });
  const refusal = (reply: PeerReply | undefined) => reply?.status === "error" && reply.error.code;
  assert.equal(refusal(harness.asked(PEER, roots)), "overloaded", "its trees are being built");
  harness.step({ kind: "scanned", id: harness.one("scan").id, records: [], next: null });
  assert.deepEqual(harness.asked(PEER, roots), { status: "roots", differing: [], unknown: [] });
  const foreign = Array.from({ length: 8 }, (_, range) => range)
    .find((range) => !ring.primaries(range).includes(OWN)) as number;
  assert.deepEqual(
    harness.asked(PEER, { ...roots, roots: [[foreign, "0".repeat(16)], [RANGE, "f".repeat(16)]] }),
    { status: "roots", differing: [RANGE], unknown: [foreign] },
  );
  assert.equal(refusal(harness.asked(PEER, { ...keys, range: foreign })), "wrong-owner");
  assert.equal(harness.asked(PEER, keys), undefined, "it reads its disk");
  harness.step({ kind: "storage-failed", id: harness.one("scan").id, reason: "busy" });
  assert.equal(refusal(harness.answerTo()), "storage-failed");
  assert.equal(refusal(harness.asked(PEER, { ...keys, leaves: [] })), "storage-failed");
});

Deno.test("convergence: ranges that one of the two does not own cannot be called equal", () => {
  const cluster = started([]);
  cluster.answer = ({ request }) =>
    request.method === "tree.roots"
      ? { status: "roots", differing: [], unknown: [RANGE] }
      : undefined;
  assert.deepEqual([compare(cluster).keysFailed, compare(cluster).keysFailed], [1, 1]);
});

Deno.test("convergence: where the trees differ and no record does, the disk is read again", () => {
  const [a, b] = [written("a"), written("b")];
  const cluster = started([[b, a]]);
  // Change the record on the disk without updating the Merkle tree.
  const [key = ""] = KEYS;
  cluster.at(OWN).disk.set(key, { key, siblings: a });
  const differing = () => {
    const { rangesDiffering, keysRepaired } = compare(cluster);
    assert.equal(keysRepaired, 0);
    return rangesDiffering;
  };
  assert.deepEqual([differing(), differing()], [1, 1]);
  cluster.pass(CONFIG.antiEntropyIntervalMs);
  cluster.carry();
  assert.equal(differing(), 0);
});

Deno.test("convergence: a record that has gone since it was listed is in nobody's way", () => {
  const cluster = started([[written("a"), null], [written("a"), null]]);
  const [gone = "", other = ""] = KEYS;
  cluster.answer = ({ request }) => {
    if (request.method === "tree.keys") cluster.at(OWN).disk.delete(gone);
    return undefined;
  };
  const { keysFailed, completed } = compare(cluster);
  assert.deepEqual([keysFailed, completed], [0, true]);
  assert.deepEqual([cluster.holders(gone), cluster.holders(other)], [[], [OWN, PEER].toSorted()]);
});

Deno.test("convergence: while memory is short, records are repaired one after the other", () => {
  const fetched = (isShort: boolean) => {
    const cluster = started(Array(5).fill([null, written("b")]));
    if (isShort) cluster.at(OWN).fillMemory();
    let fetched = 0;
    cluster.answer = ({ request }) => {
      if (request.method !== "replica.get") return undefined;
      fetched++;
      return null;
    };
    order(cluster);
    return fetched;
  };
  assert.deepEqual([fetched(false), fetched(true)], [CONFIG.antiEntropyKeysMax, 1]);
});
