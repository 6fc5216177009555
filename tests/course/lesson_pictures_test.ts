/** Compares what the lessons' pictures compute with the runs that they draw. */
import assert from "node:assert/strict";
import { h } from "preact";
import { render } from "preact-render-to-string";
import { readLesson } from "../../islands/lesson/lesson.ts";
import { placements } from "../../islands/pictures/hashing.tsx";
import { treesOf } from "../../islands/pictures/trees.ts";
import { beliefsOf, Gossip } from "../../islands/pictures/gossip.tsx";
import { movesOf } from "../../islands/pictures/ranges.tsx";
import type { Instant } from "../../islands/pictures/parts.tsx";
import { Picture } from "../../islands/lesson/picture.tsx";
import { quorumsOf } from "../../islands/pictures/quorums.tsx";
import { percentages, tokensWith } from "../../islands/pictures/tokens.tsx";
import { versionsOf } from "../../islands/pictures/versions.tsx";
import { walkOf } from "../../islands/pictures/walk.tsx";
import { Scenes } from "../../islands/time_machine/scene.ts";
import { TimeMachine } from "../../islands/time_machine/time_machine.ts";
import { RunStage } from "../../islands/time_machine/views/run_stage.tsx";
import hashing from "../../static/lessons/hashing.json" with { type: "json" };
import merkle from "../../static/lessons/merkle.json" with { type: "json" };
import preferenceList from "../../static/lessons/preference-list.json" with { type: "json" };
import ring from "../../static/lessons/ring.json" with { type: "json" };
import virtualNodes from "../../static/lessons/virtual-nodes.json" with { type: "json" };
import { figure3, played, RUNS } from "./picture_runs.ts";

/**
 * Returns the state of the lesson's run at each of its stops, and the correct answer to its
 * question.
 */
async function stopsOf(file: unknown): Promise<{ stops: Instant[]; right: string }> {
  const { scenario, stops, task } = readLesson(file);
  assert.ok(task?.kind === "question");
  const at = await played(scenario);
  return { stops: stops.map(({ atMs }) => at(atMs)), right: task.answers[task.right] ?? "" };
}

Deno.test("hashing: mod moves most keys, and the ring moves one neighbour's to the new node", async () => {
  const { stops: [before, after], right } = await stopsOf(hashing);
  assert.ok(before && after);
  const moves = (instant: Instant, added: number, rule: "mod" | "ring") =>
    placements(instant, added).keys.map((key) => key[rule]).filter(([was, is]) => was !== is).map((
      move,
    ) => move.join(">"));
  assert.deepEqual([moves(before, 0, "mod"), moves(before, 0, "ring")], [[], []]);
  const example = placements(after, 0).keys.find(({ hash }) => hash === 36);
  assert.deepEqual([example?.mod, example?.ring], [["n1", "n2"], ["n4", "n4"]]);
  assert.equal(moves(after, 0, "mod").length, 18);
  assert.deepEqual(moves(after, 0, "ring"), Array(4).fill("n2>n5"));
  assert.equal(moves(after, 1, "mod").length, 16);
  assert.deepEqual(moves(after, 1, "ring"), Array(3).fill("n4>n6"));
  assert.match(right, /^Only n4/);
  for (const added of [1, 2, 3, 4]) {
    const [move, ...others] = new Set(moves(before, added, "ring"));
    assert.deepEqual(others, []);
    assert.ok(move === undefined || move.endsWith(`>n${4 + added}`), move);
  }
});

Deno.test("tokens: more tokens even the shares out, and a new node takes from all", async () => {
  const { stops: [before, after], right } = await stopsOf(virtualNodes);
  assert.ok(before && after);
  const shares = (instant: Instant, each: number) =>
    percentages(instant, tokensWith(instant, each));
  const sizes = (instant: Instant, each: number) => shares(instant, each).map(({ is }) => is);
  const givers = (each: number) =>
    shares(after, each).filter(({ is, was }) => is < was).map(({ id }) => id);
  assert.deepEqual([sizes(before, 1), sizes(before, 16)], [[22, 9, 15, 53], [26, 23, 30, 21]]);
  assert.deepEqual([givers(1), givers(16)], [["n1"], ["n1", "n2", "n3", "n4"]]);
  const enough = [1, 2, 4, 8, 16, 32, 64, 128, 256].find((each) =>
    sizes(after, each).every((size) => size >= 18 && size <= 22)
  );
  assert.equal(`${enough}`, right);
});

