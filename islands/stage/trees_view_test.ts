/**
 * Tests the anti-entropy view: its example, variations of it, and random runs against the nodes'
 * own trees.
 */
import assert from "node:assert/strict";
import { h } from "preact";
import { render } from "preact-render-to-string";
import { SeededRandom } from "../../lib/random/seeded.ts";
import { Run } from "../../lib/simulation/run.ts";
import { treesOf, treeStepsOf } from "../pictures/trees.ts";
import { TimelineServer } from "../time_machine/server.ts";
import { readPlot } from "./plot.ts";
import { SETTLE_MS, Staging } from "./scenario.ts";
import { TreesPicture } from "./trees_view.tsx";

const SPLIT = "acts=300.add.Ann_2300.split";
const STRICT = "sloppy=false&stored=true";
const EXAMPLE = `${STRICT}&${SPLIT}_4300.add.Ann_6300.heal`;

/**
 * Runs a plot, with the scenario fields that `change` returns replaced. Times are in virtual µs.
 */
async function viewed(query: string, change = (_scenario) => ({}), item = "cart") {
  const staged = new Staging(readPlot(query)).scenario;
  const server = new TimelineServer();
  const scenario = { ...staged, ...change(staged) };
  const run = await server.open({ scenario, faults: [], operations: [], mutant: null });
  assert.deepEqual(run.violations, []);
  const frameAt = (at: number) => server.frame("main", at, item).frame;
  const trees = (at: number) => treesOf(run, frameAt(at), frameAt(at).path);
  const text = (at = run.shownUntil) =>
    render(h(TreesPicture, { run, frame: frameAt(at), item, news: "" }))
      .replace(/(<[^>]+>|\s)+/g, " ");
  return { run, trees, text, steps: treeStepsOf(run, item) };
}

const verdictsOf = ({ rows }) => rows.map(({ branches }) => branches.map(({ verdict }) => verdict));
const countOf = (verdict: string, trees) =>
  verdictsOf(trees).flat().filter((each) => each === verdict).length;

Deno.test("trees: each step of the example opens one level, and then one key crosses", async () => {
  const { trees, text, steps } = await viewed(EXAMPLE);
  const walk = steps.filter((at) => trees(at).comparison !== undefined);
  assert.deepEqual(
    walk.slice(0, 5).map((at) => [countOf("found", trees(at)), countOf("equal", trees(at))]),
    [[1, 0], [2, 3], [3, 6], [4, 9], [5, 10]],
  );
  assert.deepEqual(walk.slice(0, 5).map((at) => trees(at).hashCount), [1, 5, 9, 13, 15]);
  assert.deepEqual(walk.slice(1, 5).map((at) => trees(at - 1).hashCount), [1, 5, 9, 13]);
  assert.equal(countOf("repaired", trees(walk.at(-1))), 5);
  assert.match(
    text(walk.at(-1)),
    /Sent: 15 hashes, 1 key to compare 146 keys.*roots are equal again/,
  );
  assert.match(text(6_000_000), /split apart.*the split hides that/);
});

Deno.test("trees: whenever the network heals, the saving is large and comes before the rest", async () => {
  for (const [nodes, healMs] of [[3, 6_001], [4, 6_250], [5, 6_990], [7, 6_500], [9, 6_750]]) {
    const query = `nodes=${nodes}&${STRICT}&${SPLIT}_4300.add.Ann_${healMs}.heal`;
    const { hashCount, root } = (await viewed(query)).trees((healMs + SETTLE_MS) * 1_000 - 1);
    assert.equal(root.verdict, "repaired", query);
    assert.ok(5 * hashCount < root.keyCount, `${query}: ${hashCount} of ${root.keyCount}`);
  }
});

Deno.test("trees: with 16 children and few keys, the view admits that a list is cheaper", async () => {
  const { trees, text, run } = await viewed(
    `sloppy=false&stock=true&${SPLIT}_4300.add.Ann_6300.heal`,
  );
  assert.deepEqual(verdictsOf(trees(run.shownUntil)).map(({ length }) => length), [
    1,
    16,
    16,
    16,
    1,
  ]);
  assert.match(text(), /Sent: 50 hashes.*equal again\. Here, listing the 13 keys/);
});

Deno.test("trees: the view says why no comparison comes", async () => {
  const off = ({ config }) => ({ config: { ...config, antiEntropyIntervalMs: 0 } });
  const cases = [
    [`stored=true&${SPLIT}_4300.add.Ann_6300.heal`, /A hint came first/],
    [
      `r=3&${STRICT}&${SPLIT}_4300.add.Ann_6300.heal_6700.read.Ann`,
      /A read repair came first/,
    ],
    [
      "stored=true&acts=300.crash.n3_2300.add.Ann_4300.restart.n3_4330.read.Ann",
      /A hint and a read repair came first/,
    ],
    [`${EXAMPLE}_8300.wipe.n1`, /Equal roots mean equal data/],
    [`${STRICT}&acts=300.crash.n3_2300.add.Ann`, /nothing.*but n3 is down/],
    [`${STRICT}&acts=300.pause.n3_2300.add.Ann`, /but n3 is paused/],
    ["n=1", /no second owner/],
    [EXAMPLE, /but anti-entropy is off/, off],
  ];
  for (const [query, words, change] of cases) {
    const { text } = await viewed(query, change);
    assert.match(text(), words);
    assert.doesNotMatch(text(), /Sent:/);
  }
});

