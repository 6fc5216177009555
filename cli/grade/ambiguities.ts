/**
 * Finds handed-in files whose author is unclear from the layout of the folders. Their marks might
 * be listed under the wrong name.
 */
import { dirname, parse, sep } from "node:path";
import { COPY_NUMBER, type HandedFile, SAVED_BY_PAGE } from "./walk.ts";

/** True if `file` lies in the folder of `other`, or in a subfolder of it. */
export const isBeside = (file: HandedFile, other: HandedFile) =>
  file.entry.path.startsWith(dirname(other.entry.path) + sep);

/**
 * True if a file outside any student's folder has no typed name, and is named after its task or has
 * the page's default name. Its file name then identifies no student either.
 */
function isNameless({ upload, entry, work, isUnclaimed, solves = [] }: HandedFile): boolean {
  if (upload.student !== "" || work?.name) return false;
  const stem = parse(entry.name).name.toLowerCase().replace(COPY_NUMBER, "");
  if (work !== undefined) return stem.replace(SAVED_BY_PAGE, "") === "";
  return isUnclaimed === true || stem.split(/\P{L}+/u).some((word) => solves.includes(word));
}

/**
 * Warns if all work belongs to one "student" that is probably a download of the whole class. The
 * sign is two solutions with different labels: different folders, or different text before the task
 * in their file names.
 */
export function ambiguitiesAboutOnlyStudent(files: readonly HandedFile[]): string[] {
  const worked = files.filter(({ solves, work }) => solves?.length || work);
  const [student, ...others] = new Set(worked.map(({ upload }) => upload.student));
  if (!student || others.length > 0) return [];
  const labelled = worked.flatMap(({ upload, entry: { path, name }, solves = [] }) =>
    solves.filter((task) => upload.id === "" && name.includes(task))
      .map((task) => ({ path, label: path.slice(0, path.lastIndexOf(task)) }))
  );
  for (const one of labelled) {
    const other = labelled.find(({ label }) =>
      !label.startsWith(one.label) && !one.label.startsWith(label)
    );
    if (other === undefined) continue;
    return [
      `'${student}' may be the whole class: it has all work, such as '${one.path}' and '${other.path}'.`,
    ];
  }
  return [];
}

/**
 * Returns warnings if one student's files may have several authors, or no recognisable one. `own`
 * is all that student's files, and `rivals` lists for each task the files that compete for it.
 */
export function ambiguitiesAbout(
  student: string,
  own: readonly HandedFile[],
  rivals: readonly (readonly HandedFile[])[],
): string[] {
  const hasOneName = new Set(own.flatMap(({ work }) => work?.name || [])).size === 1;
  // Some files, such as a plain `quorum.ts`, show that their folder belongs to one student.
  // Competing files in such a folder are drafts.
  const signs = own.filter(({ named, work, entry }) =>
    named || (work?.name ? hasOneName : work && SAVED_BY_PAGE.test(entry.name))
  );
  const haveOneAuthor = (one: HandedFile, other: HandedFile) =>
    one.upload.id !== "" || (one.work?.name && one.work.name === other.work?.name) ||
    signs.some((sign) => isBeside(one, sign) && isBeside(other, sign));
  const mixed = rivals.flatMap(([graded, ...others]) => {
    const other = graded && others.find((each) => !haveOneAuthor(graded, each));
    if (other === undefined) return [];
    return `'${student}' may be several students: '${graded?.entry.path}' and ` +
      `'${other.entry.path}' are for the same task.`;
  });
  const nameless = own.filter(isNameless)
    .map(({ entry }) => `'${entry.path}' is in no student's folder, and is named after its task.`);
  return [...mixed.slice(0, 1), ...nameless];
}
