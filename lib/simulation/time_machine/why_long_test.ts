import assert from "node:assert/strict";
import { checkNamedFaults } from "../../../tests/support/named_faults.ts";
import type { Scenario } from "../scenario/scenario.ts";
import { operationsOf } from "../scenario/script.ts";
import { swarmScenario } from "../scenario/swarm.ts";
import type { Operation } from "../workload/history.ts";
import type { Mark, MarkKind } from "./marks.ts";
import { editable, Timeline } from "./timeline.ts";
import { Why } from "./why.ts";

const SEEDS = Number(Deno.env.get("WHY_SEEDS") ?? 24);
const KINDS: readonly MarkKind[] = ["stale", "siblings", "refused", "lost"];

function finished(timeline: Timeline): Timeline {
  while (!timeline.advance(100_000));
  return timeline;
}

/**
 * Returns a random scenario in which reads can be stale. In every third scenario, writes can be
 * lost too.
 */
function weakScenario(seed: number): Scenario {
  const scenario = swarmScenario(seed, { style: "scattered" });
  const { workload } = scenario;
  const mode = seed % 3 === 0 ? "lww" : "dvv";
  return editable({
    ...scenario,
    // Knobs are reset, because the time machine cannot change them, and so could not offer one as a
    // remedy.
    knobs: {},
    config: { ...scenario.config, mode, r: 1, w: 1, pr: 0, pw: 0 },
    workload: workload.kind === "mix" ? { ...workload, options: [{}] } : workload,
  });
}

/** Finds the same operation in another run, where its time may differ. */
function counterpart(operation: Operation, from: Timeline, to: Timeline): Operation | undefined {
  const index = operationsOf(from.scenario).findIndex((each) =>
    each.atUs === operation.startedAt && each.client === operation.client &&
    each.key === operation.key
  );
  const startedAt = operationsOf(to.scenario)[index]?.atUs ?? operation.startedAt;
  return to.finished.driver.history.operations.find((each) =>
    each.startedAt === startedAt && each.client === operation.client && each.key === operation.key
  );
}

/** True if the anomaly does not happen in the other run. */
function isGone(mark: Mark, from: Timeline, to: Timeline): boolean {
  const { history } = to.finished.driver;
  const inOther = (id: number) =>
    counterpart(from.finished.driver.history.get(id), from, to)?.id ?? -1;
  const [first = -1, ...others] = mark.operations.map(inOther);
  if (first === -1) return false;
  const operation = history.get(first);
  switch (mark.kind) {
    case "refused":
      return operation.outcome === "ok";
    case "siblings":
      // An explanation is about the two oldest siblings. If a write has become an update, its put
      // is found through its get.
      return !mark.operations.slice(1).toSorted((a, b) => a - b).slice(0, 2).map(inOther)
        .map((id) =>
          history.operations.find(({ act, kind, contextFrom }) =>
            act === "update" && kind === "put" && contextFrom === id
          )?.id ?? id
        )
        .every((id) => operation.returned.includes(id));
    default:
      return !to.marks.some((each) =>
        each.kind === mark.kind && each.operations[0] === first &&
        (mark.kind === "lost" || each.operations.at(-1) === others.at(-1))
      );
  }
}

Deno.test("why: the named faults are enough, and nine remedies out of ten help", () => {
  const found = { gone: 0, claimed: 0, all: 0 };
  const kinds = new Set<MarkKind>();
  for (let seed = 1; seed <= SEEDS; seed++) {
    const timeline = finished(Timeline.start(weakScenario(seed)));
    for (const kind of KINDS) {
      const mark = timeline.marks.find((each) => each.kind === kind);
      if (mark === undefined) continue;
      const why = new Why(timeline).explain(mark);
      assert.ok(why !== null && why.sentences.length > 0, mark.text);
      kinds.add(kind);
      found.all++;
      if (why.remedy === null) continue;
      if (checkNamedFaults(timeline, mark, why)) found.claimed++;
      const other = finished(timeline.edited(why.remedy.scenario));
      if (isGone(mark, timeline, other)) found.gone++;
    }
  }
  assert.deepEqual([...kinds].toSorted(), [...KINDS].toSorted());
  assert.ok(found.claimed >= 0.7 * found.all, `${found.claimed} of ${found.all} confirmed`);
  assert.ok(found.all >= 45, `${found.all} anomalies`);
  assert.ok(found.gone >= 0.9 * found.all, `${found.gone} of ${found.all} explained`);
});
