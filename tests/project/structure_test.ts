/**
 * House rules about the structure: the direction of imports between rooms, no circular imports, no
 * unused exports, and no imports of missing files.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import {
  circlesIn,
  exportsOf,
  fileUrlsOf,
  importsOf,
  PROJECT,
  type Source,
  sourceOf,
  sources,
} from "../support/sources.ts";

/**
 * Returns the import rules for the folders of one room, which are listed lowest first. Each may
 * import itself, the folders before it, and `below`.
 */
function layers(room: string, folders: readonly string[], below: readonly string[]) {
  const paths = folders.map((folder) => `${room}/${folder}`);
  return Object.fromEntries(paths.map((path, at) => [path, [...paths.slice(0, at + 1), ...below]]));
}

const NODES = "system codec http storage rpc config faults host backup rest process client globals";
const CLUSTER = "client launcher faults autoscale scenario soak experiments";
const inLib = (names: string) => names.split(" ").map((name) => `lib/${name}`);
/**
 * The folders of `lib` that `nodes` may import. `own_code` is there for the package's exports,
 * which `nodes/client` and `nodes/globals` complete.
 */
const LIB_OF_NODES = inLib(
  "own_code client node_api autoscale faults health config stats text random dynamo " +
    "file_text.ts whole_numbers.ts",
);

/** The rooms that each room may import. npm packages are listed in `deno.json`. */
const ROOMS: Readonly<Record<string, readonly string[]>> = {
  "lib/dynamo": ["lib/dynamo"],
  "lib/random": ["lib/random", "lib/dynamo", "lib/whole_numbers.ts"],
  "lib/text": ["lib/text"],
  "lib/stats": ["lib/stats"],
  "lib/tables": ["lib/tables", "lib/random"],
  "lib/config": ["lib/config", "lib/text", "lib/random", "lib/dynamo"],
  "lib/autoscale": ["lib/autoscale", "lib/text", "lib/dynamo/types"],
  "lib/health": ["lib/health", "lib/text", "lib/dynamo"],
  "lib/faults": ["lib/faults", "lib/config", "lib/copy_fields.ts", "lib/random", "lib/dynamo"],
  "lib/simulation": [
    "lib/simulation",
    "lib/faults",
    "lib/config",
    "lib/copy_fields.ts",
    "lib/health",
    "lib/text",
    "lib/random",
    "lib/dynamo",
    "package.json",
  ],
  "lib/node_api": [
    "lib/node_api",
    "lib/health",
    "lib/text",
    "lib/whole_numbers.ts",
    "lib/faults",
    "lib/random",
    "lib/dynamo",
  ],
  "lib/client": ["lib/client", "lib/text", "lib/node_api", "lib/random", "lib/dynamo"],
  "lib/own_code": [
    "lib/own_code",
    "lib/simulation",
    "lib/faults",
    "lib/config",
    "lib/client",
    "lib/node_api",
    "lib/random",
    "lib/text",
    "lib/dynamo",
  ],
  "lib/readers": [
    "lib/readers",
    "lib/tables",
    "lib/simulation/workload/workload_plan.ts",
    "lib/config",
    "lib/text",
    "lib/random",
    "lib/dynamo",
  ],
  "lib/wars": [
    "lib/wars",
    "lib/stats",
    "lib/whole_numbers.ts",
    "lib/worker_calls.ts",
    "lib/random",
  ],
  "lib/choose": [
    "lib/choose",
    "lib/wars",
    "lib/stats",
    "lib/tables",
    "lib/config",
    "lib/text",
    "lib/random",
    "lib/dynamo",
  ],
  "lib/experiments": inLib(
    "experiments choose wars readers tables stats autoscale simulation faults client config " +
      "text random dynamo whole_numbers.ts worker_calls.ts",
  ),
  "lib/load": inLib("load experiments tables stats client node_api text random"),
  // A new folder in these rooms may import nothing until it is added to the room's order.
  "lib": [],
  "nodes": [],
  ...layers("nodes", NODES.split(" "), [...LIB_OF_NODES, "package.json"]),
  "cluster": [],
  ...layers("cluster", CLUSTER.split(" "), ["nodes", "lib"]),
  "contract": ["contract", "lib"],
  "components": ["components", "contract", "lib"],
  "islands": ["islands", "components", "contract", "lib"],
  "browser": ["browser", "islands", "lib"],
  "server": ["server", "contract", "cluster", "nodes", "lib", "static", "examples"],
  "server/pages": ["server", "islands", "contract", "cluster", "nodes", "lib", "static"],
  "routes": ["routes", "server", "islands", "components", "contract", "cluster", "nodes", "lib"],
  "cli": ["cli", "routes/manifest.ts", "server", "cluster", "nodes", "lib"],
  // `cli/grade` may import from the pages, because it grades saved work with the pages' own code.
  "cli/grade": [
    "cli",
    "server/pages",
    "islands/lesson",
    "islands/time_machine",
    "nodes",
    "lib",
  ],
  "tools": [
    "tools",
    "tests/released/checkout.ts",
    "tests/released/released.ts",
    "tests/support/browser.ts",
    "tests/dashboard/dashboard_process.ts",
    "tests/support/live_cluster.ts",
    "tests/support/made_once.ts",
    "tests/support/seed.ts",
    "tests/support/until.ts",
    "cli",
    "cluster",
    "nodes",
    "lib",
    "server",
    "deno.json",
    "package.json",
  ],
};

