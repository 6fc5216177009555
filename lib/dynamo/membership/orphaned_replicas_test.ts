/** Tests that a former owner drops no copy until every owner holds that copy's versions. */
import assert from "node:assert/strict";
import { afterLeave, KEY, ReplicaHarness } from "../../../tests/core/replica_harness.ts";
import { hexOf, recordDigest } from "../repair/merkle.ts";
import { positionOf } from "../ring/position.ts";
import type { Effect } from "../types/events.ts";
import type { PeerReply } from "../types/peer_messages.ts";
import type { KeyDigest, StoredRecord } from "../types/records.ts";

type Call = Effect & { readonly kind: "call" };

/** Settings under which no other work scans the disk, and no gossip interferes. */
const QUIET = {
  antiEntropyIntervalMs: 0,
  reapIntervalMs: 0,
  gossipIntervalMs: 600_000,
  hintedHandoff: false,
};
const SELF = "n1";
const RECORD: StoredRecord = {
  key: KEY,
  siblings: [{ value: "eA==", contentType: "", dot: ["a", 1], clock: [], stampUs: 0 }],
};
const digestOf = ({ key, siblings }: StoredRecord): KeyDigest => [
  key,
  hexOf(recordDigest(key, siblings)),
];
const STORED: PeerReply = { status: "stored" };
const missing = (...keys: string[]): PeerReply => ({ status: "missing", keys });
const REFUSED: PeerReply = {
  status: "error",
  error: { code: "overloaded", message: "", definite: true },
};

/** Returns a node that has handed all its ranges over to other nodes. */
function former(): ReplicaHarness {
  const harness = new ReplicaHarness(SELF, QUIET);
  harness.step({ kind: "start" });
  harness.saved();
  const state = afterLeave(harness.replica, SELF, SELF, true).state();
  harness.asked("n2", { method: "membership", state });
  harness.saved();
  return harness;
}

/** Lets ticks pass until the node scans its disk. Returns the scan, or undefined if none began. */
function nextScan(harness: ReplicaHarness, ticks = 3) {
  for (let tick = 0; tick < ticks; tick++) {
    harness.pass(50);
    const [scan] = harness.take("scan");
    if (scan !== undefined) return scan;
  }
  return undefined;
}

/** Enough ticks to cover `handoffIntervalMs`, for which a node waits after an owner has failed. */
const TICKS_AFTER_FAILURE = 23;

/** Answers the node's next scan with these records, and returns its calls to the owners. */
function look(harness: ReplicaHarness, ...records: readonly StoredRecord[]): Call[] {
  const scan = nextScan(harness, TICKS_AFTER_FAILURE);
  assert.ok(scan !== undefined);
  harness.step({ kind: "scanned", id: scan.id, records, next: null });
  return harness.calls("orphan.check");
}

const answer = (harness: ReplicaHarness, { id }: Call, reply: PeerReply) =>
  harness.step({ kind: "reply", id, reply });

/** True if the node removes the record from its disk, on which it finds the record `now`. */
function isDropped(harness: ReplicaHarness, now: StoredRecord = RECORD): boolean {
  const [load] = harness.take("load");
  if (load === undefined) return false;
  harness.step({ kind: "loaded", id: load.id, record: now });
  const [removal] = harness.take("remove");
  if (removal !== undefined) harness.step({ kind: "stored", id: removal.id });
  return removal !== undefined;
}

Deno.test("orphans: a copy goes when every owner has said that it holds the same", () => {
  const harness = former();
  const calls = look(harness, RECORD);
  assert.deepEqual(
    calls.map(({ to }) => to).toSorted(),
    harness.replica.ring.primariesOfKey(KEY).toSorted(),
  );
  for (const { request } of calls) {
    assert.deepEqual(request, { method: "orphan.check", keys: [digestOf(RECORD)] });
  }
  const [first, second, third] = calls as [Call, Call, Call];
  answer(harness, first, missing());
  answer(harness, second, missing());
  assert.equal(isDropped(harness), false, "one owner has not answered");
  answer(harness, third, missing());
  assert.equal(isDropped(harness), true);
  assert.equal(harness.replica.stats().counters.orphansDropped, 1);
  assert.deepEqual(look(harness), [], "after it has left, it makes sure that nothing is there");
  assert.equal(nextScan(harness, 20), undefined);
  assert.equal(harness.replica.membership.memberStatus(SELF), "left");
});

