/** Walks all that one student has handed in, and finds out what each file is. */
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
  /** Its path below the student's folder. */
  readonly names: readonly string[];
}

export interface HandedFile extends Place {
  /** Where a check finds it. */
  readonly source?: Source;
  /** It is saved work, even if it is damaged. */
  readonly isSaved?: boolean;
  readonly work?: SavedWork;
  readonly lesson?: Lesson;
  /** The step that it is named after. */
  readonly named?: string | undefined;
  /** The steps whose functions it exports. Code that cannot be loaded counts for its named step. */
  readonly solves?: readonly string[];
  /** It is named after a step, and lies in no student's folder. */
  readonly isUnclaimed?: boolean;
  /** Why it is not understood. */
  readonly problem?: string;
}

/** For each student, so that nobody's files use up the share of another. */
const MAX = { "files": 1_000, "MiB": 256, "files of code": 40 };
const DEPTH_MAX = 12;

const CODE = /\.(m?[jt]s|[jt]sx)$/;
const SAVED = /\.(json|csv)$/i;
/** How the names of saved files begin. A student's folder may hold other JSON and CSV files. */
export const SAVED_BY_PAGE = /^(dynamo-work|answers)/i;
/** What Canvas and browsers add to a name that is taken: `quorum-1.ts`, `quorum (1).ts`. */
export const COPY_NUMBER = /(?:-(\d{1,2})| ?\((\d+)\))+$/;
const FUNCTIONS = LADDER.map(({ exported }) => exported);
/** Only such a text is worth a process that loads it. */
const MAY_SOLVE = new RegExp(
  `^(?=.*\\bexport\\b).*(\\b(${FUNCTIONS.join("|")})\\b|export *\\*)`,
  "s",
);
const NO_SOLUTION = `It is no saved work, and exports none of ${listed(FUNCTIONS)}.`;

export class Walk {
  private readonly used = { "files": 0, "MiB": 0, "files of code": 0 };
  private renamed = 0;

  /** `copies` is the path of a new folder for this student alone. */
  constructor(private readonly checks: Checks, private readonly copies: string) {}

  /** It goes level by level and the latest upload first, so a limit cuts off what counts least. */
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
    // A file can be loaded only when all that it may import is in its place.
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
    const [, format] = !isCode && /"format"\s*:\s*"dynamo-(work|lesson)"/.exec(text) || [];
    if (format === "lesson") {
      return { lesson: lessonIn(text), ...unknown("It is a lesson: give it with --lessons.") };
    }
    if (format === "work" || SAVED.test(name)) {
      const source = this.sourceOf(place, text, name);
      return { source, isSaved: true, work: readSavedWork(source.file) };
    }
    if (!isCode && !MAY_SOLVE.test(text)) return unknown(NO_SOLUTION);
    // Also code that solves nothing is copied, because a solution may import it.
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
   * Code in the student's own folder runs there. Anything else is copied, so that it cannot import
   * another student's file. The copy takes the student's own name for it, unless a later upload has.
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
