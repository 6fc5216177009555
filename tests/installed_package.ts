/** Builds and installs the npm package as a user does, and runs its command without network. */
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { copyCheckout, runTask, type Task } from "./new_machine.ts";
import { PROJECT } from "./sources.ts";

/** No server listens at this address. */
const NOWHERE = "http://127.0.0.1:1/";

export interface Installed {
  /** The user's working directory. */
  readonly cwd: string;
  /** The folder of the package. */
  readonly files: string;
  /** Starts `dynamo`. */
  start(...args: string[]): Task;
  /** The standard output of a `dynamo` that must succeed. */
  dynamo(...args: string[]): Promise<string>;
}

/** The standard output of a program that must succeed. */
export function outputOf(cwd: string, program: string, ...args: string[]): Promise<string> {
  return succeeded(runTask(program, { args, cwd, env: { NO_COLOR: "1" } }));
}

async function succeeded(task: Task): Promise<string> {
  assert.equal((await task.ended).code, 0, task.stdout() + task.stderr());
  return task.stdout();
}

/** A repository with the files of this checkout. Returns its URL for npm. */
export async function makeClone(path: string): Promise<string> {
  await copyCheckout(PROJECT, path);
  const settings = ["user.name=test", "user.email=test@example.invalid", "commit.gpgsign=false"];
  await outputOf(path, "git", "init", "--quiet");
  await outputOf(path, "git", "add", "--all");
  await outputOf(path, "git", ...settings.flatMap((each) => ["-c", each]), "commit", "-qm", "test");
  return `git+${pathToFileURL(path)}`;
}

/** Installs below `root`: as a global command, or as a dependency of a project. */
export async function install(
  root: string,
  source: string,
  scope: "global" | "project",
): Promise<Installed> {
  const cwd = join(root, "work");
  const isGlobal = scope === "global";
  const prefix = isGlobal ? join(root, "prefix") : cwd;
  await Deno.mkdir(cwd, { recursive: true });
  const flags = [`--global=${isGlobal}`, `--prefix=${prefix}`, "--no-audit"];
  await outputOf(cwd, "npm", "install", ...flags, source);
  const modules = join(prefix, isGlobal ? "lib" : "", "node_modules");
  const command = join(isGlobal ? join(prefix, "bin") : join(modules, ".bin"), "dynamo");
  const env = {
    DENO_DIR: join(root, "cache"),
    NO_COLOR: "1",
    NPM_CONFIG_REGISTRY: NOWHERE,
    HTTP_PROXY: NOWHERE,
    HTTPS_PROXY: NOWHERE,
  };
  const start = (...args: string[]) => runTask(command, { args, cwd, env });
  const files = join(modules, "dynamo-simulator");
  return { cwd, files, start, dynamo: (...args) => succeeded(start(...args)) };
}

/** Changes when anything in the folder is added, removed or written. */
export function fingerprintOf(folder: string): string {
  const hash = createHash("sha256").update(`${Deno.statSync(folder).mtime?.getTime()}`);
  for (const { name, isDirectory } of Deno.readDirSync(folder)) {
    const path = join(folder, name);
    hash.update(name).update(isDirectory ? fingerprintOf(path) : Deno.readFileSync(path));
  }
  return hash.digest("hex");
}
