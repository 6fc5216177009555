/** Tells from names whose work each entry of a class is: a folder's own name, or that of a platform. */
import { parse } from "node:path";
import { LADDER } from "../exercise/ladder.ts";
import { entriesIn, type Entry, holdsFiles, isZip } from "./entries.ts";

/** A folder, zip file or file of one student. Its name is the one that the student gave it. */
export interface Upload {
  /** Empty for a loose file, which only its content can assign. */
  readonly student: string;
  /** The student's number on the platform, or empty. */
  readonly id: string;
  /** Canvas numbers all uploads in their order. Elsewhere it is 0. */
  readonly serial: number;
  readonly entry: Entry;
}

/** `Ada Byron_501_assignsubmission_file`, a folder or the beginning of a file's name. */
const MOODLE = /^(?<student>[^/]+)_(?<id>\d+)_assignsubmission_[a-z]+_?(?<name>.*)$/s;
/** `byronada_LATE_401_8801_quorum.ts`, always a file. Its numbers are long, and no part of a date. */
const CANVAS =
  /^(?<student>[^_/]+(_[^\d_/]+)*?)(_LATE|[_-]late)?_(?<id>\d{3,})_((?!20\d\d_)(?<serial>\d{3,})_|(?=(text|link)\.html))(?<name>.+)$/s;
const WRAPPERS_MAX = 4;

function fromPlatform(entry: Entry): Upload | undefined {
  const found = (MOODLE.exec(entry.name) ?? (entry.list ? null : CANVAS.exec(entry.name)))?.groups;
  if (found === undefined) return undefined;
  const { student = "", id = "", serial = 0, name = "" } = found;
  return { student, id, serial: Number(serial), entry: { ...entry, name } };
}

/**
 * The entries of a whole class that this entry wraps; undefined if it is one student's. Without a
 * platform's names, only a zip file that stands alone can be told from a student with several folders.
 */
async function classIn(entry: Entry, isAlone: boolean, depth = 1): Promise<Entry[] | undefined> {
  if (!holdsFiles(entry) || depth > WRAPPERS_MAX) return undefined;
  // The walk names what cannot be opened.
  const inner = await entriesIn(entry).catch((): Entry[] => []);
  if (LADDER.some((step) => inner.some(({ name }) => name === `${step.name}.ts`))) return undefined;
  const named = (pattern: RegExp) => inner.filter(({ name }) => pattern.test(name)).length;
  const students = inner.flatMap((each) => fromPlatform(each)?.student ?? []);
  // A student's own files may look like those of one student in Canvas's `submissions.zip`.
  const isDownload = new Set(students).size > 1 || named(MOODLE) > 0 || isAlone ||
    /^submissions/i.test(entry.name);
  if (isDownload && students.length * 2 > inner.length) return inner;
  if (inner.length === 1) return await classIn(inner[0] as Entry, isAlone, depth + 1);
  const isMany = inner.filter(holdsFiles).length > 1 || named(/^dynamo-work/) > 1;
  const isPacked = isZip(entry) || !entry.isOnDisk;
  return isAlone && isPacked && isMany && named(/\.[jt]s$/) === 0 ? inner : undefined;
}

/** A class inside a class may wrap a platform's download, and no more. */
export async function uploadsIn(entries: readonly Entry[], depth = 0): Promise<Upload[]> {
  const uploads: Upload[][] = [];
  for (const entry of entries) {
    const known = fromPlatform(entry);
    const inner = known || depth > 1 ? undefined : await classIn(entry, entries.length === 1);
    const student = isZip(entry) ? parse(entry.name).name : holdsFiles(entry) ? entry.name : "";
    const own = known ?? { student, id: "", serial: 0, entry };
    uploads.push(inner === undefined ? [own] : await uploadsIn(inner, depth + 1));
  }
  return uploads.flat();
}
