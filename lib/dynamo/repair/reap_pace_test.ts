/** Tests how fast tombstones are reaped, and how many calls reaping needs. */
import assert from "node:assert/strict";
import {
  CONFIG,
  deleted,
  ERA_MS,
  FIRST,
  OUTSIDER,
  ReapCluster,
  replica,
  SECOND,
  THIRD,
  TOMBSTONE,
} from "../../../tests/core/reap_cluster.ts";
import { changeBy, IDS, KEY, ReplicaHarness } from "../../../tests/core/replica_harness.ts";
import { Membership } from "../membership/membership.ts";
import type { Boot } from "../types/boot.ts";
import type { ClusterConfig } from "../types/config.ts";

/** Returns the started first owner of `KEY`, which is the node that reaps its tombstone. */
function reaper(tuned: Partial<ClusterConfig> = {}, boot: Partial<Boot> = {}): ReplicaHarness {
  const node = new ReplicaHarness(FIRST, { ...CONFIG, ...tuned }, boot);
  node.step({ kind: "start" });
  return node;
}

/** Lets the node's next scan find the tombstone of `KEY`, and returns its `reap.ask` calls. */
function look(node: ReplicaHarness) {
  for (let ms = 0; ms < CONFIG.reapIntervalMs; ms += 20) node.pass(20);
  const records = [{ key: KEY, siblings: TOMBSTONE }];
  node.step({ kind: "scanned", id: node.one("scan").id, records, next: null });
  return node.calls("reap.ask");
}

Deno.test("reaping: any number of tombstones goes, with few calls for each", () => {
  const cluster = deleted();
  const { length } = cluster.addDeleted(10_500);
  cluster.passEras(5);
  assert.equal(cluster.at(FIRST).replica.stats().counters.reaped, length + 1);
  for (const id of IDS) assert.equal(cluster.at(id).disk.size, 0, id);
  assert.ok(cluster.carried.length < length / 10, `${cluster.carried.length} calls`);
});

Deno.test("reaping: a large disk is looked at in parts, and the pass goes on while tombstones wait", () => {
  const cluster = new ReapCluster({}, { reapIntervalMs: 60_000 });
  const { length } = cluster.addDeleted(200);
  cluster.at(FIRST).pageMax = 1;
  cluster.pass(60_000);
  cluster.carry();
  const asked = cluster.carried.flatMap(({ to, request }) =>
    to === OUTSIDER && request.method === "reap.ask" ? request.keys : []
  );
  assert.ok(asked.length < length / 2, `${asked.length} at first`);
  cluster.passEras(10);
  const { counters, deadlines } = cluster.at(FIRST).replica.stats();
  assert.equal(counters.reaped, length);
  assert.equal(deadlines, 1, "only the next look is still to come");
});

Deno.test("reaping: an era lasts two timeouts, and in large clusters longer, whatever waits for it", () => {
  const lengths = (timeoutMs: number) => {
    const cluster = new ReapCluster({}, { timeoutMs });
    cluster.addDeleted(250);
    // Pages of one record make the node begin several rounds, one after the other.
    cluster.at(FIRST).pageMax = 1;
    const { membership } = cluster.at(FIRST).replica;
    const begun: number[] = [];
    for (let ms = 0; ms < 1_000; ms += 10) {
      cluster.pass(10);
      cluster.carry();
      if (membership.era > begun.length) begun.push(ms);
    }
    return new Set(begun.slice(1).map((ms, i) => ms - (begun[i] as number)));
  };
  assert.deepEqual([lengths(100), lengths(10)], [new Set([200]), new Set([40])]);
});

Deno.test("reaping: no era passes for tombstones that must stay", () => {
  const cluster = deleted();
  cluster.at(SECOND).disk.delete(KEY);
  cluster.passEras(3);
  assert.ok(cluster.carried.length > 0);
  assert.equal(cluster.at(FIRST).replica.membership.era, 0);
});

Deno.test("reaping: after a page that could not be read it looks again", () => {
  const node = reaper();
  for (let looks = 0; looks < 3; looks++) {
    node.pass(CONFIG.reapIntervalMs);
    const { id } = node.one("scan");
    node.step({ kind: "storage-failed", id, reason: "busy" });
  }
});

Deno.test("reaping: one page is read and one question asked at a time", () => {
  const node = reaper({ timeoutMs: 10_000, tombstoneGraceMs: 10_000 });
  const scansIn = (ms: number) => {
    for (let passed = 0; passed < ms; passed += 100) node.pass(100);
    return node.take("scan");
  };
  const [scan, ...others] = scansIn(500);
  assert.deepEqual(others, []);
  const records = [{ key: KEY, siblings: TOMBSTONE.map((each) => ({ ...each, stampUs: -1e12 })) }];
  node.step({ kind: "scanned", id: scan?.id ?? 0, records, next: null });
  assert.equal(node.calls("reap.ask").length, IDS.length - 1);
  assert.deepEqual(scansIn(500), []);
});

