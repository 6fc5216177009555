/**
 * Decides which of a student's files is graded for each task, and reports the files that are not
 * understood or may have been wrongly passed over.
 */
import { dirname, parse } from "node:path";
import type { Lesson } from "../../islands/lesson/lesson.ts";
import { listed, shorten } from "../../lib/text/format.ts";
import { LADDER } from "../exercise/ladder.ts";
import type { Source } from "./checks.ts";
import { ambiguitiesAbout, ambiguitiesAboutOnlyStudent, isBeside } from "./ambiguities.ts";
import { failed, type Grade, lessonChecks, MISSING, unknownLessons } from "./lessons.ts";
import type { Upload } from "./students.ts";
import { COPY_NUMBER, type HandedFile } from "./walk.ts";

/** A unit of grading: one student's tasks that are graded from the same file. */
export interface Job {
  readonly student: string;
  readonly tasks: readonly string[];
  /** The file to check, or else a ready grade for all the tasks if there is nothing to run. */
  readonly file: { readonly source: Source; readonly path: string } | Grade;
  /** Text that is appended to the column `detail` in each of the job's rows. */
  readonly note?: string;
}

/**
 * The value of the column `task` in a CSV row that reports a file which was not understood or not
 * graded.
 */
export const FILE_TASK = "file";
/**
 * Modification times closer than this count as equal, as copying and unpacking write files within
 * moments of each other, in no useful order.
 */
const SAME_TIME_MS = 60_000;

const copyNumber = ({ names }: HandedFile) =>
  Math.max(...names.map((name) => {
    const [, dashed, bracketed] = COPY_NUMBER.exec(parse(name).name) ?? [];
    return Number(dashed ?? bracketed ?? 0);
  }));

/**
 * Sorts competing files so that the one to grade, usually the latest, comes first. `step` is the
 * exercise's step, and is absent for saved lessons.
 */
function latestFirst(files: readonly HandedFile[], step?: string): HandedFile[] {
  // These files rank last: a CSV file, which has answers but no tasks; code that lacks the step's
  // function; and code named after another step.
  const isFullHandIn = (file: HandedFile): boolean =>
    step === undefined
      ? !/\.csv$/i.test(file.entry.name)
      : file.solves?.includes(step) === true && (file.named ?? step) === step;
  // The criteria in the order of their importance. In each, the higher number wins.
  const ranks = (file: HandedFile): number[] => [
    isFullHandIn(file) ? 1 : 0,
    file.upload.serial,
    file.named === step ? 1 : 0,
    -file.names.length,
  ];
  return files.toSorted((a, b) => {
    const ranksOfA = ranks(a);
    const byRank = ranks(b).map((rank, i) => rank - (ranksOfA[i] as number)).find(Boolean);
    if (byRank !== undefined) return byRank;
    const laterMs = b.entry.timeMs - a.entry.timeMs;
    if (Math.abs(laterMs) > SAME_TIME_MS) return laterMs;
    return copyNumber(b) - copyNumber(a) ||
      b.entry.path.localeCompare(a.entry.path, "en", { numeric: true });
  });
}

function jobFor(student: string, tasks: string[], [file, ...others]: HandedFile[]): Job {
  if (file === undefined) return { student, tasks, file: MISSING };
  const { source, isSaved, problem = "", names, entry: { path } } = file;
  const isPlain = others.length === 0 && (isSaved || names.join() === `${tasks[0]}.ts`);
  const rest = others.length === 0
    ? ""
    : `, not ${listed(others.map((each) => `'${each.entry.path}'`))}`;
  const note = isPlain ? "" : `(Graded '${path}'${rest}.)`;
  return { student, tasks, note, file: source === undefined ? failed(problem) : { source, path } };
}

/**
 * Returns a warning for each ungraded file that may be by another student, as what looks like one
 * student may be a whole class.
 */
function passedOver(what: string, [graded, ...others]: HandedFile[]): string[] {
  if (graded === undefined) return [];
  const isVersion = ({ upload, entry, named, work }: HandedFile) =>
    upload.serial !== graded.upload.serial ||
    dirname(entry.path) === dirname(graded.entry.path) &&
      (named || work?.name || entry.name === "answers.csv");
  return others.filter((file) => !file.problem && !isVersion(file)).map(({ entry }) =>
    `Not graded for ${what}: '${entry.path}', because '${graded.entry.path}' counts. ` +
    "If they are by two students, put a folder for each at the top."
  );
}

