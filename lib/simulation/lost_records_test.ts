/**
 * Tests that a key whose record was damaged on all owners is not called absent until it is written
 * or deleted.
 */
import assert from "node:assert/strict";
import { each, play, scenarioOf } from "../../tests/simulator/scripted_run.ts";

const REAPING = { tombstoneGraceMs: 500, reapIntervalMs: 100, timeoutMs: 100 };
const ids = (nodes: number) => Array.from({ length: nodes }, (_, i) => `n${i + 1}`);

/**
 * Starts a run in which all records are damaged after one second, and gets then find the damage.
 */
function afterDamage(nodes: number, n: number, faults: object[], ...operations: object[][]) {
  const damage = ids(nodes)
    .map((node) => ({ kind: "disk-corrupt", atMs: 1_000, node, records: 99 }));
  const config = { ...REAPING, n, r: Math.min(n, 2), w: Math.min(n, 2) };
  const first = [each("put", 500), each("get", 1_500)];
  const scenario: object = scenarioOf(
    nodes,
    config,
    [...damage, ...faults],
    ...first,
    ...operations,
  );
  const story = play({ ...scenario, spares: [{ id: "s1" }] } as never);
  assert.deepEqual(story.end().violations.map(({ checker }) => checker), []);
  return story;
}

for (const [nodes, n] of [[1, 1], [3, 1], [3, 3], [5, 3]] as const) {
  for (const [act, values] of [["put", 1], ["delete-blind", 0]] as const) {
    Deno.test(`lost record: gets fail through restarts until a ${act}, with N=${n} of ${nodes}`, () => {
      const restarts = ids(nodes).map((node) => ({ kind: "restart", atMs: 3_000, node }));
      const gets = [2_000, 6_000, 7_500, 12_000];
      const operations = [...gets.map((atMs) => each("get", atMs)), each(act, 7_000)];
      const { answers } = afterDamage(nodes, n, restarts, ...operations);
      assert.deepEqual(gets.map(answers), [
        ["record-damaged"],
        ["record-damaged"],
        [values],
        [values],
      ]);
    });
  }
}

Deno.test("lost record: a write that one owner has missed ends it, even for a read of all three", () => {
  for (const [act, values] of [["put", 1], ["delete-blind", 0]] as const) {
    const cut = { kind: "partition", groups: [["n1", "n2"], ["n3"]], atMs: 2_990, forMs: 200 };
    const gets = each("get", 3_200, { r: 3 });
    assert.deepEqual(afterDamage(3, 3, [cut], each(act, 3_000), gets).answers(3_200), [values]);
  }
});

Deno.test("lost record: it follows its range to a new owner, and onto new disks", () => {
  const join = [{ kind: "join", atMs: 3_000, node: "s1" }];
  const wipes = ids(3).map((node, i) => ({
    kind: "wipe",
    atMs: 3_000 + 2_000 * i,
    node,
    downMs: 10,
  }));
  for (const [n, faults] of [[1, join], [3, wipes]] as const) {
    const { answers } = afterDamage(n, n, faults, each("get", 10_000));
    assert.deepEqual(answers(10_000), ["record-damaged"]);
  }
});

Deno.test("an operator's repair fails for a peer's damaged record until that is replaced", () => {
  const failedKeysWith = (...more) => {
    const faults = [
      { kind: "loss", atMs: 400, forMs: 400, to: ["n2"], legs: ["W"], probability: 1 },
      { kind: "disk-corrupt", atMs: 1_000, node: "n2", records: 1 },
      { kind: "repair", atMs: 2_000, node: "n1" },
      { kind: "repair", atMs: 3_000, node: "n1" },
      ...more,
    ];
    const acts = [100, 500].map((atMs) => each("put", atMs, {}, ["k"]));
    const config = { antiEntropyIntervalMs: 60_000 };
    const played = play(scenarioOf(3, config, faults, ...acts, each("get", 5_000)));
    played.until(4_900);
    return played.run.driver.record.repairs
      .flatMap(({ report }) => report.peer === "n2" ? report.keysFailed : []);
  };
  assert.deepEqual(failedKeysWith(), [1, 0]);
  // A damaged record is replaced only after all other owners have answered, and here n3 is down.
  assert.deepEqual(failedKeysWith({ kind: "crash", atMs: 900, node: "n3", downMs: 9_000 }), [1, 1]);
});

Deno.test("after a repair has replaced a damaged record, the trees are equal again", () => {
  const repairs = [2_000, 3_000, 4_000]
    .flatMap((atMs) => ["n1", "n2"].map((node) => ({ kind: "repair", atMs, node })));
  const faults = [
    { kind: "disk-corrupt", atMs: 1_000, node: "n2", records: 1 },
    { kind: "restart", atMs: 1_100, node: "n2" },
    ...repairs,
  ];
  const config = { antiEntropyIntervalMs: 600_000, scrubIntervalMs: 0 };
  const played = play(scenarioOf(3, config, faults, each("put", 100), each("get", 5_000)));
  played.until(4_900);
  const last = played.run.driver.record.repairs.filter(({ from }) => from === 4_000_000);
  assert.deepEqual(last.map(({ report }) => report.rangesDiffering), [0, 0, 0, 0]);
});
