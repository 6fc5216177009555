/** What the tools share that compare this checkout with another one, such as a clone of an earlier commit. */
import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { wholeNumberIn } from "../../lib/whole_numbers.ts";
import { ownPath } from "../../nodes/system/installation.ts";

/** The launcher's folder differs between releases. */
const LAUNCHER_FOLDERS = ["cluster/launcher", "nodes/cluster"];

/** The paths of this checkout and of the others. */
export function checkoutsOf(others: readonly string[]): string[] {
  const checkouts = [ownPath("."), ...others].map((path) => resolve(path));
  if (checkouts[0] === checkouts[1]) throw new Error("The other checkout is this one");
  for (const checkout of checkouts) launcherModule(checkout, "launcher.ts");
  return checkouts;
}

/** The URL of a module of the checkout's launcher. Throws if there is none. */
export function launcherModule(checkout: string, name: string): string {
  const path = LAUNCHER_FOLDERS.map((folder) => resolve(checkout, folder, name)).find(existsSync);
  if (path === undefined) throw new Error(`${checkout} is not a checkout: it has no ${name}`);
  return pathToFileURL(path).href;
}

/** The workloads in a list such as `put,get`; all of them without a list. */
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

/** The program with which a checkout's launcher starts nodes. Only that checkout's imports can bundle it. */
export async function bundledNode(checkout: string): Promise<string> {
  const module = launcherModule(checkout, "node_program.ts");
  const code = `console.log(await (await import(${JSON.stringify(module)})).nodeProgram())`;
  const options: Deno.CommandOptions = { args: ["eval", code], cwd: checkout, stderr: "inherit" };
  const { stdout } = await new Deno.Command(Deno.execPath(), options).output();
  return new TextDecoder().decode(stdout).trim();
}