/**
 * Groups the files by the student's name as it appears in the CSV file, sorted by that name. Files
 * without a known author are under the empty name.
 */
function byStudent(uploads: readonly Upload[], files: readonly HandedFile[]) {
  const namesakes = Map.groupBy(uploads, ({ student }) => student);
  const nameOf = ({ student, id }: Upload) =>
    id !== "" && namesakes.get(student)?.some((each) => each.id !== id)
      ? `${student} (${id})`
      : student;
  // A file outside any student's folder is listed under the name typed into it, or its file name.
  const authorOf = ({ upload, entry, work, isSaved, solves }: HandedFile): string => {
    const isWork = isSaved || (solves ?? []).length > 0;
    return nameOf(upload) || work?.name || (isWork ? parse(entry.name).name : "");
  };
  const found = Map.groupBy(files, authorOf);
  return [...new Set([...uploads.map(nameOf), ...found.keys()])].sort()
    .map((student) => [student, found.get(student) ?? []] as const);
}

/**
 * Returns the grading jobs for the class, and warnings about unclear authorship. Every student gets
 * the same tasks: those of the lessons, of the exercises, or of both. Files that are not understood
 * or not graded add rows of their own.
 */
export function jobsFor(
  uploads: readonly Upload[],
  files: readonly HandedFile[],
  given: readonly Lesson[],
): { jobs: Job[]; ambiguities: string[] } {
  // A lesson is left out if the teacher's changed copy of it lies among the hand-ins, as the
  // original would judge the students' work wrongly.
  const lessons = given.filter((each) =>
    !files.some(({ upload, lesson }) =>
      upload.student === "" && lesson?.id === each.id &&
      JSON.stringify(lesson) !== JSON.stringify(each)
    )
  );
  const isFor = (step: string) => (file: HandedFile) =>
    file.named === step || file.solves?.includes(step);
  const lessonTasks = files.some(({ isSaved }) => isSaved)
    ? [[...lessonChecks(lessons).keys()]]
    : [];
  const steps = LADDER.some(({ name }) => files.some(isFor(name))) ? LADDER : [];
  const ambiguities: string[] = [];
  const jobs = byStudent(uploads, files).flatMap(([student, own]) => {
    const saved = latestFirst(own.filter(({ isSaved }) => isSaved));
    // Saved files may be by different authors, and are then graded apart. Anybody can type any
    // name, so only a folder or a learning platform proves a common author.
    const typed = new Set(
      saved.map(({ upload, work }) => upload.id === "" && work?.name).filter(Boolean),
    );
    const areApart = saved.length > 1 &&
      (typed.size > 1 || saved.some(({ upload }) => !upload.student));
    const authors: [string, HandedFile[]][] = areApart
      ? saved.map((file) => [`${student} (${file.entry.path})`, [file]])
      : [[student, saved]];
    const choices = authors.sort(([a], [b]) => a < b ? -1 : 1).flatMap(([name, works]) => {
      // Code that lies only beside another author's saved work belongs to that author, and is left
      // out here.
      const code = own.filter((file) =>
        works.some((work) => isBeside(file, work)) || !saved.some((work) => isBeside(file, work))
      );
      return [
        ...lessonTasks.map((tasks) => ({ name, tasks, what: "the lessons", versions: works })),
        ...steps.map(({ name: what }) => (
          { name, tasks: [what], what, versions: latestFirst(code.filter(isFor(what)), what) }
        )),
      ];
    });
    const marks = student === ""
      ? []
      : choices.map(({ name, tasks, versions }) => jobFor(name, tasks, versions));
    ambiguities.push(...ambiguitiesAbout(student, own, choices.map(({ versions }) => versions)));
    const graded = choices.map(({ versions }) => versions[0]);
    const ungraded = new Set(choices.flatMap(({ what, versions }) => passedOver(what, versions)));
    const problems = own.flatMap((file) => {
      if (!graded.includes(file)) return file.problem ?? [];
      const unknown = shorten(listed(file.work ? unknownLessons(file.work, lessons) : []), 200);
      if (unknown === "") return [];
      return `'${file.entry.path}' has work for unknown lessons, which needs --lessons: ${unknown}`;
    });
    return [
      ...marks,
      ...[...ungraded, ...problems].map((text) => ({
        student,
        tasks: [FILE_TASK],
        file: failed(text),
      })),
    ];
  });
  return {
    jobs,
    ambiguities: ambiguities.length > 0 ? ambiguities : ambiguitiesAboutOnlyStudent(files),
  };
}
