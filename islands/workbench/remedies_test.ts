/** Follows the remedies that the page offers, and checks that each one improves the answer. */
import { ok } from "node:assert/strict";
import { FIGURES } from "../../lib/experiments/figures/figures.ts";
import { opened } from "../../tests/support/workbench.ts";

const LOAD = { operations: 200, rate: 100, acts: { get: 1, "put-with-context": 1 } };
const REGIONS = { zones: { eu: { us: "40", asia: "90" }, us: { asia: "70" } } };
const SLOPPY = { sloppy: true, hintedHandoff: true };
const DOWN = { kind: "crash", node: "n1", atMs: 500, downMs: 1_000 };
const CUT = { kind: "partition", cutOff: 2, atMs: 0, forMs: 60_000 };
const load = (more) => ({ workload: { ...LOAD, ...more } });

// Each test gets the figure of each point, without the remedy and with it.
const rises = (old, next) => next.at(-1) > old.at(-1);
const falls = (old, next) => next[0] < old[0];
const appears = (old, next) => !(old[0] > 0) && next[0] > 0;
const spreads = (old, next) => next[1] / next[0] > 1.5 * old[1] / old[0];

const CASES = [
  ["Use 3/2/2", "stale", falls, {
    config: { r: 1, w: 1 },
    ...load({ keys: 1, rate: 1_000 }),
    vary: { "config.sloppy": [false, true] },
  }],
  ["Read each put back", "stale", appears, {
    ...load({ keys: 5_000 }),
    vary: { quorums: ["3/1/1", "3/2/2"] },
  }],
  ["Let them ask the nearest", "mean", falls, {
    nodes: 3,
    network: REGIONS,
    ...load({ zone: "eu", routing: "any" }),
  }],
  ["Forward to the fastest owner", "mean", falls, {
    nodes: 9,
    config: { r: 1, w: 1 },
    network: REGIONS,
    ...load({ zone: "eu", operations: 600 }),
  }],
  ["Turn it on", "served", rises, { config: SLOPPY, faults: [CUT], ...load({ rate: 20 }) }],
  ["Let them try another node", "served", rises, { faults: [DOWN] }],
  ["Let each know only its own reads", "siblings", rises, load({ keys: 1, sharedContexts: true })],
  ["Let each client ask without a pause", "throughput", spreads, {
    vary: { "workload.clients": [1, 4] },
  }],
  ["Limit them to 2,000 steps", "mean", spreads, { vary: { "workload.rate": [50, 1_200] } }],
  ["Limit them to 1,000,000 bytes", "mean", spreads, {
    vary: { "workload.valueBytes": [10, 1e4] },
  }],
  ["Use 100,000 bytes", "mean", (old, next) => spreads(next, old), {
    ...load({ valueBytes: 10, rate: 10 }),
    network: { latency: "all=5" },
    vary: { "network.bytesPerSecond": [1e7, 1e9] },
  }],
  ["Turn it on", "recoverMs", appears, { config: { sloppy: true }, faults: [DOWN] }],
  ["Replace a node", "recoverMs", appears, {}],
  ["Make the load longer", "hints", appears, {
    config: SLOPPY,
    faults: [{ ...DOWN, atMs: 4_000 }],
  }],
  ["Delay every message", "mean", rises, { network: { latency: "W,A,R,S=5" } }],
];

for (const [label, y, isBetter, file] of CASES) {
  Deno.test(`the remedy “${label}” improves ${y}`, async () => {
    const { bench, editor, drawn } = await opened({
      question: "q",
      runs: 2,
      network: { latency: "all=exp(1)" },
      workload: LOAD,
      plots: [{ y, operation: "all" }],
      ...file,
    });
    const shown = async () => {
      const { tables: [table], hints } = await drawn();
      const column = table?.heads.indexOf(FIGURES[y].label);
      const offer = [...hints, ...bench.checked.value.hints]
        .find(({ remedy }) => remedy?.label.startsWith(label));
      return {
        offer,
        hints,
        values: table?.rows.map(({ cells }) => parseFloat(cells[column])) ?? [],
      };
    };
    const old = await shown();
    ok(old.offer, JSON.stringify(old.hints));
    await editor.apply(old.offer.remedy);
    const next = await shown();
    ok(isBetter(old.values, next.values), `from ${old.values} to ${next.values}`);
    ok(next.offer === undefined, "the remedy is offered again");
  });
}
