/**
 * Tests the built exports as users get them: in Node.js, Deno and Chromium, and with TypeScript.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import { FAULT_KINDS } from "../../lib/faults/fault_table.ts";
import { runScenario } from "../../lib/simulation/mod.ts";
import { parseScenario } from "../../lib/simulation/scenario/scenario.ts";
import { faultsFor } from "../../lib/simulation/scenario/swarm.ts";
import { chainsBelow, getsRequest } from "../../nodes/rpc/testing/false_server.ts";
import { makeCertificate } from "../../nodes/rpc/testing/make_certificate.ts";
import { withDirectory } from "../support/live_cluster.ts";
import { launchBrowser } from "../support/browser.ts";
import { type Example, examplesOf, installExports, runIn, RUNTIMES } from "./user_project.ts";
import { importsOfAllTypes, NARROWED_USES, RELEASED_USES } from "./client_types.ts";
import {
  at,
  compilesExamples,
  errorsOf,
  LOOPBACK,
  runsPlain,
  runsReleasedClients,
  runsSecure,
  TOKEN,
  withNode,
  writeFiles,
} from "./manual_examples.ts";

const IMPORT_CLIENT = 'import { DynamoClient } from "dynamo-simulator/client";';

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
    await t.step("the last release's examples run", () => runsReleasedClients(project));
    await t.step("the client refuses an altered certificate", () => refusesForgeries(project));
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

async function refusesForgeries(project: string): Promise<void> {
  const ca = makeCertificate({ name: "ca" });
  const { real, forged } = chainsBelow(ca);
  for (const runtime of RUNTIMES) {
    const ask = (url: string) =>
      runIn(
        project,
        runtime,
        `${IMPORT_CLIENT}
        import tls from "node:tls";
        tls.DEFAULT_ECDH_CURVE = "X25519"; // The server knows no other key exchange.
        const options = ${JSON.stringify({ nodes: [url], ca: ca.cert })};
        await new DynamoClient(options).put("key", "value");`,
      );
    assert.equal(await getsRequest(real, ask), true, runtime);
    for (const each of forged) {
      assert.equal(await getsRequest(each, ask), false, `${runtime}: ${each.name}`);
    }
  }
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

function checksTypes(project: string, built: string): void {
  const both = writeFiles(project, {
    "common.cts": TYPED,
    "typed.ts": `${TYPED} import { use as common } from "./common.cjs";
      simulate({}, (cluster) => common(cluster.client()));`,
  });
  const strict = { target: "es2022", exactOptionalPropertyTypes: "true" };
  for (const module of ["node16", "nodenext", "preserve", "commonjs"]) {
    assert.deepEqual(errorsOf(both, { ...strict, module }), [], module);
  }
  const uses = writeFiles(project, {
    "released.ts": RELEASED_USES,
    "narrowed.ts": NARROWED_USES,
    "all_types.ts": importsOfAllTypes(built),
  });
  assert.deepEqual(errorsOf(uses, { ...strict, module: "nodenext" }), []);
  const disposing = writeFiles(project, {
    "using.ts": `import { startCluster } from "dynamo-simulator/testing";
      await using cluster = await startCluster();`,
  });
  const lib = "es2022,dom,esnext.disposable";
  assert.deepEqual(errorsOf(disposing, { ...strict, module: "nodenext", lib }), []);
}
