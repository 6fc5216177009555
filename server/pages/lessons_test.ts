import assert from "node:assert/strict";
import { type Lesson, readLesson } from "../../islands/lesson/lesson.ts";
import { mutantNamed } from "../../lib/simulation/mutants/mutants.ts";
import { isOfKind } from "../../islands/lesson/stops.ts";
import { treesOf } from "../../islands/pictures/trees.ts";
import { isStillPicture } from "../../islands/lesson/picture.tsx";
import { played as instantsOf } from "../../tests/course/picture_runs.ts";
import { parseScenario } from "../../lib/simulation/scenario/scenario.ts";
import { editable, Timeline } from "../../lib/simulation/time_machine/timeline.ts";
import previews from "../../static/previews.json" with { type: "json" };
import { CHAPTERS, EXERCISES, LESSONS, WORKED_EXERCISES } from "./lessons.ts";
import { indexOfAnswer } from "../../islands/lesson/parts.ts";

const TAUGHT = [...LESSONS, ...WORKED_EXERCISES];
const RIDDLES = EXERCISES.filter((each) => !WORKED_EXERCISES.includes(each));

function played({ scenario }: Lesson, mutant: string | null): Timeline {
  const createHook = mutant === null ? undefined : mutantNamed(mutant)?.createHook;
  assert.ok(mutant === null || createHook !== undefined, `${mutant} is no mutant`);
  const options = createHook === undefined ? {} : { createHook };
  const timeline = Timeline.start(editable(parseScenario(scenario)), options);
  while (!timeline.advance(100_000));
  return timeline;
}

const outcomes = (timeline: Timeline) =>
  timeline.finished.driver.history.operations.filter(({ healing }) => !healing)
    .map(({ returned }) => returned);

Deno.test("lessons: each run shows what the lesson speaks of", () => {
  assert.ok(LESSONS.length >= 13);
  assert.deepEqual(LESSONS.filter(({ mutant }) => mutant !== null), []);
  for (const lesson of TAUGHT) {
    const timeline = played(lesson, lesson.mutant);

    for (const kind of lesson.shows) {
      assert.ok(
        timeline.marks.some((mark) => isOfKind(mark, kind)),
        `${lesson.id} shows no ${kind}`,
      );
    }
    const isWeak = lesson.mutant !== null;
    assert.equal(timeline.result?.ok, !isWeak, lesson.id);
  }
});

Deno.test("lessons: the map has the five protocols, and a small picture of each lesson", () => {
  assert.deepEqual(
    CHAPTERS.flatMap(({ title }) => title ?? []),
    ["Consistent hashing", "Quorums and hints", "Vector clocks", "Anti-entropy", "Gossip"],
  );
  const names = LESSONS.flatMap(({ id }) => [`${id}-light.webp`, `${id}-dark.webp`]);
  assert.deepEqual(Object.keys(previews), names, "Run tools/record_previews.ts");
  assert.ok(JSON.stringify(previews).length < 500_000);
});

Deno.test("lessons: the right answers are true", () => {
  const run = (id: string) => {
    const lesson = LESSONS.find((each) => each.id === id);
    assert.ok(lesson !== undefined);
    return played(lesson, lesson.mutant);
  };
  // Siblings keep both writes, last-writer-wins silently loses one, and plain vector clocks give
  // three versions.
  assert.deepEqual(outcomes(run("siblings")).at(-1), [1, 2]);
  assert.deepEqual(outcomes(run("last-writer")).at(-1), [2]);
  assert.deepEqual(outcomes(run("clocks")).at(-1), [1, 2, 3]);
  const { operations, valueNames } = run("cart");
  assert.deepEqual(
    operations.flatMap(({ merge, returned }) => merge ? [valueNames.merged(returned, merge)] : []),
    ["eggs", "milk, bread, eggs", "bread, eggs"],
  );
  // One read sees the write in progress, a later read does not, and then the write is acknowledged.
  assert.deepEqual(outcomes(run("overlap")).slice(3), [[3], [1], [3]]);
  // Figure 3: D2 follows D1, D3 and D4 both follow D2, and D5 follows those two.
  const writes = run("vector-clocks").finished.driver.history.operations
    .filter(({ kind, healing }) => kind === "put" && !healing);
  assert.deepEqual(
    writes.map(({ coordinator, parents }) => [
      coordinator,
      ...parents.map((parent) => writes.findIndex(({ id }) => id === parent) + 1),
    ]),
    [["n1"], ["n1", 1], ["n2", 2], ["n3", 2], ["n1", 3, 4]],
  );
  // At 3/2/2 a read misses the acknowledged write, and sees it once the hints are delivered.
  assert.deepEqual(outcomes(run("sloppy-quorum")).slice(3), [[1], [3]]);
  // Each node begins to suspect the failed node at a different moment.
  const suspicions = run("gossip").marks.filter(({ kind }) => kind === "suspicion");
  assert.ok(new Set(suspicions.map(({ at }) => at)).size >= 4);
});