Deno.test("walk: it ends at the nodes that really hold the copies", async () => {
  const { stops: [first, , last], right } = await stopsOf(preferenceList);
  assert.ok(first && last);
  const walk = (down: string[], n = 3) =>
    walkOf(last.frame.ring.state, "cart", n, down).map(({ id, role }) => `${id} ${role}`);
  const held = ({ frame }: Instant) =>
    frame.keys[0]?.copies.map(({ node, values, hintFor }) =>
      [node, ...values, ...hintFor].join(" ")
    );
  assert.deepEqual(walk([]), ["n1 owner 1", "n2 owner 2", "n2 skipped: met before", "n4 owner 3"]);
  assert.deepEqual(held(first), ["n1 milk", "n2 milk", "n4 milk"]);
  assert.equal(walk(["n2"]).at(-1), "n3 stand-in for n2");
  assert.deepEqual(held(last), ["n1 bread", "n2 milk", "n4 bread", "n3 bread n2"]);
  assert.equal(walk(["n2", "n3"]).at(-1), `${right} stand-in for n2`);
  assert.deepEqual(walk(["n1", "n2", "n3", "n4", "n5"], 1), ["n1 owner 1, down"]);
});

Deno.test("quorums: the sets overlap, until a stand-in acknowledges the write", async () => {
  const at = await played(RUNS.split);
  assert.match(quorumsOf(at(1)).words, /^Nothing has been written/);
  assert.match(quorumsOf(at(40)).words, /returned “milk”\. The sets overlap in n1 and n4\.$/);
  // The earlier read of "milk" must not be paired with the later write of "bread".
  assert.equal(quorumsOf(at(62)).words, "The write of “bread” is not acknowledged, and is on n1.");
  const { written, read, words } = quorumsOf(at(200));
  assert.deepEqual([written, read], [["n1", "n3"], ["n2", "n4"]]);
  assert.match(words, /returned “milk”\. The sets do not overlap\.$/);
});

Deno.test("versions: the graph and the clocks are those of the paper's Figure 3", async () => {
  const at = await played(figure3("vector-clock"));
  assert.deepEqual(versionsOf(at(200)).map(({ clock, parents }) => [clock, parents]), [
    ["[n1:1]", []],
    ["[n1:2]", [0]],
    ["[n1:2, n2:1]", [1]],
    ["[n1:2, n4:1]", [1]],
    ["[n1:3, n2:1, n4:1]", [2, 3]],
  ]);
  assert.deepEqual(versionsOf(at(90)).map(({ fate }) => fate), [
    "replaced",
    "replaced",
    "on n1, n2, n4",
    "on n1, n2, n4",
  ]);
  const clocks = (instant: Instant) => versionsOf(instant).map(({ clock }) => clock);
  assert.deepEqual(clocks((await played(figure3("dvv")))(200)), clocks(at(200)));
  // The second write is shown as a single dot: its writer has not seen n1:1, as the clock [n1:2]
  // would imply.
  assert.deepEqual(clocks((await played(RUNS.blind))(200)), ["[n1:1]", "[] + n1:2"]);
  const { clock, fate } = versionsOf((await played(figure3("lww")))(200))[2] ?? {};
  assert.deepEqual([clock, fate], ["time 65.7 ms", "lost"]);
});

