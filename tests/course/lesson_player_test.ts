/** Tests the lesson player without a browser, on a clock that the test controls. */
import assert from "node:assert/strict";
import type { Lesson } from "../../islands/lesson/lesson.ts";
import { LessonPlayer } from "../../islands/lesson/player.ts";
import { TimelineServer } from "../../islands/time_machine/server.ts";
import { EXERCISES, LESSONS } from "../../server/pages/lessons.ts";
import { judge } from "../../islands/lesson/task.ts";
import { timeMachine } from "../../islands/stage/testing/time_machine.ts";
import { nodeFault } from "../../islands/time_machine/edits.ts";

const FRAME_MS = 20;
/** The time to read one word, at 200 words per minute. */
const WORD_MS = 300;

/** Returns a player whose run is ready. Its worker runs in this thread, and draws no frames. */
async function playerOf(lesson: Lesson, isStill: boolean): Promise<LessonPlayer> {
  const server = Object.assign(new TimelineServer(), { frame: () => null });
  const { machine, settled } = timeMachine(server);
  const player = new LessonPlayer(machine, lesson, () => isStill);
  // This imitates a quick student, who answers before the run is ready.
  player.watch();
  await settled();
  return player;
}

/**
 * Plays the lesson up to its verdict. Returns how long the animation would take on screen, in
 * milliseconds.
 */
function played(player: LessonPlayer): number {
  const { machine } = player;
  let ms = 0;
  for (const { atUs } of player.stops.value) {
    for (; machine.playing.value; ms += FRAME_MS) machine.tick(FRAME_MS);
    assert.equal(machine.at.value, atUs);
    assert.equal(player.stage.value, "watch");
    player.forward();
  }
  assert.equal(player.stage.value, "review");
  return ms;
}

Deno.test("lesson player: watching and reading fit into the minutes of each lesson", async () => {
  for (const lesson of [...LESSONS, ...EXERCISES]) {
    const player = await playerOf(lesson, false);
    const { id, intro, question, explanation, minutes } = lesson;
    const stops = player.stops.value.map(({ text }) => text);
    const words = [intro, question.text, ...question.answers, ...stops, explanation].join(" ");
    const movingMs = played(player);
    const ms = movingMs + words.split(" ").length * WORD_MS;
    assert.ok(movingMs > 0 && ms <= minutes * 60_000, `${id} takes ${ms} ms`);
  }
});

Deno.test("lesson player: without stops of its own, a long run still keeps to its minutes", async () => {
  const lesson = LESSONS.find(({ id }) => id === "join") as Lesson;
  const player = await playerOf({ ...lesson, stops: [], minutes: 1 }, false);
  assert.ok(player.stops.value.length > 0);
  assert.ok(played(player) <= 30_000);
});

Deno.test("lesson player: with reduced motion the run jumps from stop to stop", async () => {
  assert.equal(played(await playerOf(LESSONS[0] as Lesson, true)), 0);
});

Deno.test("lesson player: a solved task stands still where its praise is true", async () => {
  const stands = { "sloppy-quorum": [130, 230], "hints": [20, 60], "gossip": [3_000, 4_200] };
  for (const [id, [fromMs, toMs]] of Object.entries(stands)) {
    const lesson = LESSONS.find((each) => each.id === id);
    const { machine, settled } = timeMachine();
    const player = new LessonPlayer(machine, lesson, () => true);
    await settled();
    player.enter("task");
    for (const { act, key, node, item, forMs } of lesson.task.solution) {
      const nodes = machine.main.value.processes.slice(1);
      const atMs = (machine.at.value + 1) / 1_000;
      if (key === undefined) machine.addFault(nodeFault(act, node, nodes, atMs, forMs));
      else machine.addRequest(act, key, node, item);
      await settled();
    }
    assert.ok(judge(lesson.task, machine.main.value).met, id);
    const atMs = machine.at.value / 1_000;
    assert.ok(fromMs < atMs && atMs < toMs, `${id}: ${atMs} ms`);
  }
});

const SIBLINGS = LESSONS.find(({ id }) => id === "siblings") as Lesson;

/** Opens a lesson as its URL would: the step is known before the run is ready. */
async function openedAt(lesson: Lesson, step: string | null = null): Promise<LessonPlayer> {
  const { machine, settled } = timeMachine();
  const player = new LessonPlayer(machine, lesson, () => false);
  if (step !== null) player.show(step);
  await settled();
  machine.tick(0);
  return player;
}

Deno.test("lesson player: a remote goes from the question to the task, and back", async () => {
  const player = await openedAt(SIBLINGS);
  const openedUs = player.machine.at.value;
  const steps = [];
  while (player.forward()) steps.push(player.step.value);
  // Each step appears twice, because the second press only skips to the end of the step's
  // animation.
  assert.equal(steps.splice(0).join(), "1,1,2,2,3,3,4,4,explanation,task");
  while (player.back()) steps.push(player.step.value);
  assert.deepEqual(steps, ["explanation", "4", "3", "2", "1", null]);
  assert.deepEqual([player.machine.at.value, player.machine.playing.value], [openedUs, false]);
});

Deno.test("lesson player: an address opens its step, and a wrong one the question", async () => {
  const cases = [["2", "2"], ["99", "4"], ["explanation", "explanation"], ["0", null], ["x", null]];
  for (const [given, shown] of cases) {
    const player = await openedAt(SIBLINGS, given);
    assert.equal(player.step.value, shown);
    assert.ok(shown === null || player.isAtStop.value, `${given}`);
  }
  const { machine, lesson } = await openedAt(SIBLINGS, "task");
  assert.equal(machine.at.value, lesson.task.atMs * 1_000);
  assert.equal((await openedAt({ ...SIBLINGS, task: null }, "task")).step.value, "explanation");
});

Deno.test("lesson player: no lesson opens on an empty picture, or on its outcome", async () => {
  const drawn = LESSONS.filter(({ picture }) => picture === "versions" || picture === "merkle");
  const own = drawn.map((lesson) => ({ ...lesson, stops: [], opensAtMs: null }));
  for (const lesson of [...LESSONS, ...EXERCISES, ...own]) {
    const { id, picture } = lesson;
    const { machine, stops } = await openedAt(lesson);
    const { marks, operations } = machine.main.value;
    const frame = machine.frames.main.value;
    assert.ok(frame.at > 0 && frame.at < stops.value.at(-1).atUs, `${id} opens at ${frame.at}`);
    if (lesson.opensAtMs === null) {
      assert.ok(marks.every(({ at, kind }) => kind === "fault" || at > frame.at), id);
    }
    assert.ok(frame.at < (operations.at(-1)?.endedAt ?? Infinity), id);
    // These lessons open without stored copies: they write nothing, or their first copies would
    // give the answer away.
    if (["ring", "hints", "lost-hint", "gossip", "early-yes"].includes(id)) continue;
    const copies = frame.keys.find(({ key }) => key === "cart")?.copies ?? [];
    const held = copies.filter(({ values }) => values.length > 0);
    assert.ok(held.length >= (picture === "merkle" ? 3 : 1), `${id} shows ${held.length} copies`);
  }
});
