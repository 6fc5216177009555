/** A copy of the project in a temporary directory, whose sources can be mutated. */
import { join, relative } from "node:path";
import { DEVELOPMENT_LOCK, PROJECT } from "../set_up.ts";

const SKIPPED = new Set([".git", "node_modules", "data", "dist", "out"]);

export class Sandbox {
  private constructor(readonly root: string) {}

  static async create(checkout: string = PROJECT): Promise<Sandbox> {
    const root = await Deno.makeTempDir({ prefix: "dynamo-mutate-" });
    await copyFolder(checkout, root);
    return new Sandbox(root);
  }

  async write(file: string, text: string): Promise<void> {
    await Deno.writeTextFile(join(this.root, file), text);
  }

  /** True if the type checker accepts the file, or if the check was aborted. */
  async hasRightTypes(file: string, signal: AbortSignal): Promise<boolean> {
    const { success } = await new Deno.Command(Deno.execPath(), {
      args: ["check", "--cached-only", DEVELOPMENT_LOCK, file],
      cwd: this.root,
      stdin: "null",
      stdout: "null",
      stderr: "null",
      signal,
    }).output();
    return success || signal.aborted;
  }

  async remove(): Promise<void> {
    await Deno.remove(this.root, { recursive: true });
  }
}

async function copyFolder(from: string, to: string): Promise<void> {
  for await (const { name, isDirectory, isFile } of Deno.readDir(from)) {
    if (SKIPPED.has(name)) continue;
    if (isDirectory) {
      await Deno.mkdir(join(to, name));
      await copyFolder(join(from, name), join(to, name));
    } else if (isFile) await Deno.copyFile(join(from, name), join(to, name));
  }
}

/**
 * Returns the text of each source file in these folders and files of the project, by path. Tests
 * are left out.
 */
export async function sourcesBelow(paths: readonly string[]): Promise<Map<string, string>> {
  const found = new Map<string, string>();
  for (const file of await filesIn(paths)) {
    if (!isTest(file)) found.set(file, await Deno.readTextFile(join(PROJECT, file)));
  }
  return found;
}

/** Returns the paths of the test files in these folders and files of the project. */
export async function testsBelow(paths: readonly string[]): Promise<string[]> {
  return (await filesIn(paths)).filter(isTest);
}

const isTest = (file: string) => file.endsWith("_test.ts");

async function filesIn(paths: readonly string[]): Promise<string[]> {
  const found = await Promise.all(paths.map(async (path) => {
    const { isFile } = await Deno.stat(join(PROJECT, path));
    return isFile ? [relative(PROJECT, join(PROJECT, path))] : await filesBelow(path);
  }));
  return [...new Set(found.flat())].filter((file) => file.endsWith(".ts"));
}

async function filesBelow(folder: string): Promise<string[]> {
  const entries = await Array.fromAsync(Deno.readDir(join(PROJECT, folder)));
  const found: string[] = [];
  for (const { name, isDirectory } of entries.toSorted((a, b) => a.name < b.name ? -1 : 1)) {
    const path = relative(PROJECT, join(PROJECT, folder, name));
    if (isDirectory) found.push(...await filesBelow(path));
    else found.push(path);
  }
  return found;
}