Deno.test("orphans: a node cannot leave before its disk has dropped the copies", () => {
  const harness = former();
  for (const call of look(harness, RECORD)) answer(harness, call, missing());
  harness.step({ kind: "loaded", id: harness.one("load").id, record: RECORD });
  const { id } = harness.one("remove");
  const statusNow = () => {
    for (let i = 0; i < 20; i++) {
      harness.pass(50);
      for (const scan of harness.take("scan")) {
        harness.step({ kind: "scanned", id: scan.id, records: [], next: null });
      }
    }
    return harness.replica.membership.memberStatus(SELF);
  };
  assert.equal(statusNow(), "leaving");
  harness.step({ kind: "storage-failed", id, reason: "busy" });
  assert.equal(statusNow(), "left", "the next pass has found that it is gone all the same");
});

Deno.test("orphans: an owner that lacks the record is sent it first, with the era in which it was read", () => {
  const harness = former();
  harness.asked("n2", {
    method: "membership",
    state: { members: [], tokens: [], registers: [], era: 4 },
  });
  const [first, ...others] = look(harness, RECORD) as [Call, Call, Call];
  for (const call of others) answer(harness, call, missing());
  answer(harness, first, missing(KEY));
  assert.equal(isDropped(harness), false);
  const [put, ...more] = harness.calls("replica.put");
  const { siblings } = RECORD;
  assert.deepEqual([put?.to, more], [first.to, []]);
  assert.deepEqual(put?.request, {
    method: "replica.put",
    key: KEY,
    siblings,
    purpose: "repair",
    era: 4,
  });
  answer(harness, put as Call, STORED);
  assert.equal(isDropped(harness), true);
});

for (const step of ["orphan.check", "replica.put"] as const) {
  Deno.test(`orphans: a copy stays, and is looked at again, where an owner does not answer ${step}`, () => {
    const fail = {
      refused: (harness: ReplicaHarness, call: Call) => answer(harness, call, REFUSED),
      failed: (harness: ReplicaHarness, { id }: Call) =>
        harness.step({ kind: "call-failed", id, undelivered: false, reason: "" }),
      silent: (harness: ReplicaHarness) => {
        for (let ms = 0; ms <= 2_000; ms += 100) harness.pass(100);
      },
    };
    for (const [how, failing] of Object.entries(fail)) {
      const harness = former();
      const [first, ...others] = look(harness, RECORD) as [Call, Call, Call];
      for (const call of others) answer(harness, call, missing());
      if (step === "replica.put") answer(harness, first, missing(KEY));
      const [put] = harness.calls("replica.put");
      assert.deepEqual(harness.take("scan"), []);
      failing(harness, put ?? first);
      assert.equal(isDropped(harness), false, how);
      const again = harness.take("scan")[0] ?? nextScan(harness, TICKS_AFTER_FAILURE);
      assert.ok(again !== undefined, how);
      harness.step({ kind: "scanned", id: again.id, records: [RECORD], next: null });
      const calls = harness.calls("orphan.check");
      assert.equal(calls.length, 3, how);
      for (const call of calls) answer(harness, call, missing());
      assert.equal(isDropped(harness), true, how);
      assert.equal(harness.replica.stats().conversations, 0);
    }
  });
}

Deno.test("orphans: a copy that has changed since its owners were asked stays", () => {
  const harness = former();
  for (const call of look(harness, RECORD)) answer(harness, call, missing());
  const siblings = RECORD.siblings.map((each) => ({ ...each, dot: ["a", 2] as const }));
  assert.equal(isDropped(harness, { key: KEY, siblings }), false);
});

const PLACE = { key: KEY, position: positionOf(KEY) };

