/**
 * Builds `dist/`, the content of the npm package. `npm install` and `npm pack` run this program.
 *
 * The bundles contain every library, so the package depends on nothing but Deno. A program keeps the
 * path of its source, which is how `nodes/system/installation.ts` finds it.
 */
import { basename, dirname, join, resolve } from "node:path";
import { COMMANDS } from "../cli/dynamo/commands.ts";
import { PACKAGE_HEADER } from "../lib/text/command.ts";
import { CHILD_PROGRAMS, ownPath, SCRIPTS_FOLDER } from "../nodes/system/installation.ts";
import { ISLAND_BUNDLING } from "../server/assets.ts";
import { buildExports } from "./build_exports.ts";
import { licencesOf } from "./build_licences.ts";

const DIST = ownPath("dist");
const EXPORTS = join(DIST, "lib");
const NODE = COMMANDS.node.program;
/**
 * Matches code that locates a program by the path of its source file, which does not exist in the
 * package.
 */
const SOURCE_URL = /new URL\("[^"]*\.tsx?", import\.meta\.url\)/;
/**
 * Matches the path of a library's file in this machine's Deno cache, which the bundler writes into
 * its output.
 */
const LIBRARY_FILE = /(\.\.\/[^"\n]*?\/npm\/[^/"\n]+\/)[^"\n]+/g;

/** The paths of all source files that went into the bundles, for collecting their licences. */
const sources: string[] = [];

async function build(options: Deno.bundle.Options, shebang = ""): Promise<void> {
  const { success, errors, outputFiles = [] } = await Deno.bundle({
    ...options,
    format: "esm",
    // The source maps are used only to list the libraries in a minified bundle. An unminified
    // bundle names them itself.
    ...options.minify ? { sourcemap: "external" } : {},
    write: false,
  });
  if (!success) throw new Error(errors.map((error) => error.text).join("; "));
  for (const file of outputFiles) {
    if (file.path.endsWith(".map")) {
      const map: { sources: string[] } = JSON.parse(file.text());
      sources.push(...map.sources.map((source) => resolve(dirname(file.path), source)));
    } else await write(file.path, shebang + PACKAGE_HEADER + file.text());
  }
}

async function write(path: string, bundle: string): Promise<void> {
  check(path, bundle);
  const text = bundle.replace(LIBRARY_FILE, (file, cache) => {
    sources.push(resolve(file));
    return file.replace(cache, "npm:");
  });
  await Deno.mkdir(dirname(path), { recursive: true });
  await Deno.writeTextFile(path, text, { mode: text.startsWith("#!") ? 0o755 : 0o644 });
}

function check(path: string, text: string): void {
  const [sourceUrl] = SOURCE_URL.exec(text) ?? [];
  if (sourceUrl !== undefined) throw new Error(`Use childUrl in place of ${sourceUrl}`);
  if (text.startsWith("#!") && /\bDeno\.\w/.test(text)) {
    throw new Error("Node.js runs cli/dynamo.ts, so it must import nothing that uses Deno's API");
  }
  if (basename(path).startsWith("chunk-") && text.includes("import.meta.main")) {
    throw new Error("A program that another one imports would never run: move what they share");
  }
}

function programs(sources: readonly string[], outputDir: string): Deno.bundle.Options {
  return { entrypoints: sources.map(ownPath), outputDir, platform: "deno", codeSplitting: true };
}

await Deno.remove(DIST, { recursive: true }).catch((error) => {
  if (!(error instanceof Deno.errors.NotFound)) throw error;
});
const commands = Object.values(COMMANDS).map(({ program }) => program);
await build(programs(["cli/dynamo.ts"], DIST), "#!/usr/bin/env node\n");
await build(programs([...commands.filter((path) => path !== NODE), ...CHILD_PROGRAMS], DIST));
// The node is bundled separately from the other programs, so that it loads only its own code.
await build(programs([NODE], join(DIST, dirname(NODE))));
await build({ ...ISLAND_BUNDLING, outputDir: join(DIST, SCRIPTS_FOLDER) });
await buildExports(EXPORTS);
for (const { name } of [...Deno.readDirSync(EXPORTS)]) {
  await write(join(EXPORTS, name), await Deno.readTextFile(join(EXPORTS, name)));
}
await Deno.writeTextFile(join(DIST, "THIRD_PARTY_LICENSES.txt"), await licencesOf(sources));
