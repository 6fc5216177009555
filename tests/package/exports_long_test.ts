/**
 * Tests the built exports as users get them: in Node.js, Deno and Chromium, and with TypeScript.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import ts from "typescript";
import { FAULT_KINDS } from "../../lib/faults/fault_table.ts";
import { runScenario } from "../../lib/simulation/mod.ts";
import { parseScenario } from "../../lib/simulation/scenario/scenario.ts";
import { faultsFor } from "../../lib/simulation/scenario/swarm.ts";
import { withDirectory } from "../support/live_cluster.ts";
import { CERT, KEY, OTHER_CERT } from "../../nodes/rpc/testing/certificates.ts";
import { launchBrowser } from "../support/browser.ts";
import { releasesFrom, withRelease } from "../released/released.ts";
import { PROJECT } from "../support/sources.ts";
import { type Example, examplesOf, installExports, runIn, RUNTIMES } from "./user_project.ts";
import { importsOfAllTypes, NARROWED_USES, RELEASED_USES } from "./client_types.ts";
import { programOf } from "./typescript_program.ts";

const TOKEN = "the-token-of-this-test";
const LOOPBACK = { hostname: "127.0.0.1", port: 0, onListen: () => {} };
const IMPORT_CLIENT = 'import { DynamoClient } from "dynamo-simulator/client";';

/** Runs `use` with a new cluster of one node. Each entry of `files` is a flag and its file's text. */
function withNode(
  files: Record<string, string>,
  flags: readonly string[],
  use: (url: string) => Promise<void>,
): Promise<void> {
  return withDirectory(async (directory) => {
    const args = ["--port", "0", "--kv", join(directory, "node.sqlite3"), ...flags];
    for (const [flag, text] of Object.entries(files)) {
      await Deno.writeTextFile(join(directory, flag), text);
      args.push(`--${flag}`, join(directory, flag));
    }
    await using node = new Deno.Command(Deno.execPath(), {
      args: ["run", "-A", "--cached-only", join(PROJECT, "cli/node.ts"), ...args],
      stdout: "piped",
      stderr: "null",
    }).spawn();
    let ready = "";
    for await (const text of node.stdout.pipeThrough(new TextDecoderStream())) {
      if ((ready += text).includes("\n")) break;
    }
    await use(JSON.parse(ready).url);
  });
}

const at = (url: string, { code }: Example) => code.replace(/https?:\/\/127\.0\.0\.1:9101/, url);

Deno.test("exports", async (t) => {
  const [plain, secure, listing, merging, ...others] = await examplesOf("client.md");
  assert.ok(plain && secure && listing && merging && others.length === 0);
  const simulated = await examplesOf("scenarios.md");
  await withDirectory(async (project) => {
    const built = await installExports(project);
    await t.step("the client's example runs, and uses no proxy", () => runsPlain(project, plain));
    await t.step("the example of a listing runs", () => runsPlain(project, listing));
    await t.step("the example of sets and counters runs", () => runsPlain(project, merging));
    await t.step("the client takes a token and a CA", () => runsSecure(project, secure));
    for (const release of releasesFrom("e82594cd")) {
      await t.step(
        `the client's examples of ${release} run`,
        () =>
          withRelease(release, async (old) => {
            const [plain, secure, ...others] = await examplesOf(join(old, "docs", "client.md"));
            await runsPlain(project, plain);
            await runsSecure(project, secure);
            assert.notDeepEqual(others, []);
            for (const example of others) await runsPlain(project, example);
          }),
      );
    }
    await t.step(
      "a write is sent once, and has failed only if it was not sent",
      () => reportsOutcomes(project),
    );
    await t.step("the client runs in a browser", () => runsInBrowser(built, plain));
    await t.step("the simulation's example runs", async () => {
      assert.equal(simulated.length, 1);
      for (const runtime of RUNTIMES) {
        for (const { code, prints } of simulated) {
          assert.deepEqual(await runIn(project, runtime, code), prints);
        }
      }
    });
    await t.step("all faults give the same result everywhere", () => simulatesAlike(project));
    await t.step("the README's merge fails alike everywhere", () => failsAlike(project, built));
    await t.step("they load with require, also in another realm", () => loadsWithRequire(project));
    await t.step("the types hold in a strict project", () => checksTypes(project, built));
    await t.step("the manuals' examples compile", () => compilesExamples(project));
  });
});

