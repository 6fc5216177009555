/** Reads the file that a student saved at `/learn`: the work as JSON, or only the answers as CSV. */
import { WORK_FORMAT } from "../../islands/lesson/progress.ts";
import { Fields } from "../../lib/config/fields.ts";
import { fileText } from "../../lib/file_text.ts";
import { parseJsonText } from "../../lib/simulation/scenario/json_text.ts";
import { readCsv } from "../../lib/tables/csv.ts";

/**
 * A student's answer to a question, or attempt at a task. Only `lesson` is validated on reading;
 * the other fields are validated when the entry is graded.
 */
export interface Entry {
  readonly lesson: string;
  /**
   * True if the entry was made in a lesson that was loaded from a file or a link, and not in a
   * built-in one.
   */
  readonly own?: unknown;
  readonly answer?: unknown;
  readonly faults?: unknown;
  readonly operations?: unknown;
}

export interface SavedWork {
  /** The name that the student typed, or an empty string. */
  readonly name: string;
  /** The student's answers to the lessons' questions, oldest first. */
  readonly answers: readonly Entry[];
  readonly tasks: readonly Entry[];
}

export const FILE_MIB_MAX = 2;
const ENTRIES_MAX = 1_000;

/**
 * Thrown if a file is not saved work at all, such as a list of the class, as opposed to damaged
 * work.
 */
export class ForeignFileError extends Error {}

/**
 * Reads a student's saved work from a JSON or CSV file. Throws an error that says what is wrong
 * with the file.
 */
export function readSavedWork(path: string): SavedWork {
  const { isFile, size } = Deno.statSync(path);
  if (!isFile || size > FILE_MIB_MAX * 2 ** 20) {
    throw new Error(`It must be a file of at most ${FILE_MIB_MAX} MiB`);
  }
  const text = fileText(Deno.readFileSync(path));
  const isCsv = /\.csv$/i.test(path);
  if (text.trim() === "") throw new Error("It is empty");
  const content = isCsv ? workInCsv(text) : parseJsonText(text, "file");
  if ((content as { format?: unknown } | null)?.format !== WORK_FORMAT) {
    throw new ForeignFileError(`Its 'format' must be '${WORK_FORMAT}'`);
  }
  const fields = new Fields("", content);
  fields.integer("version", 1, 1);
  const entries = (list: string) =>
    fields.objects(list, ENTRIES_MAX, (each): Entry => ({
      lesson: each.text("lesson", /^.{1,40}$/, "the id of a lesson"),
      own: each.raw("own"),
      answer: each.raw("answer"),
      faults: each.raw("faults"),
      operations: each.raw("operations"),
    }));
  const name = fields.text("name", /^.{0,200}$/s, "at most 200 characters", "").trim().normalize();
  return { name, answers: entries("answers"), tasks: entries("tasks") };
}

/**
 * Converts a CSV file of answers to the JSON form of saved work. A spreadsheet may have changed the
 * delimiter, reordered the columns, or added lines above the header.
 */
function workInCsv(text: string): unknown {
  const [delimiter = ","] = /(?<=\b(?:lesson|answer)"? *)[,;\t|]/i.exec(text) ?? [];
  const rows = readCsv(text, delimiter).map(({ cells }) => cells);
  const column = (row: readonly string[] = [], name: string) =>
    row.findIndex((cell) => cell.toLowerCase() === name);
  const first = rows.findIndex((row) => column(row, "lesson") >= 0 && column(row, "answer") >= 0);
  if (first < 0) throw new ForeignFileError("It must have the columns 'lesson' and 'answer'");
  const answers = rows.slice(first + 1).map((row) => ({
    lesson: row[column(rows[first], "lesson")],
    // The page puts an apostrophe before an answer that a spreadsheet would take for a formula. It
    // is removed here.
    answer: row[column(rows[first], "answer")]?.replace(/^'(?=[=+\-@])/, "").replace(/\s/g, " "),
  })).filter(({ lesson, answer }) => lesson && answer);
  return { format: WORK_FORMAT, version: 1, answers };
}