Deno.test("reaping: tombstones in pages that others have asked for are left alone", () => {
  const node = reaper({ antiEntropyIntervalMs: 60_000 });
  const records = [{ key: KEY, siblings: TOMBSTONE }];
  node.step({ kind: "scanned", id: node.one("scan").id, records, next: null });
  assert.deepEqual(node.calls("reap.ask"), []);
});

Deno.test("reaping: when a member refuses or fails, everybody is asked again at the next look", () => {
  const error = { code: "overloaded", message: "", definite: true } as const;
  const failures = [
    { kind: "call-failed", undelivered: true, reason: "refused" },
    { kind: "reply", reply: { status: "error", error } },
  ] as const;
  for (const failure of failures) {
    const node = reaper({ timeoutMs: 1_000, tombstoneGraceMs: 1_000 });
    node.now = 1e12;
    const [call] = look(node);
    node.step({ ...failure, id: call?.id ?? 0 });
    // The node's own read ends after the ask step has failed, and must be ignored.
    node.loaded(TOMBSTONE);
    assert.equal(look(node).length, IDS.length - 1);
  }
});

Deno.test("reaping: when the plan of the ring changes, everybody is asked again without waiting for an era", () => {
  const longAgo = TOMBSTONE.map((each) => ({ ...each, stampUs: -1e12 }));
  const disks = { [FIRST]: longAgo, [SECOND]: longAgo, [THIRD]: longAgo };
  const cluster = new ReapCluster(disks, { timeoutMs: 10_000, tombstoneGraceMs: 10_000 });
  const asked = () => {
    cluster.carried.length = 0;
    for (let looks = 0; looks < 5; looks++) {
      cluster.pass(CONFIG.reapIntervalMs);
      cluster.carry();
    }
    return cluster.carried.filter(({ request }) => request.method === "reap.ask").length;
  };
  assert.deepEqual([asked(), asked()], [IDS.length - 1, 0]);
  const membership = new Membership(replica.initialConfig, FIRST);
  membership.merge(changeBy({ kind: "leave", node: OUTSIDER }, membership));
  for (const id of IDS) {
    cluster.ask(id, SECOND, { method: "membership", state: membership.state() });
  }
  assert.ok(asked() >= IDS.length - 1);
});

Deno.test("reaping: answers do not count if the plan of the ring has changed since the question", () => {
  const node = reaper({ timeoutMs: 1_000, tombstoneGraceMs: 1_000 });
  node.now = 1e12;
  const calls = look(node);
  const membership = new Membership(replica.initialConfig, FIRST);
  membership.merge(changeBy({ kind: "leave", node: OUTSIDER }, membership));
  node.asked(SECOND, { method: "membership", state: membership.state() });
  node.loaded(TOMBSTONE);
  for (const { id } of calls) {
    node.step({ kind: "reply", id, reply: { status: "reap", era: 0, rounds: [["r", []]] } });
  }
  for (let ms = 0; ms < 5_000; ms += 100) node.pass(100);
  assert.deepEqual(node.calls("reap.mark"), []);
});

Deno.test("reaping: no era begins before everybody has durably reached the one before", () => {
  /**
   * Reaps while the other members answer at once, and returns the eras that the node sends them.
   */
  const erasOf = (boot: Partial<Boot>) => {
    const node = reaper({}, boot);
    for (const { id } of look(node)) {
      const rounds = [[`round-${id}`, []]] as const;
      node.step({ kind: "reply", id, reply: { status: "reap", era: 0, rounds } });
    }
    node.loaded(TOMBSTONE);
    const nextEra = () => {
      node.pass(ERA_MS);
      const calls = node.calls("reap.mark");
      for (const { id, request: { era } } of calls) {
        node.step({ kind: "reply", id, reply: { status: "reap", era, rounds: [] } });
      }
      return calls[0]?.request.era;
    };
    const eras = [nextEra(), nextEra(), nextEra()];
    node.saved();
    return [...eras, nextEra(), nextEra()];
  };
  assert.deepEqual(erasOf({}), [1, 1, 1, 1, 2], "its own disk has to finish, too");
  const state = { members: [], tokens: [], registers: [], era: 1 };
  const restarted = erasOf({ membership: { state, marks: [] } });
  assert.deepEqual(
    restarted,
    [1, 2, 2, 2, 3],
    "it does not know whether the others have reached 1",
  );
});