async function runsPlain(project: string, example: Example): Promise<void> {
  const proxied: string[] = [];
  await using proxy = Deno.serve(LOOPBACK, ({ url }) => (proxied.push(url), new Response()));
  const proxyUrl = `http://127.0.0.1:${proxy.addr.port}`;
  const proxies = { HTTP_PROXY: proxyUrl, http_proxy: proxyUrl, NO_PROXY: "", no_proxy: "" };
  const env = { ...proxies, NODE_USE_ENV_PROXY: "1" };
  await withNode({}, ["--list-keys"], async (url) => {
    for (const runtime of RUNTIMES) {
      const code = at(url, example).replaceAll(/"(cart|basket|visits)"/g, `"$1-${runtime}"`);
      assert.deepEqual(await runIn(project, runtime, code, env), example.prints);
    }
  });
  assert.deepEqual(proxied, []);
}

async function runsSecure(project: string, example: Example): Promise<void> {
  await Deno.writeTextFile(join(project, "token"), `${TOKEN}\n`);
  await Deno.writeTextFile(join(project, "cert.pem"), CERT);
  await withNode({ "cert": CERT, "key": KEY, "kv-token-file": TOKEN }, [], async (url) => {
    const variants = [
      { token: TOKEN, ca: CERT, routing: "partition-aware" },
      { token: "another-token", ca: CERT },
      { token: TOKEN, ca: OTHER_CERT },
      { token: TOKEN },
    ];
    const code = `${at(url, example)}
      for (const options of ${JSON.stringify(variants)}) {
        const other = new DynamoClient({ nodes: ["${url}"], ...options });
        const { outcome, error } = await other.put("large", new Uint8Array(500_000));
        console.log(outcome, error?.code ?? (await other.delete("large")).outcome);
      }`;
    for (const runtime of RUNTIMES) {
      assert.deepEqual(await runIn(project, runtime, code), [
        ...example.prints,
        "ok ok",
        "failed unauthorized",
        "failed unreachable",
        "failed unreachable",
      ]);
    }
  });
}

/**
 * Checks the outcomes that the client reports. The test program runs its own server, which picks
 * its response by the key's name and finally stops listening.
 */
async function reportsOutcomes(project: string): Promise<void> {
  const code = `${IMPORT_CLIENT}
    import { createServer } from "node:net";
    let requests = 0;
    const head = "HTTP/1.1 200 OK\\r\\nx-dynamo-context: c\\r\\ncontent-length: 2\\r\\n\\r\\n";
    const server = createServer((socket) => socket.on("error", () => {}).on("data", (bytes) => {
      const key = /^PUT .kv.(\\w+)/.exec(bytes)?.[1];
      if (key !== undefined) requests++;
      if (key === "whole") socket.write(head + "{}");
      if (key === "half") socket.end(head + "{");
      if (key === "broken") socket.destroy();
    }));
    await new Promise((listening) => server.listen(0, "127.0.0.1", listening));
    const client = new DynamoClient({ nodes: ["http://127.0.0.1:" + server.address().port] });
    async function put(key, options) {
      const { outcome, error } = await client.put(key, "v", options);
      console.log(key, outcome, error?.code ?? "-");
    }
    for (const key of ["broken", "whole", "broken", "half", "whole"]) await put(key);
    await put("silent", { timeoutMs: 1 });
    await new Promise((closed) => server.close(closed));
    await put("closed");
    console.log(requests);`;
  for (const runtime of RUNTIMES) {
    assert.deepEqual(await runIn(project, runtime, code), [
      "broken indeterminate unreachable",
      "whole ok -",
      "broken indeterminate unreachable",
      "half indeterminate unreachable",
      "whole ok -",
      "silent indeterminate timed-out",
      "closed failed unreachable",
      "6",
    ], runtime);
  }
}

