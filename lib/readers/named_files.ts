/**
 * Handles the files that a scenario may name: a YCSB workload, a trace, and a matrix of latencies
 * between zones. A command reads each file once. The experiment then stores the result in its field
 * `files`, so that it can be repeated without the files.
 */
import type { Fields } from "../config/fields.ts";
import { type FileFields, splitAbout } from "./file_fields.ts";

/**
 * Maps each field that may hold a file's path to the section of the scenario that contains the
 * field.
 */
export const FILE_FIELDS = { ycsb: "workload", trace: "workload", zones: "network" } as const;
export type FileField = keyof typeof FILE_FIELDS;

/** The result of reading each file, keyed by the path as the scenario gives it. */
export type Files = ReadonlyMap<string, FileFields>;
type Input = Readonly<Record<string, unknown>>;

export function readFiles(fields: Fields): Files {
  return new Map(
    fields.names().map((path) => {
      const file = fields.object(path);
      file.object("fields");
      return [path, {
        about: file.text("about", /^/, "a text"),
        fields: file.raw("fields") as Input,
      }];
    }),
  );
}

/** Returns the warnings from reading the files, each prefixed with its file's path. */
export function fileWarnings(files: Files): string[] {
  return [...files].flatMap(([path, file]) =>
    [...splitAbout(file.about).warnings, ...outdatedWarnings(file)]
      .map((warning) => `${path}: ${warning}`)
  );
}

/**
 * Warns if a YCSB file was read by an older release, which interpreted it differently. A saved
 * question lacks the file's text, so the file cannot be read again automatically.
 */
function outdatedWarnings({ about, fields }: FileFields): string[] {
  if (!about.startsWith("Read a YCSB workload") || fields?.coreWorkload !== undefined) return [];
  return [
    "an earlier release read this file, and its keys and target differ from YCSB's. Remove its entry from `files`, so that it is read again",
  ];
}

export function withoutWarnings(files: Files): Files {
  return new Map(
    [...files].map(([path, file]) => [path, { ...file, about: splitAbout(file.about).summary }]),
  );
}

/**
 * Returns the scenario with each file's path replaced by the fields that were read from that file.
 * Fields that the scenario sets itself take precedence.
 */
export function withFiles(scenario: Input, files: Files): Input {
  const result = { ...scenario };
  for (const [name, section] of Object.entries(FILE_FIELDS)) {
    const { [name]: path, ...own } = result[section] as Record<string, unknown> ?? {};
    const file = files.get(path as string);
    if (file === undefined) continue;
    // `zonesAre` only tells the reader of the matrix whether the numbers are round trips, so it is
    // dropped once the matrix is read.
    if (name === "zones") delete own.zonesAre;
    result[section] = { ...file.fields, ...own };
  }
  return result;
}
