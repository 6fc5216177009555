/**
 * Builds the package's exports: for each, JavaScript modules that need no other package, and its types.
 * package.json names the files, in the folder `dist/lib`.
 */
import { join } from "node:path";
import { PACKAGE_HEADER } from "../lib/text/command.ts";
import { ownPath } from "../nodes/system/installation.ts";
import { declarationsOf } from "./declarations.ts";

/** The text of each file, by its name. */
type Files = Record<string, string>;

const CLIENT = ownPath("lib/client/mod.ts");
const SIMULATION = ownPath("lib/own_code/mod.ts");
const TESTING = "cli/test_cluster/mod.ts";

/** Matches the empty object that the bundler puts in place of `import.meta` in CommonJS. */
const EMPTY_META = /(?<=^var import_meta\d* = )\{\}/gm;
const META = '{ url: require("node:url").pathToFileURL(__filename).href }';

/** Declares `Symbol.asyncDispose` for a user whose TypeScript is set to a `lib` without it. */
const ASYNC_DISPOSE =
  "declare global {\n  interface SymbolConstructor {\n    readonly asyncDispose: unique symbol;\n  }\n}\n";

/**
 * Builds the exports into `outDir`, which it creates. Throws the errors of the bundler and the
 * compiler.
 */
export async function buildExports(outDir: string): Promise<void> {
  const clientTypes = { entry: CLIENT, specifier: "./client.cjs" };
  const files = {
    "client.mjs": await bundle(CLIENT, "esm"),
    ...await forNode("client.node", "nodes/client/mod.ts"),
    ...typesOf("client", await declarationsOf(CLIENT)),
    "simulation.mjs": await bundle(SIMULATION, "esm"),
    ...await forNode("simulation.node", "nodes/client/simulation.ts"),
    ...typesOf("simulation", await declarationsOf(SIMULATION, clientTypes)),
    ...await forNode("globals", "nodes/globals/mod.ts"),
    ...typesOf("globals", "export {};\n"),
    ...await forNode("testing", TESTING),
    ...typesOf("testing", ASYNC_DISPOSE + await declarationsOf(ownPath(TESTING))),
  };
  await Deno.mkdir(outDir, { recursive: true });
  for (const [name, text] of Object.entries(files)) {
    await Deno.writeTextFile(join(outDir, name), text);
  }
}

/**
 * Bundles an export both as an ES module and as CommonJS, because by default Jest cannot `require`
 * an ES module.
 */
async function forNode(name: string, source: string): Promise<Files> {
  return {
    [`${name}.mjs`]: await bundle(ownPath(source), "esm"),
    [`${name}.cjs`]: await bundle(ownPath(source), "cjs"),
  };
}

/**
 * Returns the declaration files of an export. The ES module's file re-exports the CommonJS one,
 * because two declarations of a class with private members would be incompatible.
 */
function typesOf(name: string, declarations: string): Files {
  return { [`${name}.d.cts`]: declarations, [`${name}.d.mts`]: `export * from "./${name}.cjs";\n` };
}

async function bundle(entry: string, format: "esm" | "cjs"): Promise<string> {
  const { errors, outputFiles: [file] = [] } = await Deno.bundle({
    entrypoints: [entry],
    // The platform "deno" would add code that only Deno can run.
    platform: "browser",
    external: ["node:*"],
    format,
    write: false,
  });
  if (errors.length > 0 || file === undefined) {
    throw new Error(`Cannot bundle ${entry}: ${errors.map(({ text }) => text).join("; ")}`);
  }
  const text = PACKAGE_HEADER + file.text();
  return format === "esm" ? text : `"use strict";\n${text.replaceAll(EMPTY_META, META)}`;
}
