import assert from "node:assert/strict";
import * as fc from "fast-check";
import { silenceIntervalsMax } from "../../health/time_bounds.ts";
import { FailureDetector, phiOf } from "./failure_detector.ts";

const SECOND = 1_000_000;

function detector(): FailureDetector {
  const made = new FailureDetector({ phiThreshold: 8, phiWindow: 100 });
  made.watch("a", SECOND, 0);
  return made;
}

Deno.test("detector: phi is -log10 of the normal tail, and rises with the time without heartbeats", async () => {
  // A normal distribution's tails beyond 1, 2 and 3 deviations are 0.1587, 0.0228 and 0.00135.
  for (const [y, tail] of [[1, 0.1587], [2, 0.0228], [3, 0.00135]] as const) {
    assert.ok(Math.abs(phiOf(y, 0, 1) + Math.log10(tail)) < 0.05, `${y}`);
  }
  await fc.assert(fc.property(fc.double({ min: -50, max: 50, noNaN: true }), (y) => {
    assert.ok(phiOf(y, 0, 1) >= 0 && phiOf(y + 0.5, 0, 1) >= phiOf(y, 0, 1));
  }));
});

Deno.test("detector: a node is up with regular heartbeats, down without, and up again after the next one", () => {
  const made = detector();
  for (let beat = 1; beat <= 20; beat++) made.onHeartbeat("a", SECOND, beat * SECOND);
  assert.ok(made.isUp("a", 21 * SECOND));
  assert.ok(!made.isUp("a", 30 * SECOND));
  assert.ok(made.phi("a", 30 * SECOND) > 8);
  assert.deepEqual(made.changes(30 * SECOND), [{ node: "a", up: false }]);
  assert.deepEqual(made.changes(30 * SECOND), []);
  made.onHeartbeat("a", SECOND, 31 * SECOND);
  assert.ok(made.isUp("a", 32 * SECOND));
});

Deno.test("detector: whatever gaps it has seen, it believes a node down after the stated silence", async () => {
  const gaps = fc.array(fc.constantFrom(0, 0.5, 1, 6, 30, 600), { maxLength: 120 });
  await fc.assert(
    fc.property(gaps, fc.constantFrom(0.5, 3, 8, 10, 16, 100), (seconds, phiThreshold) => {
      const made = new FailureDetector({ phiThreshold, phiWindow: 100 });
      made.watch("a", SECOND, 0);
      let now = 0;
      for (const gap of seconds) made.onHeartbeat("a", SECOND, now += gap * SECOND);
      assert.ok(!made.isUp("a", now + silenceIntervalsMax(phiThreshold) * SECOND + 1));
    }),
    { seed: 1 },
  );
});

Deno.test("detector: a longer heartbeat interval of a sender is taken into account", () => {
  const made = detector();
  for (let beat = 1; beat <= 20; beat++) made.onHeartbeat("a", 4 * SECOND, beat * 4 * SECOND);
  assert.ok(made.isUp("a", 80 * SECOND + 12 * SECOND));
});

Deno.test("detector: one refused call or several unanswered ones cause suspicion, and contact ends it", () => {
  const made = detector();
  assert.ok(!made.onFailure("a", false) && !made.onFailure("a", false));
  assert.ok(made.isUp("a", 1));
  made.onContact("a", 1);
  assert.ok(!made.onFailure("a", false) && made.isUp("a", 1));
  assert.ok(made.onFailure("a", true));
  assert.ok(!made.isUp("a", 1));
  made.onHeartbeat("a", SECOND, 2);
  assert.ok(
    !made.isUp("a", 2),
    "heartbeats via other nodes do not end the suspicion of a direct path",
  );
  assert.ok(made.onContact("a", 3) && made.isUp("a", 3));
  assert.equal(made.phi("stranger", 3), Infinity);
});

Deno.test("detector: the cause of a suspicion is the evidence that led to it", () => {
  const made = detector();
  assert.equal(made.whyDown("a", 1), null);
  made.onFailure("a", true);
  assert.equal(made.whyDown("a", 1), "refused");
  made.onContact("a", 2);
  assert.equal(made.whyDown("a", 2), null);
  for (let call = 0; call < 3; call++) made.onFailure("a", false);
  assert.equal(made.whyDown("a", 3), "unanswered");
  made.onContact("a", 4);
  assert.equal(made.whyDown("a", 100 * SECOND), "silent");
});

