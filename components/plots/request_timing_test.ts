import assert from "node:assert/strict";
import { requestEvent } from "../../tests/dashboard/page_examples.ts";
import { axisTicks, describeAnswer, timingOf, timingOfReply } from "./request_timing.ts";

Deno.test("the client was answered when the coordinator says, also after the last needed replica", () => {
  assert.equal(timingOf(requestEvent()).servedMs, 2.1);
  // With W=1 the coordinator still waits for its own disk, and with PW for further owners.
  assert.equal(timingOf(requestEvent({ method: "put", needed: 1, tookUs: 9_000 })).servedMs, 9);
});

Deno.test("bars show late replicas, fallbacks, and failures with their reason", () => {
  const timing = timingOf(requestEvent({
    tookUs: 2_000,
    replicas: [
      ...requestEvent().replicas,
      { node: "n4", primary: false, outcome: "answered", sentUs: 500, answeredUs: 2_000 },
      {
        node: "n5",
        primary: true,
        outcome: "failed",
        sentUs: 0,
        answeredUs: 90,
        reason: "refused",
      },
      { node: "n6", primary: true, outcome: "pending", sentUs: 0 },
    ],
  }));
  assert.deepEqual(timing.replicaTimings.map((bar) => bar.note), [
    "the coordinator, answered at 400 µs",
    "owner, answered at 9.00 ms, after the client",
    "owner, answered at 2.10 ms, after the client",
    "stand-in, answered at 2.00 ms",
    "owner, failed: refused",
    "owner, no answer yet",
  ]);
  assert.equal(timing.servedMs, 2);
  assert.ok(timing.endMs > 9);
});

Deno.test("a refused request is not drawn as an answered one", () => {
  assert.equal(
    describeAnswer(timingOf(requestEvent())),
    "R = 2, client answered at 2.10 ms",
  );
  const refused = requestEvent({
    outcome: "quorum-not-met",
    tookUs: 9_000,
    replicas: [
      { node: "n1", primary: true, outcome: "answered", sentUs: 0, answeredUs: 400 },
      {
        node: "n2",
        primary: true,
        outcome: "failed",
        sentUs: 0,
        answeredUs: 500,
        reason: "refused",
      },
    ],
  });
  assert.equal(
    describeAnswer(timingOf(refused)),
    "R = 2, 1 answered: error at 9.00 ms",
  );
  assert.equal(
    describeAnswer(timingOf({ ...refused, needed: 1 })),
    "R = 1, 1 answered, but too few of the answers counted: error at 9.00 ms",
  );
  // A request fails at once if too few owners are up for PR. R is not to blame, although the error
  // comes before the answers.
  assert.equal(
    describeAnswer(timingOf({ ...refused, needed: 1, tookUs: 100 })),
    "R = 1, 1 answered, but too few of the answers counted: error at 100 µs",
  );
});

Deno.test("a client's answer shows the request as far as it is known", () => {
  const timing = timingOfReply({
    method: "put",
    key: "k",
    coordinator: "n1",
    needed: 2,
    replicas: [
      { node: "n1", primary: true, outcome: "answered", sentUs: 0, answeredUs: 400 },
      { node: "n2", primary: true, outcome: "answered", sentUs: 0, answeredUs: 2_500 },
      { node: "n3", primary: true, outcome: "pending", sentUs: 0 },
    ],
  });
  assert.equal(timing.servedMs, 2.5);
  assert.equal(timing.needed, 2);
  assert.equal(timing.replicaTimings[2]?.toMs, null);
});

Deno.test("axes have round steps from 0, and at most the given number", () => {
  assert.deepEqual(axisTicks(10, 5), [0, 2, 4, 6, 8, 10]);
  assert.deepEqual(axisTicks(0.037, 4), [0, 0.01, 0.02, 0.03]);
  assert.deepEqual(axisTicks(0, 4), [0]);
  for (const end of [0.001, 0.3, 7, 99, 12_345]) {
    const ticks = axisTicks(end, 5);
    assert.ok(ticks.length >= 2 && ticks.length <= 6, `${end}: ${ticks}`);
    assert.ok((ticks.at(-1) as number) <= end);
  }
});
