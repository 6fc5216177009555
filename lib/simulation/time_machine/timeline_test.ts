import assert from "node:assert/strict";
import { runScenario } from "../run.ts";
import { parseScenario, type Scenario } from "../scenario/scenario.ts";
import { swarmScenario } from "../scenario/swarm.ts";
import { differAt, editable, Timeline, TIMELINE_LIMITS } from "./timeline.ts";

const OPTIONS = { limits: { ...TIMELINE_LIMITS, snapshotEvery: 500 } };

function finished(timeline: Timeline): Timeline {
  while (!timeline.advance(10_000));
  return timeline;
}

const example = () =>
  editable(parseScenario({
    seed: 7,
    config: { r: 1, w: 1, gossipIntervalMs: 200, antiEntropyIntervalMs: 1_000 },
    network: { latency: "exp(0.5)" },
    workload: { clients: 4, operations: 300, keys: 5, think: "exp(0.1)" },
    faults: [{ kind: "pause", atMs: 200, forMs: 300, node: "n2" }],
  }));

/** Returns the scenario with one more request and one more fault. */
function changed(scenario: Scenario, atMs: number): Scenario {
  const { workload } = scenario;
  assert.equal(workload.kind, "script");
  const request = { client: 0, act: "put", key: "k1", node: "n3", options: {} } as const;
  const operations = [...workload.operations, { ...request, atUs: atMs * 1_000 }];
  return {
    ...scenario,
    workload: { ...workload, operations },
    faults: [...scenario.faults, { kind: "crash", atMs, downMs: 100, node: "n1" }],
  };
}

Deno.test("timeline: an edit gives the run that the edited scenario gives from its beginning", () => {
  const scenario = example();
  const before = finished(Timeline.start(scenario, OPTIONS));
  assert.equal(before.result?.traceHash, runScenario(scenario).traceHash);
  for (const atMs of [0, 150, 433, scenario.durationMs - 1]) {
    const edit = changed(scenario, atMs);
    assert.equal(differAt(scenario, edit), atMs * 1_000);
    const after = finished(before.edited(edit));
    const whole = finished(Timeline.start(edit, OPTIONS));
    assert.equal(after.result?.traceHash, runScenario(edit).traceHash, `at ${atMs} ms`);
    assert.equal(after.recorder.steps.length, whole.recorder.steps.length);
    assert.equal(after.recorder.messages.length, whole.recorder.messages.length);
    assert.deepEqual(after.marks, whole.marks);
    assert.deepEqual(after.frameAt(200_000), whole.frameAt(200_000));
    // Undoing the edit must give the original run again.
    const undone = finished(after.edited(scenario));
    assert.equal(undone.result?.traceHash, before.result?.traceHash);
  }
});

Deno.test("timeline: also for random scenarios with all faults", () => {
  for (const seed of [3, 17, 29, 41]) {
    const scenario = editable(swarmScenario(seed));
    const before = finished(Timeline.start(scenario, OPTIONS));
    const half = Math.floor(scenario.durationMs / 2);
    const edit = { ...scenario, faults: scenario.faults.filter(({ atMs }) => atMs < half) };
    const after = finished(before.edited(edit));
    assert.equal(after.result?.traceHash, runScenario(edit).traceHash, `seed ${seed}`);
  }
});

Deno.test("timeline: an instant is the same from both directions", () => {
  const timeline = finished(Timeline.start(example(), OPTIONS));
  const instants = [0, 1, 120_000, 250_000, 250_001, 400_000, timeline.endAt];
  const forwards = instants.map((at) => timeline.frameAt(at));
  const backwards = instants.toReversed().map((at) => timeline.frameAt(at)).toReversed();
  assert.deepEqual(backwards, forwards);
  assert.equal(forwards[3]?.nodes[1]?.state, "paused");
});

Deno.test("timeline: every message has the step that sent it, and steps have their causes", () => {
  const { recorder } = finished(Timeline.start(example(), OPTIONS));
  const answered = recorder.messages.filter(({ from, to }) => from === "n1" && to === "clients");
  assert.ok(answered.length > 10);
  for (const message of answered) {
    let cause: unknown = message.sentBy;
    let steps = 0;
    // Following the causes of an answer must lead back to a client's request.
    while (cause !== null && typeof cause === "object" && steps++ < 100) {
      cause = "sentBy" in cause ? cause.sentBy : "cause" in cause ? cause.cause : null;
    }
    assert.ok(steps >= 2 && steps < 100);
  }
  const stale = finished(Timeline.start(example(), OPTIONS)).marks.filter((each) =>
    each.kind === "stale"
  );
  assert.ok(stale.length > 0, "reads with R = W = 1 are sometimes stale");
});

Deno.test("timeline: a removal is marked as a fault, and the node's return as a change", () => {
  const scenario = editable(parseScenario({
    config: { gossipIntervalMs: 200 },
    workload: { clients: 1, operations: 60, keys: 2, think: "100" },
    faults: [
      { kind: "remove", atMs: 200, node: "n2" },
      { kind: "return", atMs: 4_000, node: "n2", rebuilt: true },
    ],
  }));
  const marks = finished(Timeline.start(scenario, OPTIONS)).marks
    .filter(({ kind }) => kind === "fault" || kind === "change");
  assert.deepEqual(marks.map(({ at, kind }) => [at, kind]), [
    [200_000, "fault"],
    [4_000_000, "change"],
  ]);
});
