/** Puts the files that somebody has dropped into the question, and takes them out again. */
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
const OF_KEYS = ["ycsb", "trace", "pattern", "skew", "hotKeys", "hotShare", "inserts"];
/** The fields of the workload that a file takes the place of, besides those that it has itself. */
const REPLACED: Readonly<Record<FileField, readonly string[]>> = {
  ycsb: [...OF_KEYS, "rate", "warmUpMs"],
  trace: [...OF_KEYS, "rate", "warmUpMs", "think", "acts", "keys", "operations"],
  zones: [],
};

const pathOf = (kind: FileField): string => `${FILE_FIELDS[kind]}.${kind}`;

/** Several files of one kind are compared. A file that the question names already is only filled in. */
export function withNamedFiles(question: Question, files: readonly NamedFile[]): Question {
  let next = question;
  const carried = { ...objectOf(question.files) };
  for (const [kind, own] of Map.groupBy(files, ({ kind }) => kind)) {
    const path = pathOf(kind);
    const pathFor = ({ name }: NamedFile): string | undefined =>
      valuesAt(question, path).map(String).find((each) => each.split(/[/\\]/).at(-1) === name);
    const paths = own.map((file) => pathFor(file) ?? file.name);
    own.forEach(({ about, fields }, i) => carried[paths[i] as string] = { about, fields });
    // The question's own fields would win over the file's.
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
  return withoutUnnamed({ ...next, files: carried });
}

/** The paths of the workload's fields that a carried file gives, with their values. */
export function fieldsOfFile(question: Question, name: string): Map<string, unknown> {
  const { fields } = objectOf(objectOf(question.files)[name]);
  const given = Object.entries(without(objectOf(fields), ...KINDS));
  return new Map(given.map(([field, value]) => [`workload.${field}`, value]));
}

/** The fields in which a file differs from the version that the question carries, if it has one. */
function renewedPaths(question: Question, name: string, file: NamedFile): string[] {
  const earlier = fieldsOfFile(question, name);
  if (earlier.size === 0) return [];
  return [...fieldsOfFile({ files: { [name]: file } }, name)]
    .filter(([path, value]) => JSON.stringify(value) !== JSON.stringify(earlier.get(path)))
    .map(([path]) => path);
}

export function withoutNamedFile(question: Question, name: string): Question {
  const path = KINDS.map(pathOf).find((each) => valuesAt(question, each).includes(name));
  if (path === undefined) return withoutUnnamed(question);
  const left = valuesAt(question, path).filter((each) => each !== name);
  const endsRegions = path === pathOf("zones") && left.length === 0;
  const freed = withFittingPlots(endsRegions ? withoutRegions(question) : question, question);
  return withoutUnnamed(withValues(freed, { path, label: path }, left));
}

/** Removes the fields that belong to the question's matrix. In place of a region, one node is cut off. */
export function withoutRegions(question: Question): Question {
  const counted = listOf(question.faults).map((_, i) => `faults[${i}].cutOff`)
    .filter((path) => valuesAt(question, path).some((value) => typeof value === "string"))
    .reduce((next, path) => withValues(next, { path, label: path }, [1]), question);
  return ["workload.zone", "network.zonesAre"]
    .reduce(withoutField, withFittingRouting(counted, false));
}

/** The files that the question names and does not carry. */
export function missingFiles(question: Question): string[] {
  return namesIn(question).filter((name) => !Object.hasOwn(objectOf(question.files), name));
}

/** The names that stand for other content in the later question. */
export function changedFiles(earlier: Question, later: Question): string[] {
  const [olds, news] = [objectOf(earlier.files), objectOf(later.files)];
  return Object.keys(olds).filter((name) => Object.hasOwn(news, name))
    .filter((name) => JSON.stringify(olds[name]) !== JSON.stringify(news[name]));
}

function namesIn(question: Question): string[] {
  return KINDS.flatMap((kind) => valuesAt(question, pathOf(kind))).map(String);
}

/** A trace's keys must not travel on in a link or a file that does not use them. */
function withoutUnnamed(question: Question): Question {
  const named = namesIn(question);
  const used = Object.entries(objectOf(question.files)).filter(([name]) => named.includes(name));
  return used.length > 0
    ? { ...question, files: Object.fromEntries(used) }
    : without(question, "files");
}
