/** Holds each sentence of the front page's story against the run, and against its picture. */
import assert from "node:assert/strict";
import { h } from "preact";
import { render } from "preact-render-to-string";
import { Scenes } from "../time_machine/scene.ts";
import { beatScene, openingScene } from "./beat_scene.ts";
import { BEATS, opensStory, plotAfter } from "./beats.ts";
import { CartStage } from "./cart_stage.ts";
import { queryOf } from "./plot.ts";
import { StoryView } from "./story_view.tsx";
import { timeMachine } from "./testing/time_machine.ts";

async function story(isStill = true) {
  const { machine, settled } = timeMachine();
  const stage = new CartStage(machine, isStill);
  stage.tell(0);
  await settled();
  const scene = () =>
    beatScene(stage.beat.value, machine.main.value, machine.frames.main.value, machine.at.value);
  const html = () => render(h(StoryView, { stage, beat: stage.beat.value, cluster: null }));
  return { stage, machine, settled, scene, html };
}

/** Returns the versions on each node that has any, such as `{ n1: "1 milk" }`. */
const copies = ({ nodes }) =>
  Object.fromEntries(
    nodes.filter(({ copy }) => copy !== null).map(({ id, copy }) => [
      id,
      copy.versions.map(({ mark, text }) => `${mark} ${text}`).toSorted().join(" | "),
    ]),
  );
const onOwners = (cart) => ({ n1: cart, n2: cart, n3: cart });
const idsOf = ({ nodes }, isChosen) => nodes.filter(isChosen).map(({ id }) => id);
const tallies = ({ quorums }) =>
  quorums.map(({ client, kind, coordinator, slots, state }) =>
    `${["Ann", "Bob"][client]} ${kind} at ${coordinator}: ${slots.length} ${state}`
  ).toSorted();
const [BREAD, EGGS, TEA] = ["2 milk, bread", "3 milk, bread, eggs", "4 milk, bread, tea"];

/** For each beat, its words and what makes them true. Changing the words asks for a new look. */
const CLAIMS = [
  [/runs on five servers.*called nodes.*cart is empty/, (scene, run) => {
    assert.deepEqual(idsOf(scene, ({ isRunning }) => isRunning), ["n1", "n2", "n3", "n4", "n5"]);
    assert.deepEqual(run.operations.filter(({ client }) => client >= 0), []);
  }],
  [/^The cart is saved on three nodes, called its owners.*first three on the ring/, (scene) => {
    assert.deepEqual([scene.keyTurn, [...scene.seats.keys()].slice(0, 3)], [0, ["n1", "n2", "n3"]]);
    assert.deepEqual(idsOf(scene, ({ role }) => role === "owner"), ["n1", "n2", "n3"]);
    assert.deepEqual(copies(scene), onOwners("1 milk"));
  }],
  [/^n3 is down, but n1 and n2 still have the cart/, (scene) => {
    assert.deepEqual(idsOf(scene, ({ state }) => state === "down"), ["n3"]);
    assert.deepEqual(copies(scene), onOwners("1 milk"));
  }],
  [/^It still works: n4 stands in.*hint for n3.*only two of the three copies/, (scene) => {
    assert.deepEqual(copies(scene), { n1: BREAD, n2: BREAD, n3: "1 milk", n4: BREAD });
    assert.deepEqual([scene.nodes[3].role, scene.nodes[3].hintsFor], ["stand-in", ["n3"]]);
    assert.deepEqual(tallies(scene), ["Ann W at n1: 2 served"]);
  }],
  [/^n4 delivers its hint, and n3 is up to date.*n4 has dropped its copy/, (scene, run) => {
    assert.deepEqual(copies(scene), onOwners(BREAD));
    assert.deepEqual([scene.nodes[2].state, scene.nodes[2].handedBy], ["up", "n4"]);
    const repairs = run.marks.filter(({ kind }) => kind === "repair");
    assert.deepEqual(repairs, [], "nothing but the hint has repaired n3");
  }],
  [/^n3 and n4 cannot reach the other three.*Bob.*on the other side/, (scene) => {
    assert.deepEqual(scene.sides, [["n1", "n2", "n5"], ["n3", "n4"]]);
    assert.deepEqual(scene.clients, ["Ann", "Bob"]);
  }],
  [/^Ann adds eggs, Bob adds tea, and each side saves.*Both have changed version 2/, (scene) => {
    assert.deepEqual(copies(scene), { n1: EGGS, n2: EGGS, n5: EGGS, n3: TEA, n4: TEA });
    assert.deepEqual(tallies(scene), ["Ann W at n1: 2 served", "Bob W at n3: 2 served"]);
    const made = [0, 2].map((i) => scene.nodes[i].copy.versions[0]);
    assert.deepEqual(made.map(({ writer, parents }) => `${writer} ${parents}`), ["Ann 2", "Bob 2"]);
  }],
  [/^Dynamo keeps both carts.*Neither writer had seen the other’s cart/, (scene) => {
    assert.deepEqual(scene.sides, []);
    assert.deepEqual(copies(scene), onOwners(`${EGGS} | ${TEA}`));
  }],
  [/^Ann’s app reads both carts, merges them, and adds the rice.*Version 5/, (scene) => {
    assert.deepEqual(copies(scene), onOwners("5 milk, bread, eggs, tea, rice"));
    const [{ writer, parents }] = scene.nodes[0].copy.versions;
    assert.deepEqual([writer, parents.toSorted()], ["Ann", [3, 4]]);
  }],
];

