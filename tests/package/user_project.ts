/**
 * Helpers that install the built exports in a user's project, and run the docs' example programs
 * there.
 */
import assert from "node:assert/strict";
import { join, resolve } from "node:path";
import { PROJECT } from "../support/sources.ts";
import { outputOf, packed } from "./installed_package.ts";

export const RUNTIMES = ["node", "deno"] as const;
type Runtime = typeof RUNTIMES[number];

/** Unpacks the package into the folder's `node_modules`. Returns the folder of its exports. */
export async function installExports(project: string): Promise<string> {
  const name = "dynamo-simulator";
  const installed = join(project, "node_modules", name);
  await Deno.mkdir(installed, { recursive: true });
  await outputOf(installed, "tar", "-xzf", (await packed()).file, "--strip-components=1");
  const users = { type: "module", dependencies: { [name]: "*" } };
  await Deno.writeTextFile(join(project, "package.json"), JSON.stringify(users));
  return join(installed, "dist", "lib");
}

/**
 * Runs a module in the project, and returns the lines that it prints. The module must exit by
 * itself, with code 0.
 */
export async function runIn(
  project: string,
  runtime: Runtime,
  code: string,
  env: Record<string, string> = {},
): Promise<string[]> {
  await Deno.writeTextFile(join(project, "program.mjs"), code);
  const [program, ...flags]: string[] = runtime === "node"
    ? ["node"]
    : [Deno.execPath(), "run", "--no-prompt", "--allow-net=127.0.0.1,localhost", "--allow-read=."];
  if (runtime === "deno" && Object.keys(env).length > 0) flags.push("--allow-env");
  const args = [...flags, "program.mjs"];
  const { success, stdout, stderr } = await new Deno.Command(program as string, {
    args,
    cwd: project,
    env: { NO_COLOR: "1", ...env },
  }).output();
  assert.ok(success, `${runtime}: ${new TextDecoder().decode(stderr)}`);
  return new TextDecoder().decode(stdout).trimEnd().split("\n");
}

export interface Example {
  readonly code: string;
  /** The example's expected output, taken from the comments after its calls of `console.log`. */
  readonly prints: readonly string[];
}

/**
 * Returns the code examples of a page. `page` is a path below `docs`, or an absolute path.
 * `languages` is a pattern for the language of the code fence.
 */
export async function examplesOf(page: string, languages = "js"): Promise<Example[]> {
  const text = await Deno.readTextFile(resolve(PROJECT, "docs", page));
  const fenced = new RegExp(`^\`{3}(?:${languages})\n([^]*?)^\`{3}`, "gm");
  return [...text.matchAll(fenced)].map(([, code = ""]) => ({
    code,
    prints: [...code.matchAll(/^console\.log\(.*; \/\/ (.*)$/gm)].map(([, line = ""]) => line),
  }));
}
