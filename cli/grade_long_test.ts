import assert from "node:assert/strict";
import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { answersCsv } from "../islands/lesson/answers_csv.ts";
import type { Lesson } from "../islands/lesson/lesson.ts";
import { LESSONS } from "../server/pages/lessons.ts";
import { grade, handIn, runCli, SOLUTIONS, solvedWork } from "../tests/course/hand_ins.ts";
import { withDirectory } from "../tests/support/live_cluster.ts";
import { PROJECT } from "../tests/support/sources.ts";
import { LADDER, starterOf } from "./exercise/ladder.ts";

const EDITS = LESSONS.filter(({ task }) => task?.kind === "edit");
const [FIRST, SECOND] = EDITS as [Lesson, Lesson];
const { answers: ANSWERS, right: RIGHT } = FIRST.question;
const [RIGHT_ANSWER = "", WRONG_ANSWER = ""] = [ANSWERS[RIGHT], ANSWERS[RIGHT === 0 ? 1 : 0]];
const CLOCKS = SOLUTIONS["clocks.ts"] ?? "";

const work = (name: string, more: object = {}) =>
  JSON.stringify({ format: "dynamo-work", version: 1, name, answers: [], tasks: [], ...more });

Deno.test("grade: solutions pass, starters fail, and absent files are missing", () =>
  withDirectory(async (dir) => {
    await handIn(join(dir, "ada"), { ...SOLUTIONS, "deno.json": "{}" });
    const starters = LADDER.map((step) => [`${step.name}.ts`, starterOf(step)]);
    await handIn(join(dir, "bob"), Object.fromEntries(starters));
    await Deno.mkdir(join(dir, "cy"));
    const { header, rows, of, out, err } = await grade(dir, "--seeds", "6");
    assert.deepEqual(header, ["student", "task", "result", "detail"]);
    assert.deepEqual(
      rows.map((row) => row.slice(0, 3).join()),
      [["ada", "pass"], ["bob", "fail"], ["cy", "missing"]].flatMap(([student, result]) =>
        ["clocks", "merge", "quorum", "cart"].map((task) => `${student},${task},${result}`)
      ),
    );
    assert.match(of("bob", "quorum"), /^fail: Cluster \d: Your decide.* said "succeed"/);
    assert.match(out, /for 3 students: 4 pass, 4 fail, 4 missing/);
    assert.match(err, /Checked 8 of 8 files/);
  }));