async function runsInBrowser(built: string, example: Example): Promise<void> {
  const library = await Deno.readTextFile(join(built, "client.mjs"));
  let page = "";
  await using site = Deno.serve(LOOPBACK, ({ url }) => {
    const [body, type] = url.endsWith(".mjs") ? [library, "javascript"] : [page, "html"];
    return new Response(body, { headers: { "content-type": `text/${type}` } });
  });
  const origin = `http://127.0.0.1:${site.addr.port}`;
  await withNode({ "kv-token-file": TOKEN }, ["--allow-origin", origin], async (url) => {
    page = `<script type="importmap">{"imports": {"dynamo-simulator/client": "/c.mjs"}}</script>
      <script type="module">
        ${at(url, example).replace("nodes:", `token: "${TOKEN}", nodes:`)}
        new DynamoClient({ nodes: ["${url}"], ca: "any" });
      </script>`;
    const browser = await launchBrowser();
    try {
      const tab = await browser.newPage();
      const printed: string[] = [];
      tab.on("console", (line) => line.type() === "log" && printed.push(line.text()));
      const [error] = await Promise.all([tab.waitForEvent("pageerror"), tab.goto(origin)]);
      assert.match(error.message, /A browser decides itself which certificates it trusts/);
      assert.deepEqual(printed, example.prints);
    } finally {
      await browser.close();
    }
  });
}

async function simulatesAlike(project: string): Promise<void> {
  const background = { gossipIntervalMs: 1_000, antiEntropyIntervalMs: 1_000 };
  const calm = parseScenario({
    config: { sloppy: true, hintedHandoff: true, ...background },
    workload: { operations: 300 },
  });
  const scenario = { ...calm, faults: faultsFor(calm, FAULT_KINDS) };
  const code = `import { runScenario } from "dynamo-simulator/simulation";
    console.log(JSON.stringify(runScenario(${JSON.stringify(scenario)})));`;
  const expected = runScenario(scenario);
  assert.ok(expected.ok);
  for (const runtime of RUNTIMES) {
    assert.deepEqual(await runIn(project, runtime, code), [JSON.stringify(expected)]);
  }
}

/**
 * Checks that a failing fuzz run has the same seed, faults, saved run and trace hash in Node.js,
 * Deno and a browser.
 */
async function failsAlike(project: string, built: string): Promise<void> {
  const [{ code: readme }] = await examplesOf("../README.md");
  const code = readme
    .replace(/^import assert .*/, "const assert = { ok(is, why) { if (!is) throw Error(why); } };")
    .replace("{ fuzz }", "{ fuzz, runScenario }")
    .replace("await fuzz(", "const { message, scenario } = await fuzz(")
    .replace(/\);\n$/, ").catch((error) => error);\n") +
    `console.log(message.split("To watch")[0] + runScenario(JSON.parse(scenario)).traceHash);`;
  const library = await Deno.readTextFile(join(built, "simulation.mjs"));
  const page =
    `<script type="importmap">{"imports": {"dynamo-simulator/simulation": "/s.mjs"}}</script>
    <script type="module">${code}</script>`;
  await using site = Deno.serve(LOOPBACK, ({ url }) => {
    const [body, type] = url.endsWith(".mjs") ? [library, "javascript"] : [page, "html"];
    return new Response(body, { headers: { "content-type": `text/${type}; charset=utf-8` } });
  });
  const browser = await launchBrowser();
  try {
    const tab = await browser.newPage();
    const printed = tab.waitForEvent("console", (line) => line.type() === "log");
    await tab.goto(`http://127.0.0.1:${site.addr.port}`);
    const text = (await printed).text();
    assert.match(text, /^tea is lost\n\nSeed \d+ fails with 1 drawn fault:\n.*network is split/);
    for (const runtime of RUNTIMES) {
      assert.equal((await runIn(project, runtime, code, { TMPDIR: project })).join("\n"), text);
    }
  } finally {
    await browser.close();
  }
}