Deno.test("now you: the right answers to questions about the run are true", async () => {
  // The questions that a picture's controls answer are tested in
  // tests/course/lesson_pictures_test.ts.
  const asked = TAUGHT.filter(({ task, picture }) =>
    task?.kind === "question" && !isStillPicture(picture)
  );
  const holders = (timeline: Timeline, atMs: number, write: number) => {
    const { value } = timeline.finished.driver.history.get(write);
    return (timeline.frameAt(atMs * 1_000).keys[0]?.copies ?? [])
      .filter(({ siblings }) => siblings?.some((version) => version.value === value))
      .map(({ node }) => node).toSorted().join(" ");
  };
  const merkle = await instantsOf(LESSONS.find(({ id }) => id === "merkle")?.scenario);
  const found: Record<string, (timeline: Timeline) => string | undefined> = {
    "always-writeable": (run) => `${holders(run, 89, 3).split(" ").length}`,
    "equal-partitions": (run) => `${run.ringAt(299_000).rangesOf("n1").length}`,
    "partition": (run) => holders(run, 200, 5),
    "original-bug": (run) => holders(run, 10.3, 1),
    "join": (run) => `${holders(run, 200, 1).split(" ").length}`,
    "merkle": () => {
      const { run, frame } = merkle(100);
      // The last row has the leaf's keys, which are drawn without hashes.
      const levels = treesOf(run, frame, frame.path).rows.slice(0, -1);
      const differing = levels.flatMap(({ branches }) => branches)
        .filter(({ isEqual }) => !isEqual);
      return `${differing.length}`;
    },
  };
  const names = (text = "") => text.match(/\bn?\d\b/g);
  for (const lesson of asked) {
    const { id, task, mutant } = lesson;
    assert.ok(task?.kind === "question");
    const right = names(task.answers[task.right]);
    assert.ok(right !== null, id);
    assert.deepEqual(names(found[id]?.(played(lesson, mutant))), right, id);
  }
});

Deno.test("lessons: no term is used before the lesson that explains it", () => {
  const explainedIn: [RegExp, string][] = [
    [/\bring\b|\bhash|\brange/i, "hashing"],
    [/token|virtual node/i, "virtual-nodes"],
    [/partition/i, "equal-partitions"],
    [/replica|owner|stand-in|preference list|\bN =/i, "preference-list"],
    [/coordinator|\b[RW] =/i, "ring"],
    [/\bupdate\b/i, "sloppy-quorum"],
    [/sibling|context/i, "siblings"],
    [/vector|clock(?!wise)/i, "vector-clocks"],
    [/\bdot\b/i, "clocks"],
    [/timestamp/i, "last-writer"],
    [/stale/i, "stale"],
    [/quorum/i, "overlap"],
    [/\bhint|sloppy/i, "hints"],
    [/read repair/i, "partition"],
    [/merkle|anti-entropy/i, "merkle"],
    [/gossip|\bphi\b/i, "gossip"],
    [/tombstone/i, "tombstones"],
    [/fence/i, "join"],
  ];
  const prose = ({ title, paper, intro, question, stops, explanation, task }: Lesson) =>
    JSON.stringify(
      [title, paper, intro, question, stops, explanation, task],
      (name, value) => name === "find" || name === "act" ? undefined : value,
    );
  for (const [term, id] of explainedIn) {
    assert.equal(TAUGHT.find((lesson) => term.test(prose(lesson)))?.id, id, `${term}`);
  }
});

Deno.test("lessons: neither its length nor its place gives the right answer away", () => {
  for (const list of [LESSONS, EXERCISES]) {
    let shortest = 0;
    for (const { id, question: { answers, right } } of list) {
      const lengths = answers.map(({ length }) => length);
      assert.notEqual(lengths[right], Math.max(...lengths), `${id}: the longest answer is right`);
      if (lengths[right] === Math.min(...lengths)) shortest++;
    }
    assert.ok(shortest <= list.length / 2, `the shortest answer is right ${shortest} times`);
    for (const place of [0, 1, 2]) {
      const count = list.filter(({ question }) => question.right === place).length;
      assert.ok(count > 0 && count <= list.length / 2, `answer ${place} is right ${count} times`);
    }
  }
});

