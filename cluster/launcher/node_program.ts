/**
 * Builds the program with which the launcher starts nodes: a bundle with the 200 modules of
 * `cli/node.ts` in one file, and the modules that a node loads on demand in a few others. A bundled
 * node starts in three quarters of the CPU time and uses 6 MB less memory, because Deno keeps the
 * text and the source map of each TypeScript module.
 *
 * Deno's bundler rebuilds the files whenever a source has changed, which takes less than a second.
 */
import { join, relative, resolve } from "node:path";
import { IS_PACKAGE, ownPath, programPath } from "../../nodes/system/installation.ts";
import { replaceFile } from "../../nodes/system/replace_file.ts";
import { RUN_NODE } from "./node_runtime.ts";

const PROJECT = ownPath(".");
const SOURCE = "cli/node.ts";
/**
 * The path of the node's unbundled program. In the npm package, which has no sources, it is the
 * prebuilt bundle.
 */
export const NODE_SOURCE = programPath(SOURCE);
/** The bundle's path below the project's root. Git ignores it. */
const BUNDLE = join("tmp", "node", "node.js");
/**
 * The files that pin the packages' versions. A change to one of them makes the bundle outdated too.
 */
const CONFIG_FILES = ["deno.json", "deno.lock"];
const FIRST_RUN_MS_MAX = 10_000;

/**
 * The source files of a bundle: each one's path in the project, and its modification time in
 * milliseconds.
 */
type Sources = readonly (readonly [path: string, changedAtMs: number])[];

/**
 * Returns the path of an up-to-date bundle. If no bundle can be built, returns the path of the
 * source, which works too.
 */
export async function nodeProgram(project = PROJECT): Promise<string> {
  if (IS_PACKAGE) return NODE_SOURCE;
  try {
    if (!await isCurrent(project)) await bundle(project);
    return join(project, BUNDLE);
  } catch {
    return join(project, SOURCE);
  }
}

async function isCurrent(project: string): Promise<boolean> {
  try {
    const [header = ""] = (await Deno.readTextFile(join(project, BUNDLE))).split("\n", 1);
    const sources: Sources = JSON.parse(header.slice("// ".length));
    return sources.every(([path, changedAtMs]) => changeOf(join(project, path)) === changedAtMs);
  } catch {
    // The bundle is missing, or one of its sources is gone, so it must be rebuilt.
    return false;
  }
}

/**
 * Builds the bundle. Throws if the bundler is missing or fails, or if the files cannot be written
 * or run.
 */
async function bundle(project: string): Promise<void> {
  const begunAtMs = Date.now();
  const program = join(project, BUNDLE);
  const folder = join(program, "..");
  const { success, outputFiles = [] } = await Deno.bundle({
    entrypoints: [join(project, SOURCE)],
    outputDir: folder,
    platform: "deno",
    format: "esm",
    codeSplitting: true,
    // The source map serves only to list the source files. It is not written, since Deno would load
    // it at every start of a node.
    sourcemap: "external",
    write: false,
  });
  if (!success) throw new Error("The bundler failed");
  const isMap = ({ path }: { path: string }) => path.endsWith(".map");
  const files = outputFiles.filter(isMap)
    .flatMap((map) => JSON.parse(map.text()).sources as string[])
    .map((source) => relative(project, resolve(folder, source)))
    .filter((path) => !path.startsWith(".."));
  const sources: Sources = [...CONFIG_FILES, ...new Set(files)].map((path) => {
    const changedAtMs = changeOf(join(project, path));
    // A file that changed during bundling gets the time 0, which forces a rebuild, as the bundle
    // may contain its older version.
    return [path, changedAtMs <= begunAtMs ? changedAtMs : 0];
  });
  // The main file is written last, as it imports the others. Files of older bundles stay, as
  // running nodes may still load them.
  const scripts = outputFiles.filter((file) => !isMap(file));
  const main = scripts.filter(({ path }) => path === program);
  const chunks = scripts.filter(({ path }) => path !== program);
  for (const script of [...chunks, ...main]) {
    const header = script.path === program ? `// ${JSON.stringify(sources)}\n` : "";
    await replaceFile(script.path, header + script.text());
  }
  await fillCaches(program);
}

/**
 * Runs the new bundle once, so that Deno caches its analysis and compiled code. Otherwise nodes
 * that start together would each do that work, and keep up to 10 MB more memory. If this run fails,
 * the nodes fail too and report why.
 */
async function fillCaches(program: string): Promise<void> {
  const args = [...RUN_NODE, program, "--help"];
  const signal = AbortSignal.timeout(FIRST_RUN_MS_MAX);
  await new Deno.Command(Deno.execPath(), { args, stdin: "null", signal }).output();
}

function changeOf(path: string): number {
  return Deno.statSync(path).mtime?.getTime() ?? 0;
}
