/** Finds the students in a directory, and the files that each has handed in. */
import { basename, join, parse, resolve } from "node:path";
import { listed, shorten } from "../../lib/text/format.ts";
import { LADDER } from "../exercise/ladder.ts";
import { unknownLessons } from "./lessons.ts";
import { readSavedWork } from "./saved_work.ts";

interface SavedFile {
  readonly path: string;
  readonly name: string;
  /** Why the file cannot be read. */
  readonly problem?: string;
}

export interface HandIn {
  readonly student: string;
  readonly saved?: SavedFile;
  /** The paths of the `.ts` files, by the names of their steps. */
  readonly exercises: ReadonlyMap<string, string>;
}

type Warn = (text: string) => void;

const SAVED = /\.(json|csv)$/i;
/** How the names of saved files begin. A student's folder may hold other JSON, such as `deno.json`. */
const SAVED_BY_PAGE = /^(dynamo-work|answers)/i;

/** Leaves out hidden files, and what macOS adds to an archive. */
function pathsIn(dir: string): string[] {
  return [...Deno.readDirSync(dir)].filter(({ name }) => !/^(\.|__MACOSX$)/.test(name))
    .map(({ name }) => join(dir, name)).sort();
}

export function savedFile(path: string, warn: Warn = () => {}): SavedFile {
  try {
    const work = readSavedWork(path);
    const unknown = shorten(listed(unknownLessons(work)), 200);
    if (unknown !== "") {
      warn(`'${path}' has work for unknown lessons, which is not graded: ${unknown}`);
    }
    return { path, name: work.name || parse(path).name };
  } catch (error) {
    const problem = `Cannot read '${path}': ${(error as Error).message}`;
    return { path, name: parse(path).name, problem };
  }
}

/** Throws if `dir` cannot be listed. `out` is the teacher's own file, and no hand-in. */
export function handInsIn(dir: string, out: string, warn: Warn): HandIn[] {
  const folders = new Map<string, HandIn["exercises"]>();
  const files: SavedFile[] = [];
  for (const path of pathsIn(dir).filter((path) => resolve(path) !== resolve(out))) {
    let inside: string[];
    try {
      inside = pathsIn(path);
    } catch (error) {
      const isFile = error instanceof Deno.errors.NotADirectory;
      if (SAVED.test(path)) files.push(savedFile(path, warn));
      else warn(`Skipped '${path}': ${isFile ? "it is no saved file and no folder" : error}`);
      continue;
    }
    const name = basename(path).normalize();
    const steps = LADDER.map((step) => [step.name, join(path, `${step.name}.ts`)] as const);
    folders.set(name, new Map(steps.filter(([, file]) => inside.includes(file))));
    const saved = inside.filter((file) => SAVED.test(file)).map((file) => savedFile(file, warn))
      .filter((file) => file.problem === undefined || SAVED_BY_PAGE.test(basename(file.path)));
    files.push(...saved.map((file) => ({ ...file, name })));
    const graded = [...folders.get(name)?.values() ?? [], ...saved.map((file) => file.path)];
    const skipped = inside.filter((file) => !graded.includes(file)).map((file) => basename(file));
    // Beside a complete hand-in, other files are the student's own business.
    if (skipped.length > 0 && graded.length <= LADDER.length) {
      const wanted = listed(steps.map(([, file]) => basename(file)));
      warn(
        `Skipped in '${path}': ${shorten(listed(skipped), 200)}. ` +
          `Only saved files and ${wanted} are graded, directly in that folder.`,
      );
    }
  }
  const filesByName = Map.groupBy(files, ({ name }) => name);
  return [...new Set([...folders.keys(), ...filesByName.keys()])].sort().flatMap((student) => {
    const [exercises = new Map(), saved = []] = [folders.get(student), filesByName.get(student)];
    if (saved.length <= 1) return [{ student, exercises, ...(saved[0] && { saved: saved[0] }) }];
    // Anybody can type any name, so no file replaces another.
    warn(`${saved.length} saved files belong to '${student}'. Each gets its own rows.`);
    return saved.map((file) => ({ student: `${student} (${file.path})`, saved: file, exercises }));
  });
}