Deno.test("trees: the pair stays in sight while other owners finish their comparisons", async () => {
  const { trees, run } = await viewed(`n=5&${EXAMPLE}`);
  const shown = [...run.instants].filter((at) => 7_000_000 < at && at < 7_200_000).map(trees);
  const from = shown.findIndex(({ comparison }) => comparison !== undefined);
  assert.deepEqual([...new Set(shown.slice(from).map(({ pair }) => `${pair}`))], ["n1,n5"]);
});

Deno.test("trees: a comparison that loses a message stops there, and the next one finishes", async () => {
  const whole = await viewed(EXAMPLE);
  const cutMs = Math.ceil(whole.steps.find((at) => whole.trees(at).hashCount === 5) / 1_000);
  const loss = { kind: "loss", atMs: cutMs, forMs: 200, probability: 1 };
  const { trees, text } = await viewed(EXAMPLE, ({ faults }) => ({ faults: [...faults, loss] }));
  const at = (cutMs + 200) * 1_000;
  assert.match(text(at), /A message was lost/);
  assert.ok(countOf("ahead", trees(at)) > 0 && trees(at).crossings.length === 0);
  assert.match(text(), /roots are equal again/);
});

Deno.test("trees: several differences are all counted, in trees of any depth", async () => {
  const withPuts = (partitions: number, treeFanOut: number) => ({ config, workload }) => {
    const put = { atUs: 4_300_000, client: 1, act: "put", node: "n1", options: { w: 1 } };
    const puts = Array.from({ length: 9 }, (_, i) => ({ ...put, key: `k${i}` }));
    return {
      config: { ...config, sloppy: false, partitioning: "equal-partitions", partitions },
      knobs: { treeFanOut },
      workload: { ...workload, operations: [...workload.operations, ...puts] },
    };
  };
  const query = "nodes=3&stored=true&acts=300.add.Ann_2300.crash.n3_4300.add.Ann_6300.restart.n3";
  const { text, trees, steps } = await viewed(query, withPuts(3, 4));
  assert.match(text(), /Sent: \d+ hashes, [2-9] keys/);
  const first = steps.map(trees).find(({ hashCount }) => hashCount > 1);
  assert.ok(countOf("found", first) > 2);
  for (const [partitions, depth] of [[512, 2], [8_192, 1]]) {
    const { trees, run } = await viewed(query, withPuts(partitions, 16));
    assert.equal(countOf("repaired", trees(run.shownUntil)), depth + 2);
  }
});

Deno.test("trees: a stored key can be chosen, and its version is no tombstone", async () => {
  const { text } = await viewed("", undefined, "k42");
  assert.match(text(), /k42 .* \? .* \? .*Equal roots mean equal data/);
});

Deno.test("trees: in random runs the roots are the nodes' own, and grey is equal", async () => {
  const met = new Set();
  for (let seed = 1; seed <= 4; seed++) {
    const random = SeededRandom.from(seed);
    const kinds = "add.Ann add.Bob read.Ann split heal crash.n3 restart.n3 wipe.n2 join".split(
      " ",
    );
    const drawn = Array.from({ length: 5 }, () => kinds[random.uint32() % kinds.length]);
    const acts = ["split", "add.Ann", ...drawn, "heal"].map((act, i) => `${300 + 700 * i}.${act}`);
    const { run, trees, steps } = await viewed(`${STRICT}&acts=${acts.join("_")}`);
    const truth = Run.start(run.scenario, { json: false }).simulation;
    for (const at of steps.filter((each) => each < run.shownUntil)) {
      truth.runUntil(at);
      const { pair, root, rows, crossings, comparison } = trees(at);
      for (const [side, id] of pair.entries()) {
        const { replica } = truth.machine(truth.indexOf(id));
        const tree = replica?.trees.isSure &&
          replica.trees.tree(truth.ring.grid, truth.ring.rangeOfKey("cart"));
        if (tree) assert.equal(root.hashes[side], tree.root(), `seed ${seed}, ${id} at ${at}`);
      }
      for (const { verdict, isEqual } of rows.flatMap(({ branches }) => branches)) {
        met.add(verdict);
        if (verdict === "equal") assert.ok(isEqual);
      }
      if (comparison?.hasFailed || !crossings.some(({ key }) => key === "cart")) continue;
      const way = rows.map(({ branches, place }) => branches[place].verdict);
      assert.ok(
        way.every((each) => each === "found" || each === "repaired"),
        `seed ${seed}: ${way}`,
      );
    }
  }
  assert.equal(met.size, 5);
});
