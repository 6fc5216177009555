import { deepEqual, equal, ok, throws } from "node:assert/strict";
import { Run, runScenario } from "../simulation/run.ts";
import {
  formatScenario,
  parseScenario,
  parseScenarioText,
} from "../simulation/scenario/scenario.ts";
import { withOccurrences } from "./recurrence.ts";
import { withTargets } from "./targets.ts";

const CRASH = { kind: "crash", node: "*", atMs: 100, downMs: 100 };
const ZONED = [..."aabbcc"].map((zone, i) => ({ id: `n${i + 1}`, zone }));
const ZONE_CRASH = { kind: "crash", zone: "b", atMs: 100, downMs: 100 };
const SEEDS = Array.from({ length: 100 }, (_, i) => i);

const nodesHit = (input) => withTargets(parseScenario(input)).faults.map(({ node }) => node);

Deno.test("faults of a random node hit different nodes at once, and any node in some run", () => {
  const faults = [CRASH, CRASH, { ...CRASH, node: "n2" }];
  const hit = SEEDS.map((seed) => nodesHit({ seed, nodes: 4, faults }));
  ok(hit.every((nodes) => new Set(nodes).size === 3));
  deepEqual([...new Set(hit.map(([first]) => first))].sort(), ["n1", "n3", "n4"]);
});

Deno.test("random crashes hit different nodes although other faults affect every node", () => {
  const skew = (node) => ({ kind: "clock-skew", node, atMs: 0, forMs: 900, byMs: 5 });
  for (const skewed of [["n1"], ["n1", "n2", "n3"], ["*", "*"]]) {
    const faults = [...skewed.map(skew), CRASH, { ...CRASH, kind: "wipe" }, CRASH];
    const hit = SEEDS.map((seed) => nodesHit({ seed, nodes: 3, faults }).slice(skewed.length));
    ok(hit.every((nodes) => new Set(nodes).size === 3), `${skewed}`);
    equal(new Set(hit.map(([first]) => first)).size, 3);
  }
});

Deno.test("a random node may be hit again later, unless it has been removed", () => {
  const repeats = (first) =>
    SEEDS.map((seed) => nodesHit({ seed, faults: [first, { ...CRASH, atMs: 900 }] }))
      .filter(([a, b]) => a === b).length;
  ok(repeats(CRASH) > 5);
  equal(repeats({ kind: "remove", node: "*", atMs: 1 }), 0);
});

Deno.test("a fault of a zone runs like one fault for each of its nodes, and is saved as one", () => {
  const base = { nodes: ZONED, workload: { rate: 500, operations: 200, routing: "balancer" } };
  const scenario = parseScenario({ ...base, faults: [ZONE_CRASH] });
  const listed = parseScenario({
    ...base,
    faults: ["n3", "n4"].map((node) => ({ ...CRASH, node })),
  });
  deepEqual(runScenario(scenario), runScenario(listed));
  deepEqual(Run.start(scenario).scenario, listed);
  deepEqual(parseScenarioText(formatScenario(scenario)).faults, [ZONE_CRASH]);
});

Deno.test("a recurring fault of a zone hits all its nodes together", () => {
  const scenario = parseScenario({ nodes: ZONED, faults: [{ ...ZONE_CRASH, everyMs: 500 }] });
  const outages = [...Map.groupBy(withOccurrences(scenario, 9_000).faults, ({ atMs }) => atMs)];
  ok(outages.length > 5);
  for (const [, faults] of outages) deepEqual(faults.map(({ node }) => node), ["n3", "n4"]);
});

Deno.test("a target that cannot be hit is refused, with the cause", () => {
  const refused = (fault, why, nodes = ZONED) =>
    throws(() => parseScenario({ nodes, faults: [fault] }), why);
  refused({ ...ZONE_CRASH, zone: "d" }, /zone must be one of .*a.*b.*c/);
  refused({ ...ZONE_CRASH, node: "n1" }, /zone must be left out, as node is given/);
  refused(ZONE_CRASH, /no node has a zone/, 3);
  refused({ ...ZONE_CRASH, zone: undefined }, /node must be one of .*, or a zone/);
  refused({ kind: "join", node: "*", atMs: 1 }, /node must be/);
  const jump = { kind: "clock-jump", node: "*", atMs: 1, byMs: 600_000 };
  throws(() => parseScenario({ faults: [jump, { ...jump, atMs: 2 }] }), /shift the clock/);
});