Deno.test("orphans: the disk is read page after page, and once more where something had to stay", () => {
  const harness = former();
  const page = (records: readonly StoredRecord[], next: typeof PLACE | null) => {
    const scan = nextScan(harness, TICKS_AFTER_FAILURE);
    assert.ok(scan !== undefined);
    harness.step({ kind: "scanned", id: scan.id, records, next });
    return scan.after;
  };
  assert.equal(page([RECORD], PLACE), null);
  assert.equal(nextScan(harness), undefined, "the owners are being asked");
  for (const each of harness.calls("orphan.check")) answer(harness, each, REFUSED);
  assert.deepEqual(page([], null), PLACE);
  assert.equal(page([], null), null, "the first page had to stay");
  assert.equal(harness.replica.membership.memberStatus(SELF), "leaving");
  harness.pass(50);
  assert.equal(harness.replica.membership.memberStatus(SELF), "left", "nothing had to stay");
});

Deno.test("orphans: what had to stay is looked at again, also when others of its page have gone", () => {
  const harness = former();
  const other = { ...RECORD, key: "other" };
  const [first, ...rest] = look(harness, RECORD, other);
  answer(harness, first as Call, missing(KEY));
  answer(harness, harness.calls("replica.put")[0] as Call, REFUSED);
  for (const each of rest) answer(harness, each, STORED);
  for (const each of harness.calls("orphan.check")) answer(harness, each, STORED);
  assert.equal(harness.one("load").key, "other", "all its owners have it");
  assert.ok(nextScan(harness, TICKS_AFTER_FAILURE) !== undefined);
});

Deno.test("orphans: a page that could not be read is read again", () => {
  const harness = former();
  for (const after of [null, PLACE]) {
    const scan = nextScan(harness);
    assert.deepEqual(scan?.after, after);
    harness.step({ kind: "storage-failed", id: 1_000_000, reason: "another one" });
    harness.step({ kind: "scanned", id: 1_000_000, records: [RECORD], next: null });
    assert.deepEqual(harness.calls("orphan.check"), []);
    assert.equal(nextScan(harness), undefined, "it is being read");
    harness.step({ kind: "storage-failed", id: scan?.id ?? 0, reason: "busy" });
    const again = nextScan(harness);
    assert.deepEqual(again?.after, after);
    assert.equal(harness.replica.membership.memberStatus(SELF), "leaving", "it may hold more");
    harness.step({ kind: "scanned", id: again?.id ?? 0, records: [], next: PLACE });
  }
});

Deno.test("orphans: while clients need the disk, a page is read every 250 ms", () => {
  const harness = former();
  harness.keepDiskBusy();
  const times: number[] = [];
  for (let tick = 0; tick < 40; tick++) {
    for (const { id } of harness.take("scan")) {
      times.push(harness.now / 1_000);
      harness.step({ kind: "scanned", id, records: [], next: PLACE });
    }
    harness.pass(50);
  }
  const gaps = times.slice(1).map((at, i) => at - (times[i] as number));
  assert.deepEqual([...new Set(gaps)], [250]);
});

Deno.test("orphans: an owner that is down is not asked, and the copy stays until it is back", () => {
  const harness = former();
  const [first] = look(harness, RECORD) as [Call, Call, Call];
  const refused = { undelivered: true, reason: "refused" };
  harness.step({ kind: "call-failed", id: first.id, ...refused });
  assert.equal(nextScan(harness, 3 * TICKS_AFTER_FAILURE), undefined, "a pass would be in vain");
  assert.equal(isDropped(harness), false);
  assert.equal(harness.replica.membership.memberStatus(SELF), "leaving");
  harness.asked(first.to, { method: "gossip.states", states: [] });
  for (const call of look(harness, RECORD)) answer(harness, call, missing());
  assert.equal(isDropped(harness), true);
});

Deno.test("orphans: a node that starts again looks for what it has left, unless nothing ever changed", () => {
  const document = afterLeave(former().replica, SELF, "n2", true).document();
  for (const membership of [document, undefined]) {
    const boot = membership === undefined ? {} : { membership };
    const harness = new ReplicaHarness(SELF, QUIET, boot);
    harness.step({ kind: "start" });
    assert.equal(nextScan(harness) !== undefined, membership !== undefined);
  }
});

