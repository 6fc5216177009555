/**
 * Helpers for the benchmarks that compare this checkout with another, such as a clone of an earlier
 * commit.
 */
import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { wholeNumberIn } from "../../lib/whole_numbers.ts";
import { ownPath } from "../../nodes/system/installation.ts";

/** The folders in which a checkout may have its launcher. The folder differs between releases. */
const LAUNCHER_FOLDERS = ["cluster/launcher", "nodes/cluster"];

/**
 * Returns the absolute paths of this checkout and of `others`. Throws if a path is not a checkout.
 */
export function checkoutsOf(others: readonly string[]): string[] {
  const checkouts = [ownPath("."), ...others].map((path) => resolve(path));
  if (checkouts[0] === checkouts[1]) throw new Error("The other checkout is this one");
  for (const checkout of checkouts) launcherModule(checkout, "launcher.ts");
  return checkouts;
}

/**
 * Returns the URL of the module `name` in the checkout's launcher. Throws if there is no such
 * module.
 */
export function launcherModule(checkout: string, name: string): string {
  const path = LAUNCHER_FOLDERS.map((folder) => resolve(checkout, folder, name)).find(existsSync);
  if (path === undefined) throw new Error(`${checkout} is not a checkout: it has no ${name}`);
  return pathToFileURL(path).href;
}

/**
 * Parses the value of `--only`, such as `put,get`, into workloads. Returns all if the flag is
 * absent.
 */
export function chosen<T extends string>(list: string | undefined, all: readonly T[]): T[] {
  const names = list?.split(",") ?? all;
  const wrong = names.find((name) => !all.includes(name as T));
  if (wrong !== undefined) throw new Error(`--only takes ${all.join(", ")}: it has '${wrong}'`);
  return all.filter((name) => names.includes(name));
}

export function countOf(flag: string, text: string): number {
  const count = wholeNumberIn(text, 1, 10_000_000);
  if (count === undefined) {
    throw new Error(`--${flag} must be a whole number from 1: it is '${text}'`);
  }
  return count;
}

/**
 * Bundles the program with which a checkout's launcher starts nodes, and returns its path. The
 * bundling runs in a child process in that checkout, because it needs that checkout's import map.
 */
export async function bundledNode(checkout: string): Promise<string> {
  const module = launcherModule(checkout, "node_program.ts");
  const code = `console.log(await (await import(${JSON.stringify(module)})).nodeProgram())`;
  const options: Deno.CommandOptions = { args: ["eval", code], cwd: checkout, stderr: "inherit" };
  const { stdout } = await new Deno.Command(Deno.execPath(), options).output();
  return new TextDecoder().decode(stdout).trim();
}
