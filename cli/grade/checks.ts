/** Judges each file in a process of its own, so that no hand-in can end or hold up the others. */
import { join, sep } from "node:path";
import { plural, shorten } from "../../lib/text/format.ts";
import { CACHED_ONLY, programPath } from "../../nodes/system/installation.ts";
import { failed, type Grade } from "./lessons.ts";

export interface CheckFlags {
  readonly seeds: number;
  readonly seconds: number;
  readonly lessons?: string;
}

export interface Source {
  readonly file: string;
  /** The file may import from this folder. */
  readonly folder: string;
}

/** The argument of `checker.ts`, as JSON. */
export interface Order extends CheckFlags, Source {
  readonly gradesPath: string;
  /** As in the CSV file, or `exports`: that passes with the names of the steps that the file solves. */
  readonly tasks: readonly string[];
}

const DETAIL_MAX = 400;
/** A replay needs much less. A run that grows beyond this ends its process. */
const HEAP_MAX = "--v8-flags=--max-old-space-size=1024";

export class Checks {
  /** The only folder that `grade` writes to, besides that of the marks. */
  readonly scratch: string = Deno.makeTempDirSync({ prefix: "dynamo-grade-" });
  private readonly closing = new AbortController();
  private started = 0;

  constructor(private readonly flags: CheckFlags) {}

  /**
   * A grade for each task, in which the file is called `path`. A new process does what one has left, and
   * a task fails if it ends one alone.
   */
  async grades(source: Source, path: string, tasks: readonly string[]): Promise<Grade[]> {
    if (tasks.length === 0) return [];
    const gradesPath = join(this.scratch, `grades-${this.started++}`);
    Deno.writeTextFileSync(gradesPath, "");
    const order: Order = { ...this.flags, ...source, gradesPath, tasks };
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
      const told = detail.replaceAll(`'${source.file}'`, () => `'${path}'`)
        .replaceAll(this.scratch + sep, "").replace(/\s+/g, " ").trim();
      return { result, detail: shorten(told, DETAIL_MAX) };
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

  /** Ends the running checks, and removes what was unpacked. */
  close(): void {
    this.closing.abort();
    Deno.removeSync(this.scratch, { recursive: true });
  }
}
