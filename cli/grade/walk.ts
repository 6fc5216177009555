/**
 * Walks through everything that one student has handed in, and classifies each file: saved work,
 * code for an exercise, a lesson, or not understood.
 */
import { existsSync } from "node:fs";
import { dirname, join, parse } from "node:path";
import type { Lesson } from "../../islands/lesson/lesson.ts";
import { fileText } from "../../lib/file_text.ts";
import { listed } from "../../lib/text/format.ts";
import { LADDER } from "../exercise/ladder.ts";
import type { Checks, Source } from "./checks.ts";
import { bytesOf, entriesIn, type Entry, holdsFiles, isZip } from "./entries.ts";
import { lessonIn } from "./lessons.ts";
import { FILE_MIB_MAX, ForeignFileError, readSavedWork, type SavedWork } from "./saved_work.ts";
import type { Upload } from "./students.ts";

interface Place {
  readonly upload: Upload;
  readonly entry: Entry;
  /** The parts of the entry's path below the student's folder. */
  readonly names: readonly string[];
}

export interface HandedFile extends Place {
  /** The place on disk from which a checker process can read the file. */
  readonly source?: Source;
  /** True if the file is work saved from the lessons' page, even if it is damaged. */
  readonly isSaved?: boolean;
  readonly work?: SavedWork;
  readonly lesson?: Lesson;
  /** The step of the exercise that the file is named after, such as `quorum` for `quorum.ts`. */
  readonly named?: string | undefined;
  /**
   * The steps whose functions the file exports. Code that cannot be loaded counts for the step that
   * it is named after.
   */
  readonly solves?: readonly string[];
  /** True if the file is named after a step, but lies in no student's folder. */
  readonly isUnclaimed?: boolean;
  /** The message for the teacher if the file could not be read or understood. */
  readonly problem?: string;
}

/**
 * The limits on what one student may hand in. They apply per student, so that nobody can use up
 * another's allowance.
 */
const MAX = { "files": 1_000, "MiB": 256, "files of code": 40 };
const DEPTH_MAX = 12;

const CODE = /\.(m?[jt]s|[jt]sx)$/;
const SAVED = /\.(json|csv)$/i;
/**
 * Matches the default names of the files that the lessons' page saves. A student's folder may also
 * hold unrelated JSON and CSV files.
 */
export const SAVED_BY_PAGE = /^(dynamo-work|answers)/i;
/**
 * Matches the suffix that Canvas and browsers add to a file name that is taken: `quorum-1.ts`,
 * `quorum (1).ts`.
 */
export const COPY_NUMBER = /(?:-(\d{1,2})| ?\((\d+)\))+$/;
const FUNCTIONS = LADDER.map(({ exported }) => exported);
/**
 * Matches source text that may export a step's function. Other files are not worth starting a
 * process to load them.
 */
const MAY_SOLVE = new RegExp(
  `^(?=.*\\bexport\\b).*(\\b(${FUNCTIONS.join("|")})\\b|export *\\*)`,
  "s",
);
const NO_SOLUTION = `It is no saved work, and exports none of ${listed(FUNCTIONS)}.`;

export class Walk {
  private readonly used = { "files": 0, "MiB": 0, "files of code": 0 };
  private renamed = 0;

  /** `copies` is the path of a new folder for copies of this student's files. */
  constructor(private readonly checks: Checks, private readonly copies: string) {}

  /**
   * Returns all files in the student's uploads, classified. The walk is breadth-first with the
   * latest upload first, so that a limit cuts off the least important files.
   */
  async filesIn(uploads: readonly Upload[]): Promise<HandedFile[]> {
    const files: HandedFile[] = [];
    const places = uploads.toSorted((a, b) => b.serial - a.serial).map((upload): Place => {
      const { entry } = upload;
      return { upload, entry, names: entry.list === undefined ? [entry.name] : [] };
    });
    for (const place of places) {
      try {
        if (holdsFiles(place.entry)) places.push(...await this.placesIn(place));
        else files.push({ ...place, ...await this.examine(place) });
      } catch (error) {
        const { upload: { student }, entry: { name } } = place;
        const isLooseWork = student === "" && !(error instanceof ForeignFileError);
        const isSaved = SAVED.test(name) && (isLooseWork || SAVED_BY_PAGE.test(name));
        const kind = isZip(place.entry) ? " as a zip file" : "";
        const problem = `Cannot read '${place.entry.path}'${kind}: ${(error as Error).message}`;
        files.push({ ...place, isSaved, problem });
      }
    }
    // Code is loaded only now, when all files that it may import have been copied.
    for (const [i, file] of files.entries()) files[i] = await this.loaded(file);
    return files;
  }