/**
 * Checks that the package loads with `require`. Jest has its own loader, which gives modules a new
 * realm and a copy of Node.js's globals.
 */
async function loadsWithRequire(project: string): Promise<void> {
  const code = `import { readFileSync } from "node:fs";
    import { createRequire } from "node:module";
    import vm from "node:vm";
    const require = createRequire(import.meta.url);
    const realm = vm.createContext();
    for (const name of Object.getOwnPropertyNames(globalThis)) {
      if (!vm.runInContext(\`"\${name}" in globalThis\`, realm)) realm[name] = globalThis[name];
    }
    function inRealm(name) {
      const file = require.resolve(name);
      const module = {};
      const names = ["module", "require", "__filename"];
      vm.compileFunction(readFileSync(file, "utf8"), names, { parsingContext: realm })(module, require, file);
      return module.exports;
    }
    for (const load of [(name) => import(name), require, inRealm]) {
      const { DynamoClient, SetWriter } = await load("dynamo-simulator/client");
      const { simulate } = await load("dynamo-simulator/simulation");
      const { startCluster } = await load("dynamo-simulator/testing");
      const { value, traceHash } = await simulate({ seed: 1 }, async (cluster) => {
        const client = cluster.client();
        const writer = new SetWriter(client, "set");
        await writer.add("milk");
        const { outcome } = await client.put("bytes", new TextEncoder().encode("eggs"));
        return [client instanceof DynamoClient, outcome, ...(await writer.read()).value];
      });
      console.log(typeof startCluster, ...value, traceHash);
    }`;
  const [imported = "", ...others] = await runIn(project, "node", code);
  assert.match(imported, /^function true ok milk \w+$/);
  assert.deepEqual(others, [imported, imported]);
}

function errorsOf(files: readonly string[], options: ts.CompilerOptions): string[] {
  const all = { strict: true, noEmit: true, types: [], skipDefaultLibCheck: true, ...options };
  return ts.getPreEmitDiagnostics(programOf(files, all))
    .map(({ messageText, file }) =>
      `${ts.flattenDiagnosticMessageText(messageText, " ")} (${file?.fileName})`
    );
}

const TYPED = `import { DynamoClient, type GetResult, SetWriter } from "dynamo-simulator/client";
  import "dynamo-simulator/globals";
  import { fuzz, runScenario, type Scenario, simulate } from "dynamo-simulator/simulation";
  import { startCluster } from "dynamo-simulator/testing";
  export async function use(client: DynamoClient): Promise<void> {
    const read: GetResult = await client.get("k", { r: 1 });
    if (read.outcome === "ok" && read.found === true) await client.put("k", read.value);
    // @ts-expect-error A result has a value only once it is known to be found.
    read.value;
  }
  simulate({}, (cluster) => use(cluster.client()).then(() => new SetWriter(cluster.client(), "k")));
  startCluster({ n: 1 }).then(({ urls }) => new DynamoClient({ nodes: urls, ca: undefined }));
  fuzz({ setup: async ({ urls }) => new DynamoClient({ nodes: urls }) }, (_, client) => use(client));
  // @ts-expect-error The nodes are a count.
  startCluster({ nodes: ["n1"] });
  const scenario: Scenario = { faults: [{ kind: "kill", atMs: 0, node: "n1", downMs: 1 }] };
  export const ok: boolean = runScenario(scenario).ok;
  // @ts-expect-error A pause needs forMs.
  runScenario({ faults: [{ kind: "pause", atMs: 0, node: "n1" }] });
  // @ts-expect-error There is no such mode.
  runScenario({ config: { mode: "other" } });
`;

function writeFiles(project: string, texts: Record<string, string>): string[] {
  return Object.entries(texts).map(([name, text]) => {
    Deno.writeTextFileSync(join(project, name), text);
    return join(project, name);
  });
}

