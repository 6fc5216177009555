/**
 * The four steps of the exercise, in order. This file writes their starter files, and finds out
 * which step a student's file solves.
 */
import { basename, extname, join } from "node:path";
import { tableLines } from "../../lib/text/table.ts";
import { EXIT_REFUSED, fail } from "../options.ts";
import { cart } from "./cart.ts";
import { clocks } from "./clocks.ts";
import { merge } from "./merge.ts";
import { quorum } from "./quorum.ts";
import { type Limits, Sandbox } from "./sandbox.ts";
import type { Solution, Step } from "./step.ts";

export const LADDER: readonly Step[] = [clocks, merge, quorum, cart];

const signatureOf = ({ exported, parameters }: Step) => `${exported}(${parameters})`;
const reasonOf = (error: unknown) => error instanceof Error ? error.message : `${error}`;

/** Returns a table of the exercise's steps, for the command's help. */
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

/**
 * Loads a student's file in a sandbox, and finds out which step it solves. A file that is named
 * after a step must solve that step. Any other file solves the step whose function it exports; if
 * it exports several, `merge` comes first.
 */
export function loadSolution(path: string, limits: Limits): { step: Step; solution: Solution } {
  const named = LADDER.filter(({ name }) => name === basename(path, extname(path)));
  const wanted = named.length > 0 ? named : LADDER;
  const refuse = (why: string) => {
    const signatures = wanted.map((step) => `'${signatureOf(step)}'`).join(" or ");
    const text = `The exercise must be a file that exports ${signatures}: '${path}' ${why}`;
    return limits.stop(text, EXIT_REFUSED);
  };
  const sandbox = new Sandbox(limits);
  const { result, thrown } = sandbox.load(path);
  if (thrown !== undefined) refuse(`cannot be loaded: ${thrown}`);
  const exports: readonly unknown[] = Array.isArray(result) ? result : [];
  const isSolved = (each: Step): boolean =>
    wanted.includes(each) && exports.includes(each.exported);
  const step = [merge, ...LADDER].find(isSolved) ?? refuse("does not");
  return { step, solution: (...args) => sandbox.call(step, args) };
}
