/** Tests that what users saved from a release's pages, lessons and fuzz runs still opens. */
import assert from "node:assert/strict";
import { lessonChecks } from "../../cli/grade/lessons.ts";
import { readLesson } from "../../islands/lesson/lesson.ts";
import { answersCsv } from "../../islands/lesson/answers_csv.ts";
import { answersIn, isSolved, workFile } from "../../islands/lesson/progress.ts";
import { pbsAddress, pbsState } from "../../islands/pbs/pbs_model.ts";
import { staged, timeMachine } from "../../islands/stage/testing/time_machine.ts";
import { readView } from "../../islands/stage/views.ts";
import { readLink, readLinkedLesson, readLinkedQuestion } from "../../islands/time_machine/link.ts";
import { check } from "../../islands/workbench/worker/check.ts";
import { mutantNamed } from "../../lib/simulation/mutants/mutants.ts";
import { runScenario } from "../../lib/simulation/run.ts";
import { parseScenario } from "../../lib/simulation/scenario/scenario.ts";
import { editable } from "../../lib/simulation/time_machine/timeline.ts";
import { readCsv } from "../../lib/tables/csv.ts";
import { grade, handIn } from "../course/hand_ins.ts";
import { withDirectory } from "../support/live_cluster.ts";
import { assertKeeps, FixtureTests, readJson } from "./released_fixtures.ts";

interface Student {
  readonly localStorage: Readonly<Record<string, string>>;
  readonly csv: string;
}

export const WORK_TESTS = new FixtureTests();

WORK_TESTS.add(
  "stage.json.br",
  "an address of the stage opens with its knobs and acts",
  async (dir) => {
    for (const { query, plot, faults } of readJson(dir, "stage.json.br")) {
      const { stage, machine } = await staged(query);
      assertKeeps(stage.plot.value, plot);
      assertKeeps(stage.staging.value.scenario.faults, faults);
      assert.deepEqual([machine.refusal.value, machine.main.value.violations], [null, []]);
    }
  },
);

WORK_TESTS.add("sandbox.json.br", "a sandbox's link opens with its knobs and acts", async (dir) => {
  for (const { link, at, scenario } of readJson(dir, "sandbox.json.br")) {
    const linked = await readLink(link);
    assert.ok(linked !== null);
    const { machine, settled } = timeMachine();
    machine.open(linked.scenario, linked);
    await settled();
    assert.equal(machine.refusal.value, null);
    const { scenario: opened, violations } = machine.main.value;
    // Only the requests made by hand are compared, because only they are in the link. The page
    // takes the other clients' requests from its own run.
    const byHand = ({ workload, ...rest }) => {
      const operations = workload.operations.filter(({ client }) =>
        client === workload.clients - 1
      );
      return { ...rest, workload: { ...workload, operations } };
    };
    assertKeeps(byHand(opened), byHand(scenario));
    assert.deepEqual([machine.at.value, violations], [at, []]);
  }
});

WORK_TESTS.add("failure.json.br", "the scenario of a user's failed test is replayed", (dir) => {
  const file = readJson(dir, "failure.json.br");
  const scenario = parseScenario(file);
  assertKeeps({ ...scenario, release: file.release }, file);
  const { violations, operations } = runScenario(scenario);
  assert.deepEqual([violations, operations.total], [[], file.workload.operations.length]);
});

WORK_TESTS.add(
  "lessons.json.br",
  "own lessons open as files and links, and can be solved",
  async (dir) => {
    const lessons = [];
    for (const { file, link } of readJson(dir, "lessons.json.br")) {
      assertKeeps(readLesson(file), file, file.id);
      assertKeeps(readLesson(await readLinkedLesson(link)), file, `the link of ${file.id}`);
      lessons.push(readLesson(file));
    }
    const work = JSON.parse(readJson(dir, "work.json.br").files["work.json"]);
    const checks = lessonChecks(lessons);
    assert.equal(checks.size, work.answers.length + work.tasks.length);
    for (const [task, check] of checks) {
      const { result, detail } = await check(work);
      assert.equal(result, "pass", `${task}: ${detail}`);
    }
  },
);

WORK_TESTS.add("work.json.br", "a browser's saved work is read whole", (dir) => {
  const { name, localStorage, files } = readJson(dir, "work.json.br");
  const storage = { getItem: (key: string) => localStorage[key] ?? null, setItem() {} };
  const work = JSON.parse(files["work.json"]);
  assertKeeps(JSON.parse(workFile(name, storage)), work);
  assert.deepEqual(work.tasks.filter(({ lesson }) => !isSolved(storage, lesson)), []);
});

WORK_TESTS.add(
  "work.json.br",
  "handed-in work and exercises get the marks that they got",
  (dir) =>
    withDirectory(async (handedIn) => {
      const { name, files, marks } = readJson(dir, "work.json.br");
      await handIn(`${handedIn}/${name}`, files);
      const { header, of } = await grade(handedIn, "--seeds", "5");
      const [columns, ...rows] = readCsv(marks, ",").map(({ cells }) => cells);
      assert.deepEqual(header.slice(0, columns.length), columns);
      assert.deepEqual(
        rows.map(([student, task]) => `${task} ${of(student, task).split(":")[0]}`),
        rows.map(([, task, result]) => `${task} ${result}`),
      );
    }),
);

WORK_TESTS.add(
  "answers.json",
  "saved answers are read, and graded as they were",
  (dir) =>
    withDirectory(async (handedIn) => {
      const students = Object.entries<Student>(readJson(dir, "answers.json"));
      for (const [name, { csv }] of students) await handIn(handedIn, { [`${name}.csv`]: csv });
      const { of } = await grade(handedIn);
      for (const [name, { localStorage, csv }] of students) {
        const answers = answersIn({ getItem: (key) => localStorage[key] ?? null, setItem() {} });
        assert.equal(answersCsv(answers), csv);
        assert.deepEqual(
          answers.map(({ lesson }) => `${lesson} ${of(name, `question:${lesson}`)}`),
          answers.map(({ lesson, answer, isRight }) =>
            `${lesson} ${isRight ? "pass" : "fail"}: Answered: ${answer}`
          ),
        );
      }
    }),
);

WORK_TESTS.add("links.json", "shared links open", async (dir) => {
  // The views are recorded from 0.6.0 on.
  const { run, lesson, staleness, bugs, views = [] } = readJson(dir, "links.json");
  assert.equal(readLesson(await readLinkedLesson(lesson)).id, "hints");
  assert.equal(pbsAddress(pbsState(new URLSearchParams(staleness))), staleness);
  assert.deepEqual(bugs.filter((name: string) => mutantNamed(name) === undefined), []);
  for (const view of views) assert.equal(readView(`?view=${view}`), view);
  const linked = await readLink(run);
  assert.ok(linked !== null);
  const opened = editable(parseScenario(linked.scenario));
  const workload = { ...opened.workload, operations: linked.operations };
  const { operations, faults } = runScenario(
    parseScenario({ ...opened, faults: linked.faults, workload }),
  );
  assert.deepEqual([operations.total, faults], [1, { crash: 1 }]);
});

WORK_TESTS.add(
  "questions.json.br",
  "the workbench's questions open as files and links",
  async (dir) => {
    for (const { label, file, link, pointCount, runCount } of readJson(dir, "questions.json.br")) {
      assertKeeps(await readLinkedQuestion(link), file, `the link of ${label}`);
      assertKeeps(check(file), { message: undefined, pointCount, runCount }, label);
    }
  },
);