function checksTypes(project: string, built: string): void {
  const both = writeFiles(project, {
    "common.cts": TYPED,
    "typed.ts": `${TYPED} import { use as common } from "./common.cjs";
      simulate({}, (cluster) => common(cluster.client()));`,
  });
  const { ModuleKind: Kind, ModuleResolutionKind: Resolution } = ts;
  const strict = { target: ts.ScriptTarget.ES2022, exactOptionalPropertyTypes: true };
  for (
    const options of [
      { module: Kind.Node16 },
      { module: Kind.NodeNext },
      { module: Kind.Preserve, moduleResolution: Resolution.Bundler },
      { module: Kind.CommonJS, moduleResolution: Resolution.Node10 },
    ]
  ) assert.deepEqual(errorsOf(both, { ...strict, ...options }), [], Kind[options.module]);
  const uses = writeFiles(project, {
    "released.ts": RELEASED_USES,
    "narrowed.ts": NARROWED_USES,
    "all_types.ts": importsOfAllTypes(built),
  });
  assert.deepEqual(errorsOf(uses, { ...strict, module: Kind.NodeNext }), []);
}

/**
 * The few declarations that the examples need, in place of `@types/node` and the libraries' types.
 */
const NODE_TYPES = `
  declare module "node:fs" { export function readFileSync(path: string, as: "utf8"): string; }
  declare const Deno: Record<"serve" | "test", (...args: unknown[]) => unknown>;
  declare module "node:process";
  declare module "axios";
  declare module "supertest";
  declare module "express" {
    export default function (): { post(path: string, serve: (request: any, response: any) => unknown): any };
  }
  declare module "node:test" {
    export function test(name: string, run: (t: { after(run: () => unknown): void }) => unknown): void;
  }
  declare module "node:assert/strict" {
    const assert: {
      ok(value: unknown, message?: string): asserts value;
      equal<T>(actual: unknown, expected: T, message?: string): asserts actual is T;
      deepEqual<T>(actual: unknown, expected: T): asserts actual is T;
    };
    export default assert;
  }`;

async function compilesExamples(project: string): Promise<void> {
  const texts: Record<string, string> = { "node.d.ts": NODE_TYPES };
  const addManual = async (name: string, folder: string) => {
    for (const page of ["client.md", "testing.md"]) {
      const examples = await examplesOf(join(folder, "docs", page), "js|ts");
      assert.ok(examples.length >= 3, `${page} of ${name}`);
      for (const [i, { code }] of examples.entries()) texts[`${name}-${page}-${i + 1}.ts`] = code;
    }
  };
  await addManual("current", PROJECT);
  for (const [i, { code }] of (await examplesOf("testing-reference.md")).entries()) {
    texts[`current-testing-reference.md-${i + 1}.ts`] = code;
  }
  // The manuals of earlier releases had no TypeScript examples.
  for (const release of releasesFrom("650abf37")) {
    await withRelease(release, (old) => addManual(release, old));
  }
  assert.deepEqual(errorsOf(writeFiles(project, texts), { module: ts.ModuleKind.NodeNext }), []);
}

/** No test executes every line, so the compiler is used to find built-ins that Node.js 20 lacks. */
Deno.test("exports: the only built-ins newer than Node.js 20 are those that the build adds", () => {
  const entries = ["client", "own_code"].map((name) => join(PROJECT, "lib", name, "mod.ts"));
  const errors = errorsOf(entries, {
    target: ts.ScriptTarget.ES2023,
    module: ts.ModuleKind.Preserve,
    lib: ["es2023", "es2024.string", "dom", "dom.iterable"].map((name) => `lib.${name}.d.ts`),
    allowImportingTsExtensions: true,
  });
  const missing = errors.flatMap((error) =>
    /^(?:Property|Cannot find name) '(\w+)'(?: does not exist|\.)/.exec(error)?.[1] ?? []
  );
  assert.deepEqual([...new Set(missing)].toSorted(), ["groupBy", "union"]);
});
