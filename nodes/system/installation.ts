/**
 * Locates the project's own files. A clone runs the TypeScript sources. The npm package runs
 * bundles below `dist/`, which `tools/build.ts` writes under the paths of their sources.
 *
 * Node.js runs this module too, for `dynamo` and `startCluster`. A node must not import it, because
 * a node runs as a bundle even in a clone.
 */
import { fileURLToPath } from "node:url";

const HERE = import.meta.url;
const DIST = "/dist/";

export const IS_PACKAGE: boolean = /\.[cm]?js$/.test(HERE);
const ROOT = IS_PACKAGE
  ? new URL(HERE.slice(0, HERE.lastIndexOf(DIST) + DIST.length))
  : new URL("../../", HERE);

/** The workers and child processes that commands start. Each is an entry point of the build. */
export const CHILD_PROGRAMS = [
  "cli/bench/load_worker.ts",
  "cli/bench/simulation_program.ts",
  "cli/exercise/worker.ts",
  "cli/fuzz/worker.ts",
  "cli/grade/checker.ts",
  "cli/test_cluster/launcher_process.ts",
  "cli/wars_worker.ts",
  "server/runs/points_process.ts",
  "cluster/experiments/worker.ts",
] as const;

/** The folder in `dist/` that holds the scripts of the dashboard's pages. */
export const SCRIPTS_FOLDER = "scripts";

/**
 * Deno's arguments for a child program that must not download anything. In a clone, the lock file
 * supplies the packages' versions. Without it, Deno would ask for the registry's lists of versions,
 * which are not cached.
 *
 * The bundles of the npm package need no library, and must ignore the configuration of the user's
 * project.
 */
export const CACHED_ONLY: readonly string[] = IS_PACKAGE
  ? ["--cached-only", "--no-config", "--no-lock", "--unstable-kv", "--unstable-worker-options"]
  : [
    "--cached-only",
    `--lock=${ownPath("deno.lock")}`,
    "--frozen",
    `--config=${ownPath("deno.json")}`,
  ];

/** Returns the absolute path of a file in the clone, or in the package's `dist/`. */
export function ownPath(path: string): string {
  return fileURLToPath(new URL(path, ROOT));
}

/** Returns the path to run for a program's source file: the source itself, or its bundle. */
export function programPath(source: string): string {
  return fileURLToPath(urlOf(source));
}

/** Returns the URL to run for a worker or child program: its source, or its bundle. */
export function childUrl(source: typeof CHILD_PROGRAMS[number]): URL {
  return urlOf(source);
}

function urlOf(source: string): URL {
  return new URL(IS_PACKAGE ? source.replace(/\.ts$/, ".js") : source, ROOT);
}
