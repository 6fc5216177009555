/**
 * Works out which student each entry in the class's directory belongs to: from the name of a folder
 * or zip file, or from the names that Moodle and Canvas give to uploads.
 */
import { parse } from "node:path";
import { LADDER } from "../exercise/ladder.ts";
import { entriesIn, type Entry, holdsFiles, isZip } from "./entries.ts";

/**
 * A folder, zip file or file that one student has handed in. `entry.name` is the student's own name
 * for it, without a platform's prefix.
 */
export interface Upload {
  /**
   * The student's name. Empty for a file outside any student's folder, whose author only its
   * content can reveal.
   */
  readonly student: string;
  /** The student's id on the learning platform, or an empty string. */
  readonly id: string;
  /**
   * The upload's number on Canvas, which is higher for later uploads. It is 0 for other sources.
   */
  readonly serial: number;
  readonly entry: Entry;
}

/**
 * Matches Moodle's names, such as `Ada Byron_501_assignsubmission_file`: a folder, or the beginning
 * of a file's name.
 */
const MOODLE = /^(?<student>[^/]+)_(?<id>\d+)_assignsubmission_[a-z]+_?(?<name>.*)$/s;
/**
 * Matches Canvas's file names, such as `byronada_LATE_401_8801_quorum.ts`. Both numbers must have
 * at least three digits, and the second must not be a year, so that a date in a name does not
 * match.
 */
const CANVAS =
  /^(?<student>[^_/]+(_[^\d_/]+)*?)(_LATE|[_-]late)?_(?<id>\d{3,})_((?!20\d\d_)(?<serial>\d{3,})_|(?=(text|link)\.html))(?<name>.+)$/s;
const WRAPPERS_MAX = 4;

/** Returns the student that a folder or zip file is named after; empty for any other file. */
function studentNamedBy(entry: Entry): string {
  if (isZip(entry)) return parse(entry.name).name;
  return holdsFiles(entry) ? entry.name : "";
}

/** Returns the upload that a name from Moodle or Canvas describes; undefined for any other name. */
function fromPlatform(entry: Entry): Upload | undefined {
  const found = (MOODLE.exec(entry.name) ?? (entry.list ? null : CANVAS.exec(entry.name)))?.groups;
  if (found === undefined) return undefined;
  const { student = "", id = "", serial = 0, name = "" } = found;
  return { student, id, serial: Number(serial), entry: { ...entry, name } };
}

/**
 * If this folder or zip file wraps a whole class, returns the class's entries. Returns undefined if
 * it belongs to one student. Without a platform's names, a class is recognised only in a zip file
 * that is the sole entry, as it otherwise looks like a student with several folders.
 */
async function classIn(entry: Entry, isAlone: boolean, depth = 1): Promise<Entry[] | undefined> {
  if (!holdsFiles(entry) || depth > WRAPPERS_MAX) return undefined;
  // An error is ignored here, as `Walk` later reports each entry that cannot be opened.
  const inner = await entriesIn(entry).catch((): Entry[] => []);
  if (LADDER.some((step) => inner.some(({ name }) => name === `${step.name}.ts`))) return undefined;
  const named = (pattern: RegExp) => inner.filter(({ name }) => pattern.test(name)).length;
  const students = inner.flatMap((each) => fromPlatform(each)?.student ?? []);
  // Canvas-like names of a single student do not prove a class download, as a student's own files
  // may look like that. Further evidence is needed.
  const isDownload = new Set(students).size > 1 || named(MOODLE) > 0 || isAlone ||
    /^submissions/i.test(entry.name);
  if (isDownload && students.length * 2 > inner.length) return inner;
  if (inner.length === 1) return await classIn(inner[0] as Entry, isAlone, depth + 1);
  const isMany = inner.filter(holdsFiles).length > 1 || named(/^dynamo-work/) > 1;
  const isPacked = isZip(entry) || !entry.isOnDisk;
  return isAlone && isPacked && isMany && named(/\.[jt]s$/) === 0 ? inner : undefined;
}

/**
 * Returns the students' uploads among the entries, unwrapping any download of a whole class. Such
 * downloads may be nested at most two deep.
 */
export async function uploadsIn(entries: readonly Entry[], depth = 0): Promise<Upload[]> {
  const uploads: Upload[][] = [];
  for (const entry of entries) {
    const known = fromPlatform(entry);
    const inner = known || depth > 1 ? undefined : await classIn(entry, entries.length === 1);
    const own = known ?? { student: studentNamedBy(entry), id: "", serial: 0, entry };
    uploads.push(inner === undefined ? [own] : await uploadsIn(inner, depth + 1));
  }
  return uploads.flat();
}