const isBelow = (path: string, room: string) => path === room || path.startsWith(`${room}/`);

/** Returns the innermost room that contains the file. */
function roomOf(path: string): string | undefined {
  return Object.keys(ROOMS).filter((room) => isBelow(path, room))
    .toSorted((a, b) => b.length - a.length)[0];
}

Deno.test("structure: rooms import only in the direction that ARCHITECTURE.md shows", async () => {
  const wrong = (await sources()).filter(({ isTest }) => !isTest).flatMap((source) => {
    const room = roomOf(source.path);
    if (room === undefined) return [];
    const allowed = ROOMS[room] as readonly string[];
    return importsOf(source)
      .filter(({ target }) => !allowed.some((name) => isBelow(target, name)))
      .map(({ target }) => `${source.path} imports ${target}`);
  });
  assert.deepEqual(wrong, []);
});

Deno.test("structure: there are no circular imports, including type imports", async () => {
  assert.deepEqual(circlesIn((await sources()).flatMap(importsOf)), []);
});

Deno.test("structure: every file that an import or a URL names exists", async () => {
  const missing: string[] = [];
  for (const source of await sources()) {
    const named = [...importsOf(source).map(({ target }) => target), ...fileUrlsOf(source)];
    for (const target of named) {
      const isThere = await Deno.stat(join(PROJECT, target)).then(() => true, () => false);
      if (!isThere) missing.push(`${source.path} names ${target}`);
    }
  }
  assert.deepEqual(missing, []);
});

/** Files whose exports are for users of the project: the package's exports, and the client by its path. */
const PUBLIC = new Set([
  "cli/test_cluster/mod.ts",
  "lib/client/client.ts",
  "lib/client/mod.ts",
  "lib/own_code/mod.ts",
  "nodes/client/mod.ts",
  "nodes/client/simulation.ts",
]);

function unusedExports(files: readonly Source[]): string[] {
  const used = new Set<string>();
  const whole = new Set<string>();
  for (const { target, names } of files.flatMap(importsOf)) {
    if (names === null) whole.add(target);
    for (const name of names ?? []) used.add(`${target} ${name}`);
  }
  return files.filter(({ path }) => !whole.has(path) && !PUBLIC.has(path))
    .flatMap((file) => exportsOf(file).map((name) => `${file.path} ${name}`))
    .filter((name) => !used.has(name));
}

Deno.test("structure: every export is used in another file", async () => {
  assert.deepEqual(unusedExports(await sources()), []);
});

Deno.test("structure: the rules find violations in example files", () => {
  const files = [
    sourceOf("a.ts", 'import type { B } from "./b.ts";\nexport class A {}\n// import("./no.ts")'),
    sourceOf("b.ts", 'import c, { type A as D } from "./a.ts";\nexport type B = D;'),
    sourceOf("c.ts", "await imp" + 'ort("./d.ts");\nnew URL("./e.ts", import.meta.url);'),
    sourceOf(
      "d.ts",
      "imp" + 'ort "./e.ts";\n' + "export const lone = 1;\nexport default function d() {}",
    ),
    sourceOf("e.ts", 'export { f } from "./b.ts";\nexport async function* unused() {}'),
  ];
  const imports = files.flatMap(importsOf);
  assert.deepEqual(imports.map(({ from, target, names }) => [from, target, names]), [
    ["a.ts", "b.ts", ["B"]],
    ["b.ts", "a.ts", ["default", "A"]],
    ["c.ts", "d.ts", null],
    ["d.ts", "e.ts", []],
    ["e.ts", "b.ts", ["f"]],
  ]);
  assert.deepEqual(circlesIn(imports), [["a.ts", "b.ts"]]);
  assert.deepEqual(circlesIn(imports.slice(1)), []);
  assert.deepEqual(files.flatMap(fileUrlsOf), ["e.ts"]);
  assert.deepEqual(unusedExports(files), ["e.ts unused"]);
});
