/** Helpers for tests of grading: they create students' submissions and run the `grade` command. */
import { join } from "node:path";
import * as zip from "@zip.js/zip.js/lib/zip-core-custom.js";
import type { Lesson } from "../../islands/lesson/lesson.ts";
import { keepAnswer, keepAttempt, type Work, workFile } from "../../islands/lesson/progress.ts";
import type { Step } from "../../islands/lesson/task.ts";
import { nodeFault } from "../../islands/time_machine/edits.ts";
import { readCsv } from "../../lib/tables/csv.ts";
import { parseScenario } from "../../lib/simulation/scenario/scenario.ts";
import { EXERCISES, LESSONS } from "../../server/pages/lessons.ts";
import { pageOf } from "../support/markdown.ts";
import { runOwn } from "../support/programs.ts";
import { PROJECT } from "../support/sources.ts";
import { editable } from "../../lib/simulation/time_machine/timeline.ts";

const PAGE = "docs/teaching-solutions.md";

/** The four solution files that the docs publish, keyed by file name. */
export const SOLUTIONS: Readonly<Record<string, string>> = Object.fromEntries(
  pageOf(PAGE, Deno.readTextFileSync(join(PROJECT, PAGE))).blocks.flatMap(({ marks, code }) =>
    marks.filter((mark) => mark.startsWith("file=")).map((mark) => [mark.slice(5), code])
  ),
);

function changesOf({ scenario }: Lesson, steps: readonly Step[]): Work {
  const { nodes, spares, workload } = editable(parseScenario(scenario));
  const all = [...nodes, ...spares].map(({ id }) => id);
  return {
    faults: steps.flatMap((step) =>
      "forMs" in step ? nodeFault(step.act, step.node, all, step.atMs, step.forMs) : []
    ),
    operations: steps.flatMap((step) => {
      if ("forMs" in step) return [];
      const { atMs, act, key, node, item, ...options } = step;
      const request = {
        atUs: atMs * 1_000 + 1,
        client: workload.clients - 1,
        act,
        key,
        node,
        options,
      };
      return item === undefined ? request : { ...request, item };
    }),
  };
}

/** Returns the saved file of a student who has solved every question and task. */
export function solvedWork(name: string): string {
  const kept = new Map<string, string>();
  const storage = { getItem: (key: string) => kept.get(key) ?? null, setItem: kept.set.bind(kept) };
  for (const lesson of [...LESSONS, ...EXERCISES]) {
    const { id, question: { answers, right }, task } = lesson;
    const at = "2026-01-01T00:00:00.000Z";
    keepAnswer(storage, {
      lesson: id,
      answer: answers[right] ?? "",
      isRight: true,
      at,
      hintsSeen: 0,
    });
    if (task === null) continue;
    const work = task.kind === "edit"
      ? changesOf(lesson, task.solution)
      : { answer: task.answers[task.right] ?? "" };
    keepAttempt(storage, id, work, true);
  }
  return workFile(name, storage);
}

type Files = Readonly<Record<string, string | Uint8Array>>;

const bytesOf = (content: Files[string]) =>
  typeof content === "string" ? new TextEncoder().encode(content) : content;

/** Returns a zip archive of the files. A name that ends with `/` is a folder. */
export async function zipped(
  files: Files,
  options: zip.ZipWriterConstructorOptions = {},
): Promise<Uint8Array> {
  const writer = new zip.ZipWriter(new zip.Uint8ArrayWriter(), {
    useWebWorkers: false,
    ...options,
  });
  for (const [name, content] of Object.entries(files)) {
    await writer.add(
      name,
      name.endsWith("/") ? undefined : new zip.Uint8ArrayReader(bytesOf(content)),
    );
  }
  return await writer.close();
}

/** Writes the files into `dir`. A file's name may include a folder. */
export async function handIn(dir: string, files: Files): Promise<void> {
  for (const [name, text] of Object.entries(files)) {
    await Deno.mkdir(join(dir, name, ".."), { recursive: true });
    await Deno.writeFile(join(dir, name), bytesOf(text));
  }
}

export function runCli(program: "grade" | "exercise", ...args: string[]) {
  return runOwn(`cli/${program}.ts`, args, { env: { NO_COLOR: "1" } });
}

/**
 * Runs `grade` on the directory, and writes the grades to a file inside it. The returned `of`
 * formats a row as "result: detail".
 */
export function grade(dir: string, ...flags: string[]) {
  return gradeEndingWith(0, dir, ...flags);
}

export async function gradeEndingWith(code: number, dir: string, ...flags: string[]) {
  const path = join(dir, "marks.csv");
  const ended = await runCli("grade", dir, "--out", path, ...flags);
  if (ended.code !== code) throw new Error(`grade ended with ${ended.code}: ${ended.err}`);
  const [header, ...rows] = readCsv(await Deno.readTextFile(path), ",").map(({ cells }) => cells);
  const of = (student: string, task: string) =>
    rows.find((row) => row[0] === student && row[1] === task)?.slice(2).join(": ") ?? "no row";
  return { ...ended, header, rows, of };
}
