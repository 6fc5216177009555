/** Lets a release make what users keep of its sandbox, its lessons and its package. */
import { join } from "node:path";
import { brotliCompressSync } from "node:zlib";
import type { Checkout } from "../tests/survey/checkout.ts";
import { evaluate } from "./record_release_files.ts";

/** Links to the sandbox as it opens, and after every knob was turned and every act was done. */
const SANDBOX_PROGRAM = `
  import { Sandbox } from "./islands/simulate/sandbox/sandbox.ts";
  import { timeMachine } from "./islands/simulate/testing/time_machine.ts";
  import { linkTo } from "./islands/simulate/timeline/link.ts";
  const { machine, settled } = timeMachine();
  const sandbox = new Sandbox(machine, true);
  const click = (tool, node) => () => {
    sandbox.tool.value = tool;
    sandbox.click(node);
  };
  async function linkAfter(...acts) {
    for (const [i, act] of acts.entries()) {
      machine.goTo(i * 500_000);
      act();
      await settled();
      const refusal = machine.refusal.value ?? sandbox.notice.value;
      if (refusal !== null) throw new Error(refusal);
    }
    const { linked, main } = machine;
    return { link: await linkTo(linked), at: linked.at, scenario: main.value.scenario };
  }
  const fresh = await linkAfter(() => sandbox.enter());
  const played = await linkAfter(
    () => sandbox.turn({ nodes: 6, n: 4, r: 1, w: 3, sloppy: false, latencyMs: 20 }),
    click("crash", "n2"),
    click("crash", "n2"),
    () => sandbox.split(),
    () => sandbox.heal(),
    click("wipe", "n3"),
    () => sandbox.addNode(),
    click("remove", "n4"),
    click("crash", "n5"),
    click("remove", "n5"),
    () => machine.addRequest("get", "k0", "n1"),
  );
  console.log(JSON.stringify([fresh, played]));
`;

/** Each lesson as a teacher downloads it to make one of their own, and as a link. */
const LESSONS_PROGRAM = `
  import { linkLesson } from "./islands/simulate/timeline/link.ts";
  import { EXERCISES, LESSONS } from "./server/pages/lessons.ts";
  const kept = async (file) => ({ file, link: await linkLesson(file) });
  console.log(JSON.stringify(await Promise.all([...LESSONS, ...EXERCISES].map(kept))));
`;

/**
 * A student who has solved everything: the file of "Save my work", what the browser keeps, and the
 * files of the programming exercises.
 */
const WORK_PROGRAM = `
  import { keepAnswer, keepAttempt, workFile } from "./islands/lesson/progress.ts";
  import { SOLUTIONS, solvedWork } from "./tests/hand_ins.ts";
  const { name, answers, tasks } = JSON.parse(solvedWork("Ada"));
  const kept = {};
  const storage = { getItem: (key) => kept[key] ?? null, setItem: (key, text) => kept[key] = text };
  for (const answer of answers) keepAnswer(storage, { ...answer, isRight: true });
  for (const { lesson, ...work } of tasks) keepAttempt(storage, lesson, work, true);
  const files = { "work.json": workFile(name, storage), ...SOLUTIONS };
  console.log(JSON.stringify({ name, localStorage: kept, files }));
`;

/** The docs' programs and the examples that need no process, with the lines that they promise. */
const PROGRAMS_PROGRAM = `
  import { examplesOf } from "./tests/user_project.ts";
  const examples = [...Deno.readDirSync("examples")].map(({ name }) => name).sort()
    .map((name) => ({ code: Deno.readTextFileSync("examples/" + name), prints: null }));
  const all = [...await examplesOf("testing.md"), ...await examplesOf("simulation.md"), ...examples];
  console.log(JSON.stringify(all.filter(({ code }) => !code.includes("dynamo-simulator/testing"))));
`;

/** The scenario that `fuzz` saves when a user's function fails under a drawn fault. */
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

/** For each fixture, its program, and a file that only a release with that feature has. */
const RECORDS = [
  ["sandbox.json.br", SANDBOX_PROGRAM, "islands/simulate/sandbox/sandbox.ts"],
  ["lessons.json.br", LESSONS_PROGRAM, "islands/lesson/task.ts"],
  ["programs.json.br", PROGRAMS_PROGRAM, "lib/own_code/mod.ts"],
  ["failure.json.br", FAILURE_PROGRAM, "lib/own_code/mod.ts"],
] as const;

export async function recordWork(checkout: Checkout, target: string): Promise<void> {
  const keep = (file: string, text: string) =>
    Deno.writeFile(join(target, file), brotliCompressSync(text));
  for (const [file, program, feature] of RECORDS) {
    if (checkout.has(feature)) await keep(file, await evaluate(checkout, program));
  }
  if (checkout.has("cli/grade.ts")) await keep("work.json.br", await gradedWork(checkout));
}

/** The student's work with the marks that the release gives it. */
async function gradedWork(checkout: Checkout): Promise<string> {
  const work = JSON.parse(await evaluate(checkout, WORK_PROGRAM));
  const [handedIn, marks] = [join(checkout.scratch, "class"), join(checkout.scratch, "marks.csv")];
  await Deno.mkdir(join(handedIn, work.name), { recursive: true });
  for (const [name, text] of Object.entries<string>(work.files)) {
    await Deno.writeTextFile(join(handedIn, work.name, name), text);
  }
  await checkout.run("cli/grade.ts", [handedIn, "--out", marks, "--seeds", "5"]);
  return JSON.stringify({ ...work, marks: await Deno.readTextFile(marks) });
}
