/**
 * Builds the package's exports: for each, one JavaScript module that needs no other package, and its
 * types. With the folder `dist/lib`, package.json names them so:
 *
 * ```json
 * "exports": {
 *   "./client": {
 *     "types": "./dist/lib/client.d.mts",
 *     "deno": "./dist/lib/client.node.mjs",
 *     "node": "./dist/lib/client.node.mjs",
 *     "default": "./dist/lib/client.mjs"
 *   },
 *   "./simulation": {
 *     "types": "./dist/lib/simulation.d.mts",
 *     "default": "./dist/lib/simulation.mjs"
 *   }
 * }
 * ```
 */
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { declarationsOf } from "./declarations.ts";

const CLIENT = new URL("../lib/client/mod.ts", import.meta.url);
const NODE_CLIENT = new URL("../nodes/client/mod.ts", import.meta.url);
const SIMULATION = new URL("../lib/simulation/mod.ts", import.meta.url);

/**
 * What the simulator uses and Node.js 20 lacks. These names hide the globals within the module alone,
 * so the user's `Map` and `Set` stay as they are.
 */
const NEWER_COLLECTIONS = `\
const Map = globalThis.Map.groupBy ? globalThis.Map : class extends globalThis.Map {
  static groupBy(items, keyOf) {
    const groups = new Map();
    let index = 0;
    for (const item of items) {
      const key = keyOf(item, index++);
      if (groups.has(key)) groups.get(key).push(item);
      else groups.set(key, [item]);
    }
    return groups;
  }
};
const Set = globalThis.Set.prototype.union ? globalThis.Set : class extends globalThis.Set {
  union(other) {
    return new Set([...this, ...other.keys()]);
  }
};
`;

/** Writes the files into the folder, which it creates. Throws the errors of bundler and compiler. */
export async function buildExports(outDir: string): Promise<void> {
  const files = {
    "client.mjs": await bundle(CLIENT),
    "client.node.mjs": await bundle(NODE_CLIENT),
    "client.d.mts": declarationsOf(fileURLToPath(CLIENT)),
    "simulation.mjs": NEWER_COLLECTIONS + await bundle(SIMULATION),
    "simulation.d.mts": declarationsOf(fileURLToPath(SIMULATION)),
  };
  await Deno.mkdir(outDir, { recursive: true });
  for (const [name, text] of Object.entries(files)) {
    await Deno.writeTextFile(join(outDir, name), text);
  }
}

async function bundle(entry: URL): Promise<string> {
  const { errors, outputFiles: [file] = [] } = await Deno.bundle({
    entrypoints: [fileURLToPath(entry)],
    // The other platform adds code that only Deno can run.
    platform: "browser",
    external: ["node:*"],
    format: "esm",
    write: false,
  });
  if (errors.length === 0 && file !== undefined) return file.text();
  throw new Error(`Cannot bundle ${entry}: ${errors.map(({ text }) => text).join("; ")}`);
}