Deno.test("find the bug: in early-yes the power fails after the answer, and the write is lost", () => {
  const lesson = EXERCISES.find(({ id }) => id === "early-yes");
  assert.ok(lesson !== undefined);
  const { finished, marks, result } = played(lesson, lesson.mutant);
  const put = finished.driver.history.get(
    marks.find(({ kind }) => kind === "lost")?.operations[0] ?? 0,
  );
  assert.ok(marks.some(({ text, at }) => text.includes("loses power") && at > put.endedAt));
  // The page shows the first finding, which must name the symptom and not the bug.
  assert.equal(result?.violations[0]?.checker, "no-lost-write");
});

Deno.test("find the bug: the first finding names the symptom, and not the bug", () => {
  for (const lesson of RIDDLES) {
    const checker = played(lesson, lesson.mutant).result?.violations[0]?.checker ?? "";
    assert.match(checker, /^(no-lost-write|quorum-reads)$/, lesson.id);
  }
});

Deno.test("find the bug: the named check notices the bug, and finds nothing without it", () => {
  assert.ok(RIDDLES.length >= 8);
  for (const lesson of RIDDLES) {
    const checker = mutantNamed(lesson.mutant ?? "")?.caughtBy;
    const { result } = played(lesson, lesson.mutant);
    const found = result?.violations.map((violation) => violation.checker) ?? [];
    assert.ok(found.includes(checker ?? ""), `${lesson.id}: ${checker} is not among ${found}`);
    assert.equal(played(lesson, null).result?.ok, true, lesson.id);
    assert.equal(lesson.hints.length, 3);
  }
});

Deno.test("a lesson with a mistake is refused with the field that has it", () => {
  const lesson = LESSONS.find(({ id }) => id === "ring");
  const allowing = (control: object) => ({
    ...lesson,
    task: { ...lesson?.task, allows: [control] },
  });
  const cases: [unknown, RegExp][] = [
    [{ ...lesson, format: "quiz" }, /format must be 'dynamo-lesson'/],
    [
      { ...lesson, question: { text: "?", answers: ["one"], right: 0 } },
      /question\.answers must be/,
    ],
    [
      { ...lesson, question: { text: "?", answers: ["a", "b"], right: 2 } },
      /question\.right .* 0 to 1/,
    ],
    [{ ...lesson, scenario: { nodes: 0 } }, /scenario must be a valid scenario \(nodes must be/],
    [{ ...lesson, solution: "" }, /solution must be left out/],
    [{ ...lesson, stops: [{ atMs: -1, text: "?" }] }, /stops\[0\]\.atMs must be/],
    [{ ...lesson, task: { ...lesson?.task, goal: [] } }, /task\.goal must be/],
    [
      { ...lesson, task: { ...lesson?.task, goal: [{ find: "put", versions: 1 }] } },
      /task\.goal\[0\]\.versions must be left out/,
    ],
    [allowing({ act: "crash", nodes: ["n9"] }), /task\.allows\[0\]\.nodes.* must be/],
    [allowing({ act: "crash", sets: "r" }), /task\.allows\[0\]\.sets must be 'forMs'/],
    [allowing({ act: "put", item: "x".repeat(41) }), /task\.allows\[0\]\.item must be/],
    [allowing({ act: "get", item: "tea" }), /task\.allows\[0\]\.item must be left out/],
    [{ ...lesson, picture: "pie" }, /picture must be/],
    ["text", /must be a JSON object/],
  ];
  for (const [input, message] of cases) assert.throws(() => readLesson(input), message);
});

Deno.test("lessons: an answer that was saved in its released words keeps its place", () => {
  for (
    const [id, saved, words] of [
      ["damaged", "The other replicas were deleted", /other copies/],
      ["no-quorum", "A replica lost its disk", /^An owner lost/],
      [
        "vector-clock-per-node",
        "The second write was never sent to the other replicas",
        /never sent/,
      ],
      ["merkle", "The replicas find the difference", /owners find/],
    ]
  ) {
    const { question } = [...LESSONS, ...EXERCISES].find((lesson) => lesson.id === id);
    assert.match(question.answers[indexOfAnswer(question, saved)], words);
    assert.equal(indexOfAnswer(question, `${saved}?`), -1);
  }
  const { task } = LESSONS.find(({ id }) => id === "merkle");
  assert.equal(indexOfAnswer(task, "16: all children of the root"), 2);
});