/** The CSS class of each symbol that the story may draw, in the order in which they appear. */
const SYMBOLS = ["chip", 'stage-node[^"]*is-still', "tally", "repair-way", "wall", "chip-parent"];
const NEVER = ["rank", "chip-place", "copy is-stale"];

Deno.test("story: each sentence is true, and each beat brings at most one new symbol", async () => {
  const { stage, machine, settled, scene, html } = await story();
  assert.equal(CLAIMS.length, BEATS.length);
  const seen = [];
  for (const [beat, [words, check]] of CLAIMS.entries()) {
    assert.match(`${BEATS[beat].sentence} ${BEATS[beat].note}`, words);
    check(scene(), machine.main.value);
    assert.deepEqual(machine.main.value.violations, []);
    const page = html();
    const isDrawn = (name) => new RegExp(`class="${name}[ "]`).test(page);
    const added = SYMBOLS.filter((name) => isDrawn(name) && !seen.includes(name));
    assert.ok(added.length <= 1, `beat ${beat} brings ${added}`);
    seen.push(...added);
    assert.deepEqual(NEVER.filter(isDrawn), []);
    const chips = scene().nodes.flatMap(({ copy }) => copy?.versions ?? []);
    assert.equal(page.split('class="copy-value').length - 1, chips.length, "chips have words");
    stage.forward();
    await settled();
  }
  assert.deepEqual(seen, SYMBOLS);
  assert.equal(stage.beat.value, null);
  assert.equal(queryOf(stage.plot.value), queryOf(plotAfter(BEATS.length - 1)));
  assert.ok(stage.isOwn.value, "the free stage goes on with the same run");
});

Deno.test("story: the server's first picture seats the nodes as the run does", async () => {
  const { machine } = await story();
  const real = Scenes.of(machine.main.value, "cart").sceneOf(machine.frames.main.value, 0);
  assert.deepEqual([...openingScene().seats], [...real.seats]);
});

Deno.test("story: a beat plays and then waits, and the hint is seen on its way", async () => {
  const { stage, machine, settled, scene } = await story(false);
  stage.tell(3);
  await settled();
  assert.equal(machine.playing.value, false, "only the next beat is played");
  stage.forward();
  await settled();
  let msInFlight = 0;
  for (let ms = 0; ms < 5_000 && machine.playing.value; ms += 50) {
    machine.tick(50);
    const flights = scene().flights.map(({ from, to, chips }) => `${from} ${to} ${chips[0].text}`);
    if (flights.includes("n4 n3 milk, bread")) msInFlight += 50;
  }
  assert.ok(msInFlight >= 1_000, `${msInFlight} ms`);
  assert.deepEqual([machine.playing.value, stage.beat.value], [false, 4]);
});

Deno.test("story: quick clicks and going back end at the same picture", async () => {
  const { stage, settled, scene } = await story();
  assert.equal(stage.back(), false);
  for (let i = 0; i < 8; i++) stage.forward();
  stage.back();
  await settled();
  CLAIMS[7][1](scene());
});

Deno.test("story: the free stage opens only once the story's whole run is there", async () => {
  const { stage, machine, settled } = await story(false);
  for (let i = 0; i < 12; i++) stage.forward();
  assert.equal(stage.beat.value, BEATS.length - 1);
  await settled();
  assert.deepEqual([stage.beat.value, machine.at.value], [null, 14_300_000]);
});

Deno.test("story: it does not go on without its simulator", async () => {
  const { stage, machine, html } = await story();
  machine.refusal.value = "Broken.";
  stage.forward();
  assert.equal(stage.beat.value, 0);
  assert.match(html(), /role="alert">Broken. Reload the page.*class="story-next[^>]* disabled/);
});

Deno.test("story: only an address without settings, acts, a view or a run opens it", () => {
  const opens = (address) => opensStory(new URL(address, "http://localhost"));
  assert.deepEqual(["/", "/?", "/#content", "/?utm_source=x"].filter((each) => !opens(each)), []);
  const others = ["?w=3", "?stored=true", "?acts=", "?view=quorums", "?drawer=true", "?example=x"];
  assert.deepEqual([...others, "#run=abc"].filter(opens), []);
});