  private use(what: keyof typeof MAX, amount: number): void {
    if (this.used[what] + amount > MAX[what]) {
      throw new Error(`A student may hand in at most ${MAX[what]} ${what}`);
    }
    this.used[what] += amount;
  }

  private async placesIn({ upload, entry, names }: Place): Promise<Place[]> {
    if (names.length >= DEPTH_MAX) throw new Error(`It is nested ${DEPTH_MAX} levels deep`);
    if (!entry.isOnDisk) this.use("MiB", entry.size / 2 ** 20);
    const inner = await entriesIn(entry);
    if (isZip(entry) && inner.length === 0) throw new Error("It is empty");
    this.use("files", inner.length);
    return inner.map((each) => ({ upload, entry: each, names: [...names, each.name] }));
  }

  private async examine(place: Place): Promise<Partial<HandedFile>> {
    const { name, path, size } = place.entry;
    if (size <= FILE_MIB_MAX * 2 ** 20) this.use("MiB", size / 2 ** 20);
    const text = fileText(await bytesOf(place.entry, FILE_MIB_MAX));
    const unknown = (reason: string) => ({ problem: `Not understood: '${path}'. ${reason}` });
    const isCode = CODE.test(name.toLowerCase());
    const format = isCode ? undefined : /"format"\s*:\s*"dynamo-(work|lesson)"/.exec(text)?.[1];
    if (format === "lesson") {
      return { lesson: lessonIn(text), ...unknown("It is a lesson: give it with --lessons.") };
    }
    if (format === "work" || SAVED.test(name)) {
      const source = this.sourceOf(place, text, name);
      return { source, isSaved: true, work: readSavedWork(source.file) };
    }
    if (!isCode && !MAY_SOLVE.test(text)) return unknown(NO_SOLUTION);
    // Code that solves no step is copied too, because a solution may import it.
    const source = this.sourceOf(place, text, CODE.test(name) ? name : `${name}.ts`);
    const stem = parse(name).name.toLowerCase().replace(COPY_NUMBER, "");
    const named = LADDER.find((step) => isCode && step.name === stem)?.name;
    if (named !== undefined && place.upload.student === "") {
      return { isUnclaimed: true, ...unknown("It must be in a folder with the student's name.") };
    }
    if (!MAY_SOLVE.test(text)) return { source, named, ...unknown(NO_SOLUTION) };
    this.use("files of code", 1);
    return { source, named, solves: [] };
  }

  /**
   * Returns the place from which a checker loads the file. A file in the student's own folder on
   * disk is loaded from there. Anything else is copied, so that it cannot import another student's
   * file. The copy keeps the student's file name, unless a later upload has taken that name.
   */
  private sourceOf(place: Place, text: string, name: string): Source {
    const { upload, entry, names } = place;
    if (entry.isOnDisk && upload.entry.list !== undefined && name === entry.name) {
      return { file: entry.path, folder: upload.entry.path };
    }
    let file = join(this.copies, ...names.slice(0, -1), name);
    if (existsSync(file)) file = join(dirname(file), `${++this.renamed}-${name}`);
    Deno.mkdirSync(dirname(file), { recursive: true });
    Deno.writeTextFileSync(file, text, { createNew: true });
    return { file, folder: this.copies };
  }

  private async loaded(file: HandedFile): Promise<HandedFile> {
    const { source, solves, named, entry: { path } } = file;
    if (source === undefined || solves === undefined) return file;
    const [found] = await this.checks.grades(source, path, ["exports"]);
    if (found?.result === "pass") return { ...file, solves: found.detail.split(" ") };
    const problem = `Not understood: '${path}'. ${found?.detail || NO_SOLUTION}`;
    return { ...file, problem, solves: found?.result === "fail" && named ? [named] : [] };
  }
}