Deno.test("detector: the suspicion follows the latest gaps, in intervals", () => {
  const made = new FailureDetector({ phiThreshold: 8, phiWindow: 2 });
  made.watch("a", SECOND, 0);
  const phiAfter = (seconds: number) => made.phi("a", last * SECOND + seconds * SECOND);
  let last = 0;
  const beatAt = (...times: number[]) => {
    for (const at of times) made.onHeartbeat("a", SECOND, at * SECOND);
    last = times.at(-1) as number;
  };
  assert.equal(phiAfter(3), phiOf(3, 1, 1), "before the first gap");
  beatAt(0.5);
  assert.equal(phiAfter(3), phiOf(3, 1, 1), "quick heartbeats do not make it impatient");
  beatAt(1, 2, 7);
  assert.equal(phiAfter(4), phiOf(4, 3, 2), "gaps of 1 and 5");
  beatAt(8);
  assert.equal(phiAfter(4), phiOf(4, 3, 2));
  beatAt(9);
  assert.equal(phiAfter(4), phiOf(4, 1, 1), "the long gap is forgotten");
});

Deno.test("detector: a node is down exactly when phi reaches the threshold", () => {
  for (const phiThreshold of [1, 8, 20]) {
    const made = new FailureDetector({ phiThreshold, phiWindow: 9 });
    made.watch("a", SECOND, 0);
    for (let at = 0; at < 15 * SECOND; at += 10_000) {
      assert.equal(made.isUp("a", at), made.phi("a", at) < phiThreshold, `${phiThreshold}: ${at}`);
    }
  }
  assert.equal(phiOf(0, 0, 1).toFixed(9), Math.log10(2).toFixed(9));
});

Deno.test("detector: the time that a node was away is no gap, and only watched nodes are remembered", () => {
  const made = detector();
  made.watch("b", SECOND, 0);
  assert.deepEqual(made.changes(30 * SECOND), [{ node: "a", up: false }, { node: "b", up: false }]);
  assert.equal(made.onContact("a", 30 * SECOND), true);
  assert.equal(made.onContact("a", 30 * SECOND), false);
  assert.equal(made.phi("a", 33 * SECOND), phiOf(3, 1, 1));
  made.onHeartbeat("a", SECOND, 31 * SECOND);
  assert.equal(made.phi("a", 34 * SECOND), phiOf(3, 1, 1));
  made.watch("a", SECOND, 60 * SECOND);
  assert.equal(made.phi("a", 34 * SECOND), phiOf(3, 1, 1), "it is watched already");
  made.forgetOthers(new Set(["a"]));
  assert.deepEqual([made.isUp("a", 31 * SECOND), made.isUp("b", 31 * SECOND)], [true, false]);
  assert.equal(made.phi("b", 0), Infinity);
  assert.deepEqual([made.onContact("b", 0), made.onFailure("b", true)], [false, false]);
});

Deno.test("detector: time in which this node did not run is nobody's silence", () => {
  const made = detector();
  const beats = (from: number, to: number) => {
    for (let beat = from; beat <= to; beat++) {
      made.onHeartbeat("a", SECOND, beat * SECOND);
      made.looked(beat * SECOND, (beat + 1) * SECOND);
    }
  };
  beats(1, 20);
  // This node pauses, and wakes up at second 60 instead of 21. The peer must count as up even
  // before this node's next tick.
  assert.ok(made.isUp("a", 60 * SECOND));
  assert.deepEqual(made.changes(60 * SECOND), []);
  made.looked(60 * SECOND, 61 * SECOND);
  assert.ok(made.isUp("a", 61 * SECOND));
  beats(61, 80);
  // The pause was not recorded as a heartbeat gap, so a peer that dies is still noticed quickly.
  for (let at = 81; at < 90; at++) made.looked(at * SECOND, (at + 1) * SECOND);
  assert.ok(!made.isUp("a", 90 * SECOND));
});

Deno.test("detector: the oldest gap is forgotten first", () => {
  const made = new FailureDetector({ phiThreshold: 8, phiWindow: 3 });
  made.watch("a", SECOND, 0);
  for (const at of [9, 10, 11, 12]) made.onHeartbeat("a", SECOND, at * SECOND);
  assert.equal(made.phi("a", 15 * SECOND), phiOf(3, 1, 1));
});
