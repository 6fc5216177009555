/**
 * A scenario may name files: a YCSB workload, a trace, and the latencies between zones. A command reads
 * each once. An experiment then carries what they say in `files`, so it can be repeated without them.
 */
import type { Fields } from "../config/fields.ts";
import { type FileFields, splitAbout } from "./file_fields.ts";

/** The fields that may hold a path, and the object that each is in. */
export const FILE_FIELDS = { ycsb: "workload", trace: "workload", zones: "network" } as const;
export type FileField = keyof typeof FILE_FIELDS;

/** By the path that the scenario gives. */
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

/** The readers' warnings, each with the path of its file. */
export function fileWarnings(files: Files): string[] {
  return [...files].flatMap(([path, file]) =>
    [...splitAbout(file.about).warnings, ...outdatedWarnings(file)]
      .map((warning) => `${path}: ${warning}`)
  );
}

/** A saved question lacks the text of its YCSB file, so an earlier release's reading cannot be redone. */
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

/** The scenario with the fields of these files in place of their paths. Its own fields win. */
export function withFiles(scenario: Input, files: Files): Input {
  const result = { ...scenario };
  for (const [name, section] of Object.entries(FILE_FIELDS)) {
    const { [name]: path, ...own } = result[section] as Record<string, unknown> ?? {};
    const file = files.get(path as string);
    if (file === undefined) continue;
    // It has told the reader of the matrix what the numbers are.
    if (name === "zones") delete own.zonesAre;
    result[section] = { ...file.fields, ...own };
  }
  return result;
}
