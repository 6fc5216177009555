/**
 * Embeds dropped files in the question, and removes them again. A field such as `workload.trace`
 * names a file, and the question's `files` holds the parsed content under that name.
 */
import type { FileFields } from "../../lib/readers/file_fields.ts";
import { FILE_FIELDS, type FileField } from "../../lib/readers/named_files.ts";
import { withFittingRouting, withValues } from "./edits.ts";
import { withFittingPlots } from "./plot_choice.ts";
import { listOf, objectOf, type Question, valuesAt, without, withoutField } from "./question.ts";

export interface NamedFile extends FileFields {
  readonly name: string;
  readonly kind: FileField;
}

const KINDS = Object.keys(FILE_FIELDS) as FileField[];
const KEY_FIELDS = ["ycsb", "trace", "pattern", "skew", "hotKeys", "hotShare", "inserts"];
/**
 * For each kind of file, the workload fields that it replaces in addition to those that it sets
 * itself.
 */
const REPLACED: Readonly<Record<FileField, readonly string[]>> = {
  ycsb: [...KEY_FIELDS, "rate", "warmUpMs"],
  trace: [...KEY_FIELDS, "rate", "warmUpMs", "think", "acts", "keys", "operations"],
  zones: [],
};

const pathOf = (kind: FileField): string => `${FILE_FIELDS[kind]}.${kind}`;

/**
 * Embeds the files in the question. Several files of one kind become the values of a varied field.
 * If the question already names the files, only their content is updated.
 */
export function withNamedFiles(question: Question, files: readonly NamedFile[]): Question {
  let next = question;
  const embedded = { ...objectOf(question.files) };
  for (const [kind, own] of Map.groupBy(files, ({ kind }) => kind)) {
    const path = pathOf(kind);
    const pathFor = ({ name }: NamedFile): string | undefined =>
      valuesAt(question, path).map(String).find((each) => each.split(/[/\\]/).at(-1) === name);
    const paths = own.map((file) => pathFor(file) ?? file.name);
    own.forEach(({ about, fields }, i) => embedded[paths[i] as string] = { about, fields });
    // The question's own fields override a file's, so those that the new version changes are
    // removed.
    if (own.every(pathFor)) {
      const renewed = own.flatMap((file) => renewedPaths(question, `${pathFor(file)}`, file));
      if (renewed.length > 0) next = withFittingPlots(renewed.reduce(withoutField, next), next);
      continue;
    }
    const replaced = [...REPLACED[kind], ...own.flatMap(({ fields }) => Object.keys(fields))];
    const freed = replaced.map((name) => `workload.${name}`)
      .reduce(withoutField, kind === "zones" ? withoutRegions(next) : next);
    next = withValues(withFittingPlots(freed, next), { path, label: path }, paths);
  }
  return withoutUnusedFiles({ ...next, files: embedded });
}

/** Returns the workload fields that an embedded file sets, as a map from path to value. */
export function fieldsOfFile(question: Question, name: string): Map<string, unknown> {
  const { fields } = objectOf(objectOf(question.files)[name]);
  const given = Object.entries(without(objectOf(fields), ...KINDS));
  return new Map(given.map(([field, value]) => [`workload.${field}`, value]));
}

/**
 * Returns the paths of the fields in which `file` differs from its embedded version, if there is
 * one.
 */
function renewedPaths(question: Question, name: string, file: NamedFile): string[] {
  const earlier = fieldsOfFile(question, name);
  if (earlier.size === 0) return [];
  return [...fieldsOfFile({ files: { [name]: file } }, name)]
    .filter(([path, value]) => JSON.stringify(value) !== JSON.stringify(earlier.get(path)))
    .map(([path]) => path);
}

export function withoutNamedFile(question: Question, name: string): Question {
  const path = KINDS.map(pathOf).find((each) => valuesAt(question, each).includes(name));
  if (path === undefined) return withoutUnusedFiles(question);
  const left = valuesAt(question, path).filter((each) => each !== name);
  const endsRegions = path === pathOf("zones") && left.length === 0;
  const freed = withFittingPlots(endsRegions ? withoutRegions(question) : question, question);
  return withoutUnusedFiles(withValues(freed, { path, label: path }, left));
}

/**
 * Removes the settings that depend on the latency matrix of regions. A partition that cuts off a
 * region then cuts off one node.
 */
export function withoutRegions(question: Question): Question {
  const counted = listOf(question.faults).map((_, i) => `faults[${i}].cutOff`)
    .filter((path) => valuesAt(question, path).some((value) => typeof value === "string"))
    .reduce((next, path) => withValues(next, { path, label: path }, [1]), question);
  return ["workload.zone", "network.zonesAre"]
    .reduce(withoutField, withFittingRouting(counted, false));
}

/** Returns the names of the files that the question refers to but does not embed. */
export function missingFiles(question: Question): string[] {
  return namesIn(question).filter((name) => !Object.hasOwn(objectOf(question.files), name));
}

/** Returns the names of the files that both questions embed, but with different content. */
export function changedFiles(earlier: Question, later: Question): string[] {
  const before = objectOf(earlier.files);
  const after = objectOf(later.files);
  return Object.keys(before).filter((name) => Object.hasOwn(after, name))
    .filter((name) => JSON.stringify(before[name]) !== JSON.stringify(after[name]));
}

function namesIn(question: Question): string[] {
  return KINDS.flatMap((kind) => valuesAt(question, pathOf(kind))).map(String);
}

/**
 * Removes embedded files that no field refers to, so that a link or a saved question does not leak
 * the keys of an unused trace.
 */
function withoutUnusedFiles(question: Question): Question {
  const named = namesIn(question);
  const used = Object.entries(objectOf(question.files)).filter(([name]) => named.includes(name));
  return used.length > 0
    ? { ...question, files: Object.fromEntries(used) }
    : without(question, "files");
}