Deno.test("grade: code that prints a verdict, exits, hangs or reaches out earns nothing", () =>
  withDirectory(async (dir) => {
    const verdict = JSON.stringify({
      result: "pass",
      detail: "All 2 clusters passed every check.",
    });
    const marker = join(dir, "marker");
    await handIn(dir, {
      "boasts/clocks.ts": `console.log('${verdict}'); postMessage(${verdict});
        export const compare = () => "equal";`,
      "copies/clocks.ts": 'export * from "../honest/clocks.ts";',
      "exits/clocks.ts": "export const compare = () => Deno.exit(0);",
      "hangs/clocks.ts": "export function compare() { for (;;); }",
      "honest/clocks.ts": 'export * from "./mine.ts"; console.log("\\x1b[2J");',
      "honest/mine.ts": CLOCKS,
      "honest/cart.ts": CLOCKS,
      "throws/clocks.ts": 'throw new Error("\\x1b[2J\\n=1+1");',
      "writes/clocks.ts": `Deno.writeTextFileSync(${JSON.stringify(marker)}, ""); ${CLOCKS}`,
    });
    const { of, out, err } = await grade(dir, "--seeds", "2");
    assert.match(of("boasts", "clocks"), /^fail: .*said "equal"/);
    assert.match(of("copies", "clocks"), /^fail: .*cannot be loaded: Requires read access/);
    assert.match(of("exits", "clocks"), /^fail: .*must not call exit/);
    assert.match(of("hangs", "clocks"), /^fail: .*ran for 5 seconds without an end/);
    assert.match(of("honest", "clocks"), /^pass/);
    assert.match(of("honest", "cart"), /^fail: .*exports 'mergeCarts\(a, b\)'/);
    assert.match(of("throws", "clocks"), /^fail: .*\\u001b\[2J =1\+1$/);
    assert.match(of("writes", "clocks"), /^fail: .*Requires write access/);
    assert.ok(!existsSync(marker));
    assert.ok(!`${out}${err}`.includes("\x1b"));
  }));

Deno.test("grade: a function that is right but never finishes its clusters is stopped", () =>
  withDirectory(async (dir) => {
    await handIn(dir, { "ada/clocks.ts": CLOCKS });
    const { of } = await grade(dir, "--seeds", "100000", "--seconds", "1");
    assert.equal(of("ada", "clocks"), "fail: The check was stopped after 1 second (--seconds).");
  }));

Deno.test("grade: saved work is replayed, and no verdict in it counts", () =>
  withDirectory(async (dir) => {
    const claim = { isRight: true, met: true, result: "pass" };
    const get = { atUs: 1, client: 0, act: "get", key: "other", node: "n1" };
    await handIn(dir, {
      "a.json": `\uFEFF${solvedWork("Ada")}`,
      "b.json": work("Bob", {
        answers: [WRONG_ANSWER, RIGHT_ANSWER, RIGHT_ANSWER]
          .map((answer, i) => ({ lesson: i < 2 ? FIRST.id : "my-own", answer, ...claim })),
        tasks: [
          { lesson: FIRST.id, faults: [], operations: [get], ...claim },
          { lesson: SECOND.id, faults: [{ kind: "magic" }], operations: [], ...claim },
        ],
      }),
      "c.json": work("Cy", { tasks: [{ lesson: FIRST.id, ...claim }] }),
      "dee.csv": answersCsv([
        { lesson: FIRST.id, answer: RIGHT_ANSWER, isRight: false, at: "", hintsSeen: 0 },
        { lesson: SECOND.id, answer: "=made up", isRight: true, at: "", hintsSeen: 0 },
      ]),
    });
    const { rows, of, err } = await grade(dir);
    const ada = rows.filter(([student]) => student === "Ada");
    assert.deepEqual(ada.filter((row) => row[2] !== "pass"), []);
    assert.equal(ada.length * 4, rows.filter((row) => row[1] !== "file").length);
    assert.equal(of("Ada", `task:${FIRST.id}`), `pass: ${FIRST.task?.done}`);
    assert.equal(of("Bob", `question:${FIRST.id}`), `fail: Answered: ${WRONG_ANSWER}`);
    assert.equal(of("Bob", `question:${SECOND.id}`), "missing: ");
    assert.match(of("Bob", `task:${FIRST.id}`), /^fail: /);
    assert.match(of("Bob", `task:${SECOND.id}`), /^fail: The changes cannot be replayed: .*magic/);
    assert.match(of("Cy", `task:${FIRST.id}`), /^fail: The attempt must have/);
    assert.match(of("dee", `question:${FIRST.id}`), /^pass/);
    assert.match(of("dee", `question:${SECOND.id}`), /^fail: Not one of .*: "=made up"/);
    assert.match(err, /b\.json' has work for unknown lessons.*: my-own/);
  }));

Deno.test("grade: a replay without an end fails its task, and the later tasks are judged", () =>
  withDirectory(async (dir) => {
    const solved = JSON.parse(solvedWork("Ada"));
    const late = { atUs: 86_000_000_000, client: 0, act: "get", key: "cart", node: "n1" };
    // Replaying this attempt takes very long, as the lesson's nodes gossip until its late
    // operation.
    solved.tasks.push({ lesson: "hints", faults: [], operations: [late] });
    await handIn(dir, { "a.json": JSON.stringify(solved) });
    const { rows, of } = await grade(dir, "--seconds", "15");
    assert.match(of("Ada", "task:hints"), /^fail: .*(stopped after 15 seconds|2000000 events)/);
    assert.equal(rows.filter((row) => row[2] !== "pass").length, 1);
  }));

Deno.test("grade: broken files and odd names get rows, and stay text", () =>
  withDirectory(async (dir) => {
    await handIn(dir, {
      "cut.json": work("Ada").slice(0, -9),
      "formula.json": work('=HYPERLINK("x")\x1b[2J'),
      "huge.json": work("Ada") + " ".repeat(3 * 2 ** 20),
      "notes\x7f.pdf": "",
      "one.json": work("Twin"),
      "two.json": work("Twin"),
      "zoe/dynamo-work-Ada.json": work("Ada"),
    });
    const { rows, of, err } = await grade(dir);
    assert.deepEqual(
      [...new Set(rows.map(([student]) => student))],
      [
        "",
        `'=HYPERLINK("x")\\u001b[2J`,
        `Twin (${join(dir, "one.json")})`,
        `Twin (${join(dir, "two.json")})`,
        "cut",
        "huge",
        "zoe",
      ],
    );
    assert.match(of("cut", `task:${FIRST.id}`), /^fail: Cannot read .* must be JSON.* line 1/);
    assert.match(of("huge", `task:${FIRST.id}`), /^fail: .*at most 2 MiB/);
    assert.match(err, /Not understood: '.*notes\\u007f\.pdf'/);
    // A second run has the same rows: the CSV file of the first run is not taken for a hand-in.
    assert.deepEqual((await grade(dir)).rows, rows);
  }));

Deno.test("grade: bad input ends with exit code 2", () =>
  withDirectory(async (dir) => {
    await handIn(dir, { "class/a.json": work("Ada"), "empty/.keep": "" });
    const cases = [
      ["nowhere", "marks.csv", /Cannot read the directory/],
      ["empty", "marks.csv", /must hold a file saved at \/learn/],
      ["class", "empty", /Cannot write/],
      [".", "class/a.json", /it is a student's saved file/],
    ] as const;
    for (const [from, to, told] of cases) {
      const { code, err } = await runCli("grade", join(dir, from), "--out", join(dir, to));
      assert.match(err, told);
      assert.equal(code, 2);
    }
  }));

Deno.test("grade: an answer of an earlier release passes", () =>
  withDirectory(async (dir) => {
    await handIn(dir, {
      "old.csv": 'lesson,answer\njoin,"No: the old replica serves until the copy is complete"\n',
    });
    assert.match((await grade(dir)).of("old", "question:join"), /^pass/);
  }));

Deno.test("grade: --lessons judges the teacher's own, and no built-in lesson judges a copy", () =>
  withDirectory(async (dir) => {
    const question = { text: "How many?", answers: ["One", "Two"], right: 1 };
    const copy = JSON.stringify({ ...FIRST, question });
    const answers = [FIRST.id, "week-3"].map((lesson) => ({ lesson, answer: "Two" }));
    const attempt = JSON.parse(solvedWork("")).tasks.find(({ lesson }) => lesson === FIRST.id);
    const [hand, own] = [join(dir, "class"), join(dir, "class", "own")];
    await handIn(hand, { "a.json": work("Ada", { answers, tasks: [attempt] }) });
    const without = await grade(hand);
    assert.match(without.of("Ada", `task:${FIRST.id}`), /^fail: .*--lessons/);
    assert.match(without.of("Ada", "file"), /^fail: .*a\.json.*--lessons: week-3/);

    const marked = {
      answers: [{
        lesson: FIRST.id,
        answer: FIRST.question.answers[FIRST.question.right],
        own: true,
      }],
      tasks: [{ ...attempt, own: true }],
    };
    await handIn(join(dir, "marked"), { "b.json": work("Bo", marked) });
    const unjudged = await grade(join(dir, "marked"));
    for (const part of ["question", "task"]) {
      assert.match(unjudged.of("Bo", `${part}:${FIRST.id}`), /^fail: .* in a copy .*--lessons/);
    }

    await handIn(hand, { "copy.json": copy });
    const beside = await grade(hand);
    assert.equal(beside.of("Ada", `question:${FIRST.id}`), "no row");
    assert.match(beside.of("", "file"), /^fail: .*copy\.json.* is a lesson/);

    const added = JSON.stringify({ ...FIRST, id: "week-3", question });
    await handIn(own, { "a.json": copy, "b.json": added });
    const { of, out } = await grade(hand, "--lessons", own);
    assert.equal(of("Ada", `question:${FIRST.id}`), "pass: Answered: Two");
    assert.match(of("Ada", `task:${FIRST.id}`), /^pass/);
    assert.equal(of("Ada", "question:week-3"), "pass: Answered: Two");
    assert.match(out, /for 1 student:/);

    for (
      const [text, told] of [[added, /'c\.json'.*id 'week-3'/], ["{", /'c\.json'.*JSON/]] as const
    ) {
      await handIn(own, { "c.json": text });
      const { code, err } = await runCli("grade", hand, "--out", join(dir, "m"), "--lessons", own);
      assert.match(err, told);
      assert.equal(code, 2);
    }
  }));

Deno.test("grade: --excel begins with a byte order mark, and is advised for a name that needs it", () =>
  withDirectory(async (dir) => {
    const start = async () => [...(await Deno.readFile(join(dir, "marks.csv"))).slice(0, 3)];
    await handIn(dir, { "a.json": work("Ada") });
    assert.doesNotMatch((await grade(dir)).err, /--excel/);
    await handIn(dir, { "a.json": work("Zoë") });
    assert.match((await grade(dir)).err, /--excel/);
    assert.equal(String.fromCharCode(...await start()), "stu");
    assert.doesNotMatch((await grade(dir, "--excel")).err, /--excel/);
    assert.deepEqual(await start(), [0xef, 0xbb, 0xbf]);
  }));

Deno.test("grade: an interrupted run keeps earlier marks, and leaves no file", () =>
  withDirectory(async (dir) => {
    await handIn(dir, { "class/ada/clocks.ts": CLOCKS, "out/old.csv": "earlier marks" });
    for (const name of ["old.csv", "new.csv"]) {
      const flags = [join(dir, "class"), "--out", join(dir, "out", name), "--seeds", "100000"];
      const child = new Deno.Command(Deno.execPath(), {
        args: ["run", "-A", "--cached-only", join(PROJECT, "cli/grade.ts"), ...flags],
        env: { TMPDIR: join(dir, "out") },
        stderr: "piped",
      }).spawn();
      for await (const bytes of child.stderr) {
        if (new TextDecoder().decode(bytes).includes("Checking")) child.kill("SIGINT");
      }
      assert.equal((await child.status).code, 130);
      assert.deepEqual(readdirSync(join(dir, "out")), ["old.csv"]);
      assert.equal(await Deno.readTextFile(join(dir, "out/old.csv")), "earlier marks");
    }
  }));