Deno.test("merkle: the drawn trees differ exactly where the nodes descend", async () => {
  // The first run resembles the released lesson, whose Merkle trees have 16 children per node.
  const runs = [[RUNS.merkle, "n1", false], [merkle.scenario, "n2", true]];
  for (const [scenario, peer, isSaving] of runs) {
    const at = await played(scenario);
    const trees = (ms: number) => treesOf(at(ms).run, at(ms).frame, at(ms).frame.path);
    const levels = (ms: number) => trees(ms).rows.slice(0, -1);
    const differing = (ms: number) =>
      levels(ms).map(({ branches }) => branches.flatMap(({ isEqual }, i) => isEqual ? [] : [i]));
    assert.deepEqual(trees(317).pair, [peer, "n3"]);
    assert.deepEqual(differing(317), levels(317).map(({ place }) => [place]));
    const found = (ms: number) =>
      levels(ms).filter(({ branches, place }) => branches[place].verdict === "found").length;
    assert.deepEqual([300, 305, 309, 313, 317].map(found), [0, 1, 2, 3, 4]);
    assert.deepEqual([differing(60).flat(), differing(324.9).flat()], [[], []]);
    const { hashCount, root } = trees(324.9);
    assert.equal(5 * hashCount < root.keyCount, isSaving);
  }
});

Deno.test("gossip: a heartbeat spreads, and each node gives up at its own moment", async () => {
  const at = await played(RUNS.gossip);
  const informed = (ms: number) =>
    beliefsOf(at(ms).frame, "n4").filter(({ isLatest }) => isLatest).length;
  assert.ok(
    Array.from({ length: 20 }, (_, i) => informed(800 + 10 * i)).some((count) => count < 5),
  );
  assert.equal(informed(1_500), 4);
  const beliefs = (ms: number, of: string) =>
    beliefsOf(at(ms).frame, of).map(({ verdict }) => verdict);
  assert.deepEqual(beliefs(1_650, "n4"), ["up", "up", "up", "down"]);
  assert.deepEqual(beliefs(900, "n1"), [null, ...Array(4).fill("up")]);
});

Deno.test("gossip: each belief lies on a line to the suspect, and names the suspect", async () => {
  const at = await played(RUNS.gossip);
  const html = (ms: number) => render(h(Gossip, { ...at(ms), subject: "n4" }));
  const lines = (ms: number) =>
    [...html(ms).matchAll(/class="belief is-\w+" role="img" aria-label="([^"]+)"/g)]
      .map(([, words]) => words);
  assert.deepEqual(lines(1_650), [
    "To n1, n4 is up: phi 6.6.",
    "To n2, n4 is up: phi 4.0.",
    "To n3, n4 is up: phi 7.0.",
    "To n5, n4 is down: no news.",
  ]);
  assert.deepEqual(html(1_650).match(/(?<=class="disc-word"[^>]*>)[^<]+/g), [
    ...Array(3).fill("heard 13"),
    "paused",
    "heard 13",
  ]);
  assert.equal(lines(900).filter((words) => words.includes("n4 is up")).length, 4);
});

Deno.test("gossip: without gossip, the caption of a join does not credit it", async () => {
  const at = await played({ ...RUNS.join, config: { ...RUNS.join.config, gossipIntervalMs: 0 } });
  assert.match(render(h(Gossip, { ...at(300), subject: "n4" })), /at once; gossip is off/);
});

Deno.test("ranges: a range waits, and is done once the new node holds its keys", async () => {
  const at = await played(RUNS.join);
  const moving = (ms: number) => movesOf(at(ms)).filter(({ to }) => to === "n4");
  assert.deepEqual(moving(50), []);
  assert.deepEqual(moving(120).map(({ isDone }) => isDone), Array(8).fill(false));
  assert.deepEqual(moving(300).map(({ isDone }) => isDone), Array(8).fill(true));
  assert.equal(moving(300).find(({ hasKey }) => hasKey)?.from, "n2");
  assert.deepEqual(at(300).frame.keys[0]?.copies.map(({ node }) => node).toSorted(), [
    "n1",
    "n3",
    "n4",
  ]);
});

const sceneOf = ({ run, frame, item }: Instant) => Scenes.of(run, item).sceneOf(frame, frame.at);