Deno.test("orphans: hints are left to their delivery, and planned ranges to their transfer", () => {
  const harness = former();
  const hint = { ...RECORD, hintFor: [{ node: "n2", since: 1 }] };
  assert.deepEqual(look(harness, hint), []);

  const planned = afterLeave(harness.replica, "n2", "n2", false);
  const range = planned.ring.steps.find((step) => step.sender === "n2")?.range as number;
  const receiver = planned.ring.steps.find((step) => step.range === range)?.receiver as string;
  const key = Array.from({ length: 20_000 }, (_, i) => `k${i}`)
    .find((each) => planned.ring.rangeOfKey(each) === range) as string;
  const next = new ReplicaHarness(receiver, { ...QUIET, transfersMax: 1 });
  next.step({ kind: "start" });
  next.asked("n3", { method: "membership", state: planned.state() });
  next.saved();
  next.pass(50);
  for (const { id } of next.take("scan")) {
    next.step({ kind: "scanned", id, records: [{ ...RECORD, key }], next: null });
  }
  assert.deepEqual(next.calls("orphan.check"), []);
});

Deno.test("orphans: an owner names what it lacks, and all that it cannot judge", () => {
  const { ring } = new ReplicaHarness(SELF, QUIET).replica;
  const keys = Array.from({ length: 1_000 }, (_, i) => `k${i}`);
  const owned = keys.filter((key) => ring.primariesOfKey(key).includes(SELF));
  const [same = "", other = "", absent = "", broken = ""] = owned;
  const foreign = keys.find((key) => !owned.includes(key)) as string;
  const ask = (harness: ReplicaHarness, asked: readonly string[]) => {
    const digests = asked.map((key) => digestOf({ ...RECORD, key }));
    const reply = harness.asked("n2", { method: "orphan.check", keys: digests });
    if (reply !== undefined) return reply;
    const loads = harness.take("load");
    for (const { id, key } of loads) {
      assert.equal(harness.answerTo(), undefined, "it has not looked at all of them");
      const siblings = key === other ? [] : RECORD.siblings;
      const record = key === absent ? null : { key, siblings };
      if (key === broken) harness.step({ kind: "storage-failed", id, reason: "broken" });
      else harness.step({ kind: "loaded", id, record });
    }
    return harness.answerTo();
  };
  const harness = new ReplicaHarness(SELF, QUIET);
  harness.step({ kind: "start" });
  assert.deepEqual(
    ask(harness, [other, same, foreign, absent, broken]),
    missing(other, foreign, absent, broken),
  );
  assert.deepEqual(ask(harness, [foreign]), missing(foreign));
  const many = owned.slice(4, 4 + 300);
  assert.deepEqual(ask(harness, many), missing(...many.slice(256)), "at most 256 at once");

  const restarted = new ReplicaHarness(SELF, QUIET, {
    previous: { incarnation: 3, bootNumber: 1 },
  });
  restarted.step({ kind: "start" });
  assert.deepEqual(ask(restarted, [same]), missing(same), "its disk may lack something");
});

Deno.test("orphans: where one owner has failed, another one is not sent what it lacks", () => {
  const harness = former();
  const [first, second] = look(harness, RECORD) as [Call, Call];
  answer(harness, first, REFUSED);
  answer(harness, second, missing(KEY));
  assert.deepEqual(harness.calls("replica.put"), [], "it has its turn again in the next pass");
});

Deno.test("orphans: a late answer to an earlier pass changes nothing", () => {
  const harness = former();
  const [first, second] = look(harness, RECORD) as [Call, Call];
  answer(harness, first, REFUSED);
  for (const call of look(harness, RECORD)) answer(harness, call, missing());
  assert.equal(isDropped(harness), true);
  look(harness);
  harness.saved();
  assert.equal(harness.replica.isAtRest, true);
  answer(harness, second, REFUSED);
  assert.equal(harness.replica.isAtRest, true);
});

Deno.test("orphans: a clock that is set back does not stop the scan of a busy disk", () => {
  const harness = former();
  harness.now += 3_600_000_000;
  for (let scan = nextScan(harness); scan !== undefined; scan = nextScan(harness)) {
    harness.step({ kind: "scanned", id: scan.id, records: [], next: null });
  }
  harness.now -= 3_600_000_000;
  harness.keepDiskBusy();
  harness.replica["parts"].orphanedReplicas.onLeftBehind();
  const state = afterLeave(harness.replica, SELF, "n5", false).state();
  harness.asked("n2", { method: "membership", state });
  assert.notEqual(nextScan(harness, 10), undefined);
});
