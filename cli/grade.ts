/**
 * `deno task grade`: judges what a class has handed in, and writes one CSV file. Each file is judged
 * in a process of its own, so that no hand-in can end or hold up the others.
 */
import { dirname } from "node:path";
import { Option } from "commander";
import { toCsv } from "../lib/experiments/report/csv.ts";
import { plural, shorten } from "../lib/text/format.ts";
import { CACHED_ONLY, programPath } from "../nodes/system/installation.ts";
import { print, printable } from "./admin/output.ts";
import { userCommand } from "./dynamo/user_command.ts";
import { LADDER } from "./exercise/ladder.ts";
import { type HandIn, handInsIn, savedFile } from "./grade/hand_ins.ts";
import { failed, type Grade, LESSON_CHECKS, MISSING } from "./grade/lessons.ts";
import { EXIT_REFUSED, fail, integer, readArguments, writeAll } from "./options.ts";
import { showProgress, SHOWS_PROGRESS } from "./progress.ts";

interface Flags {
  readonly out: string;
  readonly seeds: number;
  readonly seconds: number;
  readonly workers: number;
}

/** The tasks that one file of a student must solve. */
interface Job {
  readonly student: string;
  readonly tasks: readonly string[];
  /** The file's path, or the grade of all tasks if there is nothing to run. */
  readonly file: string | Grade;
}

const DETAIL_MAX = 400;
/** A replay needs much less. A run that grows beyond this ends its process. */
const HEAP_MAX = "--v8-flags=--max-old-space-size=1024";

const note = (text: string) => writeAll(Deno.stderr, `${printable(text)}\n`);

/** Every student gets the same rows: those of the lessons, of the exercises, or of both. */
function jobsFor(handIns: readonly HandIn[]): Job[] {
  const hasLessons = handIns.some(({ saved }) => saved !== undefined);
  const steps = handIns.some(({ exercises }) => exercises.size > 0) ? LADDER : [];
  return handIns.flatMap(({ student, saved, exercises }) => {
    const file = saved?.problem === undefined ? saved?.path ?? MISSING : failed(saved.problem);
    return [
      ...(hasLessons ? [{ student, tasks: [...LESSON_CHECKS.keys()], file }] : []),
      ...steps.map(({ name }) => ({
        student,
        tasks: [name],
        file: exercises.get(name) ?? MISSING,
      })),
    ];
  });
}

/** A grade for each task. A new process does what one has left, and a task fails if it ends one alone. */
async function gradesOf(file: string, tasks: readonly string[], flags: Flags): Promise<Grade[]> {
  if (tasks.length === 0) return [];
  const gradesPath = await Deno.makeTempFile({ prefix: "dynamo-grades-" });
  const program = ["run", "-A", HEAP_MAX, ...CACHED_ONLY, programPath("cli/grade/checker.ts")];
  const args = [...program, gradesPath, `${flags.seeds}`, file, ...tasks];
  const signal = AbortSignal.timeout(flags.seconds * 1_000);
  const quiet = { stdin: "null", stdout: "null", stderr: "null" } as const;
  const status = await new Deno.Command(Deno.execPath(), { args, signal, ...quiet }).spawn().status;
  const lines = (await Deno.readTextFile(gradesPath)).split("\n").slice(0, -1);
  await Deno.remove(gradesPath);
  const grades = lines.map((line): Grade => JSON.parse(line));
  if (grades.length === 0) {
    grades.push(failed(
      signal.aborted
        ? `The check was stopped after ${plural(flags.seconds, "second")} (--seconds).`
        : `The check crashed (${status.signal ?? `exit code ${status.code}`}).`,
    ));
  }
  return [...grades, ...await gradesOf(file, tasks.slice(grades.length), flags)];
}

async function rowsFor(jobs: readonly Job[], flags: Flags): Promise<string[][]> {
  const rows: string[][][] = [];
  const waiting = jobs.entries();
  const total = jobs.filter(({ file }) => typeof file === "string").length;
  let done = 0;
  const progress = SHOWS_PROGRESS ? showProgress : note;
  const work = async () => {
    for (const [i, { student, tasks, file }] of waiting) {
      const grades = typeof file === "string" ? await gradesOf(file, tasks, flags) : [];
      rows[i] = tasks.map((task, k) => {
        const { result, detail } = grades[k] ?? file as Grade;
        const line = shorten(detail.replace(/\s+/g, " ").trim(), DETAIL_MAX);
        return [student, task, result, line].map(printable);
      });
      if (typeof file === "string") progress(`Checked ${++done} of ${plural(total, "file")}`);
    }
  };
  progress(`Checking ${plural(total, "file")}`);
  await Promise.all(Array.from({ length: flags.workers }, work));
  return rows.flat();
}

function orRefuse<T>(what: string, act: () => T): T {
  try {
    return act();
  } catch (error) {
    return fail(printable(`${what}: ${(error as Error).message}`), EXIT_REFUSED);
  }
}

async function main(): Promise<void> {
  const count = (flag: string, about: string, max: number, usual: number) =>
    new Option(flag, about).argParser(integer(1, max)).default(usual);
  const command = userCommand("grade", "Checks what a class has handed in, and writes a CSV file.")
    .argument("<dir>", "holds files saved at /learn, or a folder for each student with .ts files")
    .requiredOption("--out <file>", "the CSV file, with a row for each student and task")
    .addOption(count("--seeds <count>", "random clusters for each exercise", 100_000, 200))
    .addOption(count("--seconds <count>", "time limit for checking one task", 86_400, 300))
    .addOption(count("--workers <count>", "cores to use", 1_024, navigator.hardwareConcurrency));
  readArguments(command);
  const flags = command.opts<Flags>();
  const [[dir = ""], { out }] = [command.args, flags];
  const warn = (text: string) => note(`warning: ${text}`);
  const handIns = orRefuse(`Cannot read the directory '${dir}'`, () => handInsIn(dir, out, warn));
  const jobs = jobsFor(handIns);
  if (jobs.length === 0) {
    const wanted = "a file saved at /learn, or a student's folder with a file such as clocks.ts";
    fail(`'${dir}' must hold ${wanted}: it holds neither`, EXIT_REFUSED);
  }
  orRefuse(`Cannot write '${out}'`, () => {
    if (savedFile(out).problem === undefined) throw new Error("it is a student's saved file");
    Deno.mkdirSync(dirname(out), { recursive: true });
    Deno.writeTextFileSync(out, "", { append: true });
  });
  for (const { saved } of handIns) if (saved?.problem !== undefined) warn(saved.problem);
  const rows = await rowsFor(jobs, flags);
  Deno.writeTextFileSync(out, toCsv(["student", "task", "result", "detail"], rows));
  const totals = ["pass", "fail", "missing"]
    .map((result) => `${rows.filter((row) => row[2] === result).length} ${result}`);
  print(`Wrote ${out} for ${plural(handIns.length, "student")}: ${totals.join(", ")}`);
}

if (import.meta.main) await main();