Deno.test("seats: the old nodes keep theirs until a join changes the key's owners", async () => {
  const at = await played(RUNS.join);
  const [first, joining, last] = [50, 150, 300].map((ms) => sceneOf(at(ms)).seats);
  assert.deepEqual([...joining].filter(([id]) => id !== "n4"), [...first]);
  assert.deepEqual([...last.values()], [...joining.values()]);
  assert.deepEqual([...last.keys()], ["n4", "n3", "n1", "n2"]);
});

Deno.test("seats: with many random tokens, a join finds its place and moves nobody", async () => {
  const config = { ...RUNS.join.config, partitioning: "random-tokens", tokensPerNode: 4 };
  const at = await played({ ...RUNS.join, config });
  const [first, last] = [50, 390].map((ms) => sceneOf(at(ms)));
  assert.deepEqual([...last.seats].filter(([id]) => id !== "n4"), [...first.seats]);
  assert.deepEqual([[...last.seats.keys()], last.keyTurn], [last.walk, 0]);
  assert.equal(sceneOf({ ...at(390), item: "list" }).keyTurn, null);
});

Deno.test("seats: the first lesson names the owners in the order of its picture", async () => {
  const { walk: [first, second, third] } = sceneOf((await played(ring.scenario))(10));
  assert.ok(ring.intro.includes(`owners: ${first}, ${second} and ${third},`), ring.intro);
});

Deno.test("seats: at each stop of each lesson, an arc meets the owners in their order", async () => {
  const machine = new TimeMachine({});
  let checked = 0;
  for (const folder of ["lessons", "bugs"]) {
    const url = new URL(`../../static/${folder}/`, import.meta.url);
    for (const { name } of Deno.readDirSync(url)) {
      const lesson = readLesson(JSON.parse(Deno.readTextFileSync(new URL(name, url))));
      if (![null, "nodes", "quorums", "ranges"].includes(lesson.picture)) continue;
      const at = await played(lesson.scenario);
      for (const instant of lesson.stops.map(({ atMs }) => at(atMs))) {
        const { run, frame } = instant;
        const { walk, nodes, keyTurn } = sceneOf(instant);
        const clockwise = nodes.map(({ id }) => id).filter((id) => walk.includes(id));
        assert.deepEqual([clockwise, keyTurn], [walk, 0], `${name} at ${frame.at}`);
        machine.frames.main.value = frame;
        const html = render(h(RunStage, { machine, run, item: "cart" }));
        assert.match(html, /class="stage-walk"[^>]*><path/, `${name} at ${frame.at}`);
      }
      checked++;
    }
  }
  assert.equal(checked, 19);
});

Deno.test("every picture is drawn of runs that were not made for it", async () => {
  const tokens = { partitioning: "random-tokens", tokensPerNode: 2, gossipIntervalMs: 100 };
  const scenarios = [
    ...Object.values(RUNS),
    { nodes: 1, durationMs: 100, config: { ...tokens, n: 1, r: 1, w: 1 } },
    { nodes: 8, durationMs: 100, config: { ...tokens, n: 8, r: 8, w: 8, mode: "lww" } },
    { ...RUNS.split, config: tokens, faults: [{ kind: "leave", atMs: 20, node: "n1" }] },
    { ...RUNS.join, config: tokens },
  ];
  const names = [
    "hashing",
    "tokens",
    "walk",
    "quorums",
    "nodes",
    "versions",
    "merkle",
    "gossip",
    "ranges",
  ] as const;
  const machine = new TimeMachine({});
  for (const [i, scenario] of scenarios.entries()) {
    const at = await played(scenario);
    for (const { run, frame } of [0, 90, 390].map(at)) {
      machine.frames.main.value = frame;
      for (const name of names) {
        const html = render(h(Picture, { lesson: { picture: name }, machine, run }));
        assert.match(html, /<svg/, `${name} of run ${i}`);
        assert.doesNotMatch(html, /NaN|undefined|Infinity/, `${name} of run ${i} at ${frame.at}`);
      }
    }
  }
});
