/**
 * Makes a release produce what users keep from its pages, its lessons and its package. The programs
 * run in the release's directory, so that its own code does the work.
 */
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { brotliCompressSync } from "node:zlib";
import type { Checkout } from "../tests/released/checkout.ts";
import { evaluate } from "./record_release_files.ts";

/**
 * Prints the stage's URL query and state: first as the page opens, and then after every setting was
 * changed and every action was used.
 */
const STAGE_PROGRAM = `
  import { queryOf } from "./islands/stage/plot.ts";
  import { staged } from "./islands/stage/testing/time_machine.ts";
  const { stage, machine, settled } = await staged();
  function shown() {
    const refusal = machine.refusal.value ?? stage.notice.value;
    if (refusal !== null) throw new Error(refusal);
    const plot = stage.plot.value;
    return { query: queryOf(plot), plot, faults: stage.staging.value.scenario.faults };
  }
  const fresh = shown();
  stage.turn({ nodes: 6, n: 4, r: 1, w: 3, sloppy: false, latency: 20 });
  const acts = "crash.n2 restart.n2 pause.n1 resume.n1 split move.n2 add.Bob heal read.Ann " +
    "wipe.n3 join remove.n4 traffic quiet accept";
  for (const act of acts.split(" ")) {
    stage.act(...act.split("."));
    await settled();
  }
  console.log(JSON.stringify([fresh, shown()]));
`;

/**
 * Prints links to a run, a lesson and the staleness calculator, and the names of the bugs and views
 * that links can contain.
 */
const LINKS_PROGRAM = `
  import { pbsAddress, pbsState } from "./islands/pbs/pbs_model.ts";
  import { readLesson } from "./islands/lesson/lesson.ts";
  import { VIEWS } from "./islands/stage/views.ts";
  import { EXAMPLES } from "./islands/time_machine/examples.ts";
  import { linkLesson, linkTo } from "./islands/time_machine/link.ts";
  import { MUTANTS } from "./lib/simulation/mutants/mutants.ts";
  const question = "consistent=99&after=5&read=20&write=30&latency=exp(1)&n=4&coordinator=replica";
  console.log(JSON.stringify({
    run: await linkTo({
      scenario: EXAMPLES[0].scenario,
      faults: [{ kind: "crash", node: "n2", atMs: 10, downMs: 20 }],
      operations: [{ atUs: 40000, client: 0, act: "get", key: "cart", node: "n3", options: {} }],
      mutant: MUTANTS[0].name,
      at: 20000,
      traceHash: "",
    }),
    lesson: await linkLesson(
      readLesson(JSON.parse(Deno.readTextFileSync("static/lessons/hints.json"))),
    ),
    staleness: pbsAddress(pbsState(new URLSearchParams(question + "&r=2&w=1"))),
    bugs: MUTANTS.map(({ name }) => name),
    views: Object.keys(VIEWS),
  }, null, 2));
`;

/**
 * Prints questions of the workbench, each as the file of "Save the question" and as a link, with its
 * numbers of points and runs. The questions are the examples, one for each fault of the menu, and
 * one with a dropped trace.
 */
const QUESTIONS_PROGRAM = `
  import { linkQuestion } from "./islands/time_machine/link.ts";
  import { FAULT_MENU, withFault } from "./islands/workbench/fault_menu.ts";
  import { withNamedFiles } from "./islands/workbench/named_files.ts";
  import { flattened } from "./islands/workbench/question.ts";
  import { check } from "./islands/workbench/worker/check.ts";
  import { readTrace } from "./lib/readers/trace.ts";
  import { STARTING_POINTS } from "./server/runs/starting_points.ts";
  const plain = flattened(STARTING_POINTS.find(({ question }) => question.name === "skew").question);
  const trace = readTrace("time_ms,key,operation\\n0,cart,put\\n40,cart,get\\n", {});
  const questions = [
    ...STARTING_POINTS,
    ...Object.keys(FAULT_MENU)
      .map((label) => ({ label, question: withFault(plain, label, check(plain)) })),
    {
      label: "A trace",
      question: withNamedFiles(plain, [{ name: "trace.csv", kind: "trace", ...trace }]),
    },
  ];
  async function kept({ label, question }) {
    const { message, pointCount, runCount } = check(question);
    if (message !== undefined) throw new Error(label + ": " + message);
    return { label, file: question, link: await linkQuestion(question), pointCount, runCount };
  }
  console.log(JSON.stringify(await Promise.all(questions.map(kept))));
`;

/**
 * Prints the browser's storage and the teacher's CSV for two students: one answers every question
 * correctly, and one answers none correctly.
 */
