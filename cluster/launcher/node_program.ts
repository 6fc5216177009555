/**
 * The program that the launcher starts nodes with: the 200 modules of `cli/node.ts` in one file, and
 * what a node loads late in a few others. A node then takes three quarters of the CPU time to start
 * and 6 MB less memory, because Deno keeps the text and the source map of each TypeScript module.
 *
 * Deno's bundler writes the files if a source has changed since, which takes less than a second.
 */
import { join, relative, resolve } from "node:path";
import { IS_PACKAGE, ownPath, programPath } from "../../nodes/system/installation.ts";
import { replaceFile } from "../../nodes/system/replace_file.ts";
import { RUN_NODE } from "./node_runtime.ts";

const PROJECT = ownPath(".");
const SOURCE = "cli/node.ts";
/** The source of the program. The npm package has only its bundle. */
export const NODE_SOURCE = programPath(SOURCE);
/** In the project, and not in the repository. */
const BUNDLE = join("tmp", "node", "node.js");
/** They say which packages the bundle contains. */
const CONFIG_FILES = ["deno.json", "deno.lock"];
const FIRST_RUN_MS_MAX = 10_000;

/** The files in a bundle by their path in the project, each with the time of its last change in ms. */
type Sources = readonly (readonly [path: string, changedAtMs: number])[];

/** The path of the bundle. Where it cannot be made, that of the source, which works as well. */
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
    // There is no bundle, or a source is gone.
    return false;
  }
}

/** Throws if the bundler is missing or fails, or if the files cannot be written or run. */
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
    // Only to learn the sources. Nodes get no map, since Deno would load it at every start.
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
    // The bundle may contain an older version of a file that changed meanwhile.
    return [path, changedAtMs <= begunAtMs ? changedAtMs : 0];
  });
  // The program comes last, as it needs the others. Older files stay: running nodes may still load them.
  const scripts = outputFiles.filter((file) => !isMap(file))
    .toSorted((a, b) => Number(a.path === program) - Number(b.path === program));
  for (const script of scripts) {
    const header = script.path === program ? `// ${JSON.stringify(sources)}\n` : "";
    await replaceFile(script.path, header + script.text());
  }
  await fillCaches(program);
}

/**
 * Deno analyses and compiles a new program at its first run. Nodes that start together would each do that,
 * and keep up to 10 MB more memory. If this run fails, so will theirs, and they say why.
 */
async function fillCaches(program: string): Promise<void> {
  const args = [...RUN_NODE, program, "--help"];
  const signal = AbortSignal.timeout(FIRST_RUN_MS_MAX);
  await new Deno.Command(Deno.execPath(), { args, stdin: "null", signal }).output();
}

function changeOf(path: string): number {
  return Deno.statSync(path).mtime?.getTime() ?? 0;
}
