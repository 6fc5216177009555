/**
 * Grades each file in a process of its own, so that no hand-in can crash or hold up the grading of
 * the others.
 */
import { join, sep } from "node:path";
import { plural, shorten } from "../../lib/text/format.ts";
import { CACHED_ONLY, programPath } from "../../nodes/system/installation.ts";
import { scratchDirectory } from "../../nodes/system/scratch.ts";
import { failed, type Grade } from "./lessons.ts";

export interface CheckFlags {
  readonly seeds: number;
  readonly seconds: number;
  readonly lessons?: string;
}

export interface Source {
  readonly file: string;
  /** The folder from which the student's file may import. */
  readonly folder: string;
}

/** The request to grade one file, which `checker.ts` gets as its argument in JSON. */
export interface CheckRequest extends CheckFlags, Source {
  readonly gradesPath: string;
  /**
   * The tasks to grade, by their names in the CSV file. The special task `exports` only asks which
   * steps the file solves.
   */
  readonly tasks: readonly string[];
}

const DETAIL_MAX = 400;
/**
 * The heap limit of a checker process. Replaying a lesson needs much less, so only a runaway check
 * reaches the limit and crashes.
 */
const HEAP_MAX = "--v8-flags=--max-old-space-size=1024";

export class Checks {
  private readonly directory = scratchDirectory("grade");
  /**
   * A temporary folder for unpacked files and grades. Apart from the CSV file, `grade` writes
   * nowhere else.
   */
  readonly scratch: string = this.directory.path;
  private readonly closing = new AbortController();
  private started = 0;

  constructor(private readonly flags: CheckFlags) {}

  /**
   * Returns a grade for each task. Messages call the file by `path`. If a checker process crashes
   * or times out, a new one takes over the remaining tasks. A task fails for that reason only if it
   * was the first of its process.
   */
  async grades(source: Source, path: string, tasks: readonly string[]): Promise<Grade[]> {
    if (tasks.length === 0) return [];
    const gradesPath = join(this.scratch, `grades-${this.started++}`);
    Deno.writeTextFileSync(gradesPath, "");
    const order: CheckRequest = { ...this.flags, ...source, gradesPath, tasks };
    const program = ["run", "-A", HEAP_MAX, ...CACHED_ONLY, programPath("cli/grade/checker.ts")];
    const args = [...program, JSON.stringify(order)];
    const signal = AbortSignal.any([
      AbortSignal.timeout(order.seconds * 1_000),
      this.closing.signal,
    ]);
    const quiet = { stdin: "null", stdout: "null", stderr: "null" } as const;
    const status = await new Deno.Command(Deno.execPath(), { args, signal, ...quiet }).spawn()
      .status;
    const grades = (await Deno.readTextFile(gradesPath)).split("\n").slice(0, -1).map((line) => {
      const { result, detail }: Grade = JSON.parse(line);
      const cleaned = detail.replaceAll(`'${source.file}'`, () => `'${path}'`)
        .replaceAll(this.scratch + sep, "").replace(/\s+/g, " ").trim();
      return { result, detail: shorten(cleaned, DETAIL_MAX) };
    });
    if (grades.length === 0) {
      grades.push(failed(
        signal.aborted
          ? `The check was stopped after ${plural(order.seconds, "second")} (--seconds).`
          : `The check crashed (${status.signal ?? `exit code ${status.code}`}).`,
      ));
    }
    return [...grades, ...await this.grades(source, path, tasks.slice(grades.length))];
  }

  /** Kills the running checker processes, and removes the temporary folder. */
  close(): void {
    this.closing.abort();
    this.directory[Symbol.dispose]();
  }
}
