// The census finds each name of the runtime in `census_table.mjs`, and checks what the table says
// of it. So a clock or a client that a new runtime brings fails this test, and not a user's.
import "dynamo-simulator/globals";
import assert from "node:assert/strict";
import { EventEmitter } from "node:events";
import { builtinModules } from "node:module";
import process from "node:process";
import { test } from "node:test";
import { promisify, types } from "node:util";
import { fuzz, simulate } from "dynamo-simulator/simulation";
import { USES } from "./census_uses.mjs";
import { TABLE } from "./census_table.mjs";

const RUNTIME = "Deno" in globalThis ? "Deno" : "Node.js";
const moduleOf = (name) => process.getBuiltinModule(`node:${name}`);
const MODULES = builtinModules.map((name) => name.replace(/^node:/, ""));

/** The objects whose members are classed. Any other object or module is classed as a whole. */
const OWNERS = {
  globalThis,
  Atomics,
  crypto,
  "crypto.subtle": crypto.subtle,
  Intl,
  navigator,
  performance,
  process,
  Temporal,
  "Temporal.Now": Temporal.Now,
  WebAssembly,
  ...Object.fromEntries(
    ["crypto", "fs", "fs/promises", "os", "zlib"].map((name) => [`node:${name}`, moduleOf(name)]),
  ),
  ...RUNTIME === "Deno" && {
    Deno,
    "Deno.Kv": Deno.Kv.prototype,
    "Deno.AtomicOperation": Deno.AtomicOperation.prototype,
  },
};
const SHARED_PROTOTYPES = [null, Object.prototype, EventTarget.prototype, EventEmitter.prototype];

/** Returns an object's own and inherited properties, without calling their getters. */
function propertiesOf(object) {
  if (SHARED_PROTOTYPES.includes(object)) return {};
  const own = Object.getOwnPropertyDescriptors(object);
  return { ...propertiesOf(Object.getPrototypeOf(object)), ...own };
}

function pathOf(owner, name) {
  if (owner === "modules") return `node:${name}`;
  return owner === "globalThis" ? name : `${owner}.${name}`;
}

/** Maps the path of each name in this runtime to its property. A module has an empty one. */
function walk() {
  const found = MODULES.map((name) => ["modules", name, {}]);
  for (const [owner, object] of Object.entries(OWNERS)) {
    for (const entry of Object.entries(propertiesOf(object))) found.push([owner, ...entry]);
  }
  // Private names are left out, and so are the many numbers that zlib repeats from its `constants`.
  const isLeftOut = ([owner, name]) =>
    /^(_|constructor$)/.test(name) || (owner === "node:zlib" && name in OWNERS[owner].constants);
  const paths = found.filter((each) => !isLeftOut(each))
    .map(([owner, name, property]) => [pathOf(owner, name), property]);
  return new Map(paths.filter(([path]) => !Object.hasOwn(OWNERS, path)));
}

/** Returns the paths that a group of the table lists for this runtime. */
function pathsOf({ names }) {
  return Object.entries(names).flatMap(([key, list]) => {
    const [owner, runtime = RUNTIME] = key.split(" in ");
    const isHere = runtime === RUNTIME && (RUNTIME === "Deno" || !owner.startsWith("Deno"));
    return isHere ? list.trim().split(/\s+/).map((name) => pathOf(owner, name)) : [];
  });
}

const FOUND = walk();
const isWrapped = (path) => types.isProxy(FOUND.get(path)?.value ?? FOUND.get(path)?.get);
const groupsOf = (kind) => TABLE.filter((group) => group.is === kind);

test("each name is in the table once, and the table has no other name", () => {
  const listed = TABLE.flatMap(pathsOf);
  assert.deepEqual(
    {
      unknown: [...FOUND.keys()].filter((path) => !listed.includes(path)),
      stale: listed.filter((path) => !FOUND.has(path)),
      twice: listed.filter((path, i) => listed.indexOf(path) !== i),
    },
    { unknown: [], stale: [], twice: [] },
  );
  for (const { is, why } of TABLE) {
    assert.ok(["simulated", "waited for", "warned of", "harmless"].includes(is) && why, why);
  }
});

/**
 * Checks that each name of a class is a wrapper or has a use in `USES`, and that each use ends
 * before a virtual timeout, with no warning and with the same result in two runs.
 */
async function checkHandled(kind) {
  const paths = groupsOf(kind).flatMap(pathsOf);
  assert.deepEqual(paths.filter((path) => !isWrapped(path) && !(path in USES)), []);
  for (const path of paths.filter((each) => each in USES)) {
    const use = () =>
      new Promise((resolve, reject) => {
        setTimeout(reject, 60_000, new Error(`${path} was overtaken`)).unref();
        Promise.resolve().then(USES[path]).then(resolve, reject);
      });
    const [first, second] = [await simulate({ nodes: 1 }, use), await simulate({ nodes: 1 }, use)];
    assert.deepEqual([second.value, first.warnings], [first.value, []], path);
  }
}

test("what is called simulated is so", () => checkHandled("simulated"));
test("what is called waited for is so", () => checkHandled("waited for"));

test("what is called warned of is so", async (t) => {
  for (const group of groupsOf("warned of").filter((each) => pathsOf(each).length > 0)) {
    await t.test(group.why, async () => {
      // These two warnings come from general checks. Any other needs a wrapper for each name, unless
      // the example is about the group's only name.
      const paths = pathsOf(group);
      if (!["race", "not-repeatable"].includes(group.code) && paths.length > 1) {
        assert.deepEqual(paths.filter((path) => !isWrapped(path)), []);
      }
      const run = (strict) =>
        fuzz({ nodes: 1, seeds: 1, kinds: [], strict }, async (cluster) => {
          await cluster.client().put("k", `${await group.example(cluster)}`);
        });
      await assert.rejects(run(true), new RegExp(`allow: \\["${group.code}"\\]`));
    });
  }
});

test("what is called harmless shows no sign of asynchronous work", () => {
  const isAsynchronous = (path) => {
    const value = FOUND.get(path)?.value;
    return typeof value === "function" &&
      (FOUND.has(`${path}Sync`) || types.isAsyncFunction(value) || promisify.custom in value);
  };
  assert.deepEqual(groupsOf("harmless").flatMap(pathsOf).filter(isAsynchronous), []);
});