const ANSWERS_PROGRAM = `
  import { answersCsv } from "./islands/lesson/answers_csv.ts";
  import { readLesson } from "./islands/lesson/lesson.ts";
  import { answersIn, keepAnswer } from "./islands/lesson/progress.ts";
  const lessons = ["static/lessons", "static/bugs"]
    .flatMap((dir) => [...Deno.readDirSync(dir)].map(({ name }) => dir + "/" + name)).sort()
    .map((path) => readLesson(JSON.parse(Deno.readTextFileSync(path))));
  function student(isRight) {
    const kept = {};
    const storage = { getItem: (key) => kept[key] ?? null, setItem: (key, text) => kept[key] = text };
    for (const { id, question: { answers, right } } of lessons) {
      const answer = answers.at(isRight ? right : right - 1);
      keepAnswer(storage, { lesson: id, answer, isRight, at: new Date().toISOString(), hintsSeen: 0 });
    }
    return { localStorage: kept, csv: answersCsv(answersIn(storage)) };
  }
  console.log(JSON.stringify({ right: student(true), wrong: student(false) }, null, 2));
`;

/** Prints each lesson as the file that a teacher downloads as a template, and as a link. */
const LESSONS_PROGRAM = `
  import { linkLesson } from "./islands/time_machine/link.ts";
  import { EXERCISES, LESSONS } from "./server/pages/lessons.ts";
  const kept = async (file) => ({ file, link: await linkLesson(file) });
  console.log(JSON.stringify(await Promise.all([...LESSONS, ...EXERCISES].map(kept))));
`;

/**
 * Prints the work of a student who has solved everything: the file of "Save my work", the browser's
 * storage, and the files of the programming exercises.
 */
const WORK_PROGRAM = `
  import { keepAnswer, keepAttempt, workFile } from "./islands/lesson/progress.ts";
  import { SOLUTIONS, solvedWork } from "./tests/course/hand_ins.ts";
  const { name, answers, tasks } = JSON.parse(solvedWork("Ada"));
  const kept = {};
  const storage = { getItem: (key) => kept[key] ?? null, setItem: (key, text) => kept[key] = text };
  for (const answer of answers) keepAnswer(storage, { ...answer, isRight: true });
  for (const { lesson, ...work } of tasks) keepAttempt(storage, lesson, work, true);
  const files = { "work.json": workFile(name, storage), ...SOLUTIONS };
  console.log(JSON.stringify({ name, localStorage: kept, files }));
`;

/** Prints the scenario that `fuzz` saves when a user's function fails under a random fault. */
const FAILURE_PROGRAM = `
  import { fuzz } from "./lib/own_code/mod.ts";
  const { scenario } = await fuzz({ seeds: 100 }, async (cluster) => {
    const client = cluster.client({ nodes: ["n1"] });
    for (const item of ["milk", "eggs", "tea"]) {
      const { outcome } = await client.update("cart", () => item, { w: 3, sloppy: false });
      if (outcome !== "ok" && item !== "milk") throw new Error(outcome);
    }
  }).catch((error) => error);
  console.log(scenario.trimEnd());
`;

/** For each fixture's file name, the function that produces its text. */
export const RECORDS: Readonly<Record<string, (checkout: Checkout) => Promise<string>>> = {
  "stage.json.br": (checkout) => evaluate(checkout, STAGE_PROGRAM),
  "links.json": (checkout) => evaluate(checkout, LINKS_PROGRAM),
  "questions.json.br": (checkout) => evaluate(checkout, QUESTIONS_PROGRAM),
  "answers.json": (checkout) => evaluate(checkout, ANSWERS_PROGRAM),
  "lessons.json.br": (checkout) => evaluate(checkout, LESSONS_PROGRAM),
  "failure.json.br": (checkout) => evaluate(checkout, FAILURE_PROGRAM),
  "work.json.br": gradedWork,
};

export async function recordWork(checkout: Checkout, target: string): Promise<void> {
  for (const [file, record] of Object.entries(RECORDS)) {
    const text = await record(checkout);
    await writeFile(join(target, file), file.endsWith(".br") ? brotliCompressSync(text) : text);
  }
}

/** Returns the student's work together with the marks that the release gives it, as JSON. */
async function gradedWork(checkout: Checkout): Promise<string> {
  const work = JSON.parse(await evaluate(checkout, WORK_PROGRAM));
  const handedIn = join(checkout.scratch, "class");
  const marks = join(checkout.scratch, "marks.csv");
  await Deno.mkdir(join(handedIn, work.name), { recursive: true });
  for (const [name, text] of Object.entries<string>(work.files)) {
    await Deno.writeTextFile(join(handedIn, work.name, name), text);
  }
  await checkout.run("cli/grade.ts", [handedIn, "--out", marks, "--seeds", "5"]);
  return JSON.stringify({ ...work, marks: await Deno.readTextFile(marks) });
}
