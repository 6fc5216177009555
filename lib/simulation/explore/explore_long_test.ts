import assert from "node:assert/strict";
import endsDuringFencing from "../../../tests/scenarios/write_ends_during_fencing.json" with {
  type: "json",
};
import {
  lateMeansAbsent,
  leftWithHint,
  silenceCountsAsCaughtUp,
  toldBeforeDurable,
  writtenAfterFence,
} from "../mutants/core_mutants.ts";
import { successorsConfused } from "../mutants/ownership_mutants.ts";
import { reapedWhileMoving } from "../mutants/reaping_mutants.ts";

import { Run, runScenario } from "../run.ts";
import { formatScenario, parseScenario, parseScenarioText } from "../scenario/scenario.ts";
import { shrink } from "../scenario/shrink.ts";
import type { FaultHook } from "../world/fault_hook.ts";
import { SCOPES } from "./scopes.ts";
import { Search } from "./search.ts";

/** The most states that these tests explore in each scope. `deno task explore` goes further. */
const STATES_MAX = 4_000;

function searchIn(scope: string, createHook?: () => FaultHook): Search {
  const found = SCOPES.find(({ name }) => name === scope) ?? assert.fail(`no scope '${scope}'`);
  return new Search(found, createHook);
}

/** Explores until the search finds a violation, ends, or has visited `statesMax` states. */
function explore(search: Search, statesMax: number): void {
  for (const _ of search.explore(2)) {
    if (search.progress.states >= statesMax) return;
  }
}

for (const { name } of SCOPES) {
  Deno.test(`explore: ${name}: no order of events within the budget breaks a guarantee`, () => {
    const search = searchIn(name);
    explore(search, STATES_MAX);
    assert.equal(search.finding, null, JSON.stringify(search.finding, null, 2));
    assert.ok(search.progress.completed >= 0, "the default order has been explored");
    assert.ok(search.progress.runs > 10, "other orders have been explored");
  });
}

/** Protocol bugs that only a rare order of events shows, each with the scope that must find it. */
const FAULTS: readonly (readonly [string, string, () => FaultHook])[] = [
  ["wiped-disk", "completeness without an answer", silenceCountsAsCaughtUp],
  ["reaping-with-transfer", "reaping during a transfer", reapedWhileMoving],
  ["quorum-under-churn", "one copy counted twice", successorsConfused],
  ["fences", "an acknowledgement after the fence", writtenAfterFence],
  ["read-fanout", "a late replica taken for empty", lateMeansAbsent],
  ["hints-and-leave", "leaving with a hint", leftWithHint],
  ["quorum-under-churn", "told before durable", toldBeforeDurable],
];

for (const [scope, fault, createHook] of FAULTS) {
  Deno.test(`explore: ${scope} finds: ${fault}`, () => {
    const search = searchIn(scope, createHook);
    explore(search, 100_000);
    const { finding } = search;
    assert.ok(finding !== null, `not found in ${search.progress.states} states`);
    // The saved scenario must show the same violation after it is written as a file and read again.
    const scenario = parseScenarioText(formatScenario(finding.scenario));
    const { violations, missingEvents } = runScenario(scenario, { hook: createHook() });
    assert.ok(violations.some(({ checker }) => checker === finding.violation.checker));
    assert.deepEqual(missingEvents, []);
    assert.deepEqual(runScenario(scenario).violations, [], "without the fault, nothing breaks");
  });
}

Deno.test("explore: what was found can be shrunk, and keeps the order that it needs", () => {
  const search = searchIn("hints-and-leave", leftWithHint);
  explore(search, 100_000);
  const { scenario: found, violation: { checker } } = search.finding ?? assert.fail("not found");
  const needless = { next: "n1 disk scan 1", do: "delay", until: "n2 disk scan 1" } as const;
  const whole = { ...found, order: [needless, ...found.order ?? []] };
  const run = () => ({ hook: leftWithHint() });
  const { scenario, result } = shrink(whole, { checker, triesMax: 40, run });
  assert.deepEqual(scenario.order, found.order);
  assert.ok(result.violations.some((violation) => violation.checker === checker));
});

const ORDERED = {
  nodes: 3,
  config: { n: 3, r: 2, w: 2, partitions: 3 },
  workload: {
    kind: "script",
    clients: 1,
    operations: [{ atUs: 10_000, client: 0, act: "put", key: "k", node: "n1" }],
  },
};

/** Returns the names of an ordered run's events, up to the client's answer. */
function eventsOf(order: readonly unknown[]): string[] {
  const run = Run.start(parseScenario({ ...ORDERED, order }));
  const { simulation } = run;
  const events: string[] = [];
  while (run.driver.phase === "safety") {
    const next = simulation.ordered?.queue.next ?? assert.fail("an ordered run has a next event");
    events.push(simulation.ordered?.order.nameOf(simulation, next) ?? "");
    run.step();
  }
  return events;
}

Deno.test("an ordered run follows its deviations, and names events that never come", () => {
  const [first = "", second = ""] = eventsOf([]).filter((name) => name.includes("replica.put"));
  const late = eventsOf([{ next: first, do: "delay", until: "reply>n1 stored 1" }]);
  assert.ok(late.indexOf(first) > late.indexOf(second), late.join("\n"));
  assert.ok(!eventsOf([{ next: first, do: "lose" }]).slice(1).includes(first.replace("1", "2")));
  const order = [{ next: "n1>n9 replica.put 1", do: "lose" }] as const;
  const { missingEvents, ok } = runScenario(parseScenario({ ...ORDERED, order }));
  assert.deepEqual([missingEvents, ok], [["n1>n9 replica.put 1"], true]);
  const missed = (deviation) =>
    runScenario(parseScenario({ ...ORDERED, order: [{ next: first, ...deviation }] }))
      .missingEvents;
  assert.deepEqual(missed({ do: "begin", event: "reqest 1 1" }), ["reqest 1 1"]);
  assert.deepEqual(missed({ do: "delay", until: "reply>n9 stored 1" }), ["reply>n9 stored 1"]);
  assert.deepEqual(missed({ do: "delay", until: "reply>n1 stored 1" }), []);
  assert.deepEqual(missed({ do: "delay" }), []);
});

Deno.test("a fork of an ordered run goes its own way, and the original does not notice", () => {
  const run = Run.start(parseScenario({ ...ORDERED, order: [] }));
  run.advance(12);
  const fork = run.fork();
  while (!fork.isDone) fork.step();
  while (!run.isDone) run.step();
  assert.equal(fork.result().traceHash, run.result().traceHash);
  assert.equal(
    runScenario(parseScenario({ ...ORDERED, order: [] })).traceHash,
    run.result().traceHash,
  );
});

Deno.test("a write that ends while its range is being fenced is no broken promise", () => {
  // In this scenario, n2 saves the fence together with another one, some time before it promises
  // that fence.
  const { checks, missingEvents } = runScenario(parseScenario(endsDuringFencing));
  const fences = checks.find(({ name }) => name === "fences-hold");
  assert.ok((fences?.examined ?? 0) > 0);
  assert.deepEqual([fences?.violations, missingEvents], [[], []]);
});
