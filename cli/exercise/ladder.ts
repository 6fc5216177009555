/** The steps in their order: writes their starter files, and finds the step that a file solves. */
import { basename, extname, join, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { commandLine } from "../../lib/text/command.ts";
import { tableLines } from "../../lib/text/table.ts";
import { EXIT_REFUSED, fail } from "../options.ts";
import { cart } from "./cart.ts";
import { clocks } from "./clocks.ts";
import { merge } from "./merge.ts";
import { quorum } from "./quorum.ts";
import type { Solution, Step } from "./step.ts";

export const LADDER: readonly Step[] = [clocks, merge, quorum, cart];

const signatureOf = ({ exported, parameters }: Step) => `${exported}(${parameters})`;
const reasonOf = (error: unknown) => error instanceof Error ? error.message : `${error}`;

/** The steps as a table, for the help. */
export function describeLadder(): string {
  const rows = LADDER.map((step) => [step.title, `${step.name}.ts`, signatureOf(step)]);
  return tableLines(rows).map((line, i) => `  ${i + 1}. ${line}\n`).join("");
}

export function starterOf({ starter, exported }: Step): string {
  return starter.replace(`function ${exported}(`, "export $&");
}

/** Writes the starter files that the directory does not have yet. Returns a line for each step. */
export function writeStarters(dir: string): string {
  return LADDER.map((step) => {
    const { name, title } = step;
    const path = join(dir, `${name}.ts`);
    try {
      Deno.mkdirSync(dir, { recursive: true });
      Deno.writeTextFileSync(path, starterOf(step), { createNew: true });
      return `wrote ${path}: ${title}\n`;
    } catch (error) {
      const exists = error instanceof Deno.errors.AlreadyExists && Deno.statSync(dir).isDirectory;
      if (exists) return `kept  ${path}: it exists already\n`;
      return fail(`Cannot write the starter file '${path}': ${reasonOf(error)}`, EXIT_REFUSED);
    }
  }).join("");
}

/** The step whose function the file exports. Of several, the file's name chooses, or else `merge`. */
export async function loadSolution(path: string): Promise<{ step: Step; solution: Solution }> {
  const named = LADDER.filter(({ name }) => name === basename(path, extname(path)));
  const refuse = (why: string) => {
    const wanted = (named.length > 0 ? named : LADDER).map((step) => `'${signatureOf(step)}'`);
    return fail(
      `The exercise must be a file that exports ${wanted.join(" or ")}: '${path}' ${why}\n` +
        `For starter files, run: ${commandLine("exercise")} --start`,
      EXIT_REFUSED,
    );
  };
  const module: Record<string, unknown> = await import(pathToFileURL(resolve(path)).href)
    .catch((error) => refuse(`cannot be loaded: ${reasonOf(error)}`));
  const step = [...named, merge, ...LADDER]
    .find(({ exported }) => typeof module[exported] === "function") ?? refuse("does not");
  return { step, solution: module[step.exported] as Solution };
}
