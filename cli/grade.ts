/**
 * `deno task grade`: grades the work that a class has handed in, and writes the marks as one CSV
 * file. Apart from hidden files and those that tools add, no file is silently skipped: each is
 * either graded, or named in a row that says why not.
 *
 * The parts are in `cli/grade`. `students.ts` splits the class's directory into *uploads*, each by
 * one student. `walk.ts` finds out what each file is: *saved work* from the lessons' page, or code
 * for an exercise. `hand_ins.ts` picks the file that counts for each task, and `checks.ts` grades
 * it.
 */
import "./refuse_old_runtime.ts";
import { existsSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { Option } from "commander";
import { forEachConcurrently } from "../cluster/client/convergence.ts";
import { toCsv } from "../lib/tables/csv.ts";
import { plural } from "../lib/text/format.ts";
import { log, print, printable } from "./admin/output.ts";
import { userCommand } from "./dynamo/user_command.ts";
import { type CheckFlags, Checks } from "./grade/checks.ts";
import { entriesIn, onDisk } from "./grade/entries.ts";
import { FILE_TASK, type Job, jobsFor } from "./grade/hand_ins.ts";
import { type Grade, lessonsWith } from "./grade/lessons.ts";
import { readSavedWork } from "./grade/saved_work.ts";
import { uploadsIn } from "./grade/students.ts";
import { Walk } from "./grade/walk.ts";
import { EXIT_INTERRUPTED, onInterrupt } from "./interrupts.ts";
import { EXIT_REFUSED, fail, integer, readArguments } from "./options.ts";
import { showProgress, SHOWS_PROGRESS } from "./progress.ts";

interface Flags extends CheckFlags {
  readonly out: string;
  readonly workers: number;
  readonly excel?: boolean;
}

const progress = SHOWS_PROGRESS ? showProgress : log;

async function rowsFor(jobs: Job[], checks: Checks, workers: number): Promise<string[][]> {
  const total = plural(jobs.filter(({ file }) => "source" in file).length, "file");
  let done = 0;
  progress(`Checking ${total}`);
  const rows = await forEachConcurrently(jobs, async ({ student, tasks, file, note = "" }) => {
    const grades = "source" in file ? await checks.grades(file.source, file.path, tasks) : [];
    if ("source" in file) progress(`Checked ${++done} of ${total}`);
    return tasks.map((task, k) => {
      const { result, detail } = grades[k] ?? file as Grade;
      return [student, task, result, `${detail} ${note}`.trim()].map(printable);
    });
  }, workers);
  return rows.flat();
}

async function orRefuse<T>(what: string, act: () => T | Promise<T>): Promise<T> {
  try {
    return await act();
  } catch (error) {
    return fail(printable(`${what}: ${(error as Error).message}`), EXIT_REFUSED);
  }
}

/**
 * Throws if the CSV file cannot be written, or would overwrite a student's saved work. The test
 * leaves the file unchanged.
 */
async function requireWritable(out: string): Promise<void> {
  const isSaved = await Promise.try(readSavedWork, out).then(() => true, () => false);
  if (isSaved) throw new Error("it is a student's saved file");
  Deno.mkdirSync(dirname(out), { recursive: true });
  const isNew = !existsSync(out);
  Deno.writeTextFileSync(out, "", { append: true });
  if (isNew) Deno.removeSync(Deno.realPathSync(out));
}

/**
 * Writes the CSV file atomically, so that it has either the old marks or the new ones, however the
 * process ends.
 */
function writeMarks(out: string, text: string): void {
  const old = existsSync(out) ? Deno.lstatSync(out) : undefined;
  // A link or a device, such as /dev/stdout, is written in place, as renaming would replace it.
  if (old?.isFile === false) return Deno.writeTextFileSync(out, text);
  Deno.writeTextFileSync(`${out}.new`, text, old?.mode ? { mode: old.mode } : {});
  Deno.renameSync(`${out}.new`, out);
}

function failAsAmbiguous(ambiguities: readonly string[]): never {
  const lines = [
    "Cannot tell whose work some files are, so do not use their marks:",
    ...ambiguities.map((ambiguity) => `  ${printable(ambiguity)}`),
    "Put one folder or zip file for each student at the top, as in ada/quorum.ts and bob.zip.",
    "Unpack a zip file of the whole class first. If the files are one student's drafts, keep one.",
  ];
  return fail(lines.join("\n"), EXIT_REFUSED);
}

async function grade(dir: string, flags: Flags, checks: Checks): Promise<void> {
  const { out, workers, lessons: own, excel } = flags;
  const lessons = await orRefuse(`Cannot read the lessons in '${own}'`, () => lessonsWith(own));
  const uploads = await orRefuse(`Cannot read the directory or zip file '${dir}'`, async () => {
    if (resolve(dir) === resolve(out)) throw new Error("--out would replace it");
    const skipped = [out, own ?? out].map((path) => resolve(path));
    return await uploadsIn(await entriesIn(await onDisk(dir, skipped)));
  });
  await orRefuse(`Cannot write '${out}'`, () => requireWritable(out));
  progress(`Reading ${printable(dir)}`);
  const groups = Map.groupBy(uploads, (each) => each.student ? `${each.student}/${each.id}` : each);
  const files = await forEachConcurrently(
    [...groups.values()],
    (group, i) => new Walk(checks, join(checks.scratch, `${i}`)).filesIn(group),
    workers,
  );
  const { jobs, ambiguities } = jobsFor(uploads, files.flat(), lessons);
  const problems = jobs.filter(({ tasks }) => tasks[0] === FILE_TASK);
  for (const { file } of problems) log(`warning: ${(file as Grade).detail}`);
  const hasZip = files.flat().some(({ entry }) => /\.zip\b/i.test(entry.path));
  // With nothing to grade, and no zip file that may just be damaged, the directory is most likely
  // the wrong one. The command fails here so that earlier marks are not overwritten.
  if (jobs.length === problems.length && !hasZip) {
    const wanted = "a file saved at /learn, or a student's folder with a file such as clocks.ts";
    fail(printable(`'${dir}' must hold ${wanted}: it holds neither`), EXIT_REFUSED);
  }
  const rows = await rowsFor(jobs, checks, workers);
  writeMarks(out, (excel ? "\uFEFF" : "") + toCsv(["student", "task", "result", "detail"], rows));
  const marks = rows.filter(([, task]) => task !== FILE_TASK);
  const totals = ["pass", "fail", "missing"]
    .map((result) => `${marks.filter((row) => row[2] === result).length} ${result}`);
  if (problems.length > 0) totals.push(`${plural(problems.length, "file")} not understood`);
  const students = [...new Set(jobs.map(({ student }) => student))].filter(Boolean);
  print(`Wrote ${out} for ${plural(students.length, "student")}: ${totals.join(", ")}`);
  if (!excel && students.some((name) => /\P{ASCII}/u.test(name))) {
    log("Some names have letters outside ASCII. Add --excel if you open the file in Excel.");
  }
  // Unclear authorship is reported only after the marks are written, so that one untidy hand-in
  // does not hold up the whole class.
  if (ambiguities.length > 0) failAsAmbiguous(ambiguities);
}

async function main(): Promise<void> {
  const count = (flag: string, about: string, max: number, usual: number) =>
    new Option(flag, about).argParser(integer(1, max)).default(usual);
  const command = userCommand("grade", "Checks what a class has handed in, and writes a CSV file.")
    .argument("<dir>", "a folder or zip file with the students' saved files, folders and zip files")
    .requiredOption("--out <file>", "the CSV file, with a row for each student and task")
    .option("--lessons <dir>", "your own lessons; each replaces a built-in one with its id")
    .option("--excel", "begin the CSV file with a byte order mark, which Excel needs for accents")
    .addOption(count("--seeds <count>", "random clusters for each exercise", 100_000, 200))
    .addOption(count("--seconds <count>", "time limit for checking one task", 86_400, 300))
    .addOption(count("--workers <count>", "cores to use", 1_024, navigator.hardwareConcurrency));
  readArguments(command);
  const flags = command.opts<Flags>();
  const checks = new Checks(flags);
  addEventListener("unload", () => checks.close());
  onInterrupt(() => fail(`Interrupted: '${flags.out}' is not changed`, EXIT_INTERRUPTED));
  await grade(command.args[0] ?? "", flags, checks);
}

if (import.meta.main) await main();
