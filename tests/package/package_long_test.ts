/**
 * The npm package, installed from the packed file and from a Git URL. The clone is gone before anything
 * runs, and the commands have an empty cache and no network.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import { COMMANDS } from "../../cli/dynamo/commands.ts";
import { NODE_V8_FLAGS } from "../../cluster/launcher/node_runtime.ts";
import { PACKAGE_HEADER } from "../../lib/text/command.ts";
import { VERSION } from "../../nodes/system/version.ts";
import { untilRunning } from "../dashboard/dashboard_process.ts";
import { handIn, SOLUTIONS, solvedWork, zipped } from "../course/hand_ins.ts";
import {
  fingerprintOf,
  install,
  type Installed,
  installNpm12,
  makeClone,
  outputOf,
  pack,
} from "./installed_package.ts";
import { testsApplication } from "./installed_application.ts";
import {
  endsWithTest,
  keepsContract,
  runsExamples,
  runsReleasedExamples,
} from "./installed_testing.ts";
import { isAlive, withDirectory } from "../support/live_cluster.ts";
import { brokenLinks, pages } from "../support/markdown.ts";
import { until } from "../support/until.ts";
import type { Task } from "../support/new_machine.ts";
import { filesBelow } from "../support/sources.ts";

const CLIENT_PROGRAM = `
import { DynamoClient } from "dynamo-simulator/client";
const client = new DynamoClient({ nodes: [process.argv[2]] });
await client.put("greeting", "hello");
const { siblings } = await client.get("greeting");
console.log(JSON.stringify(siblings.map(({ value }) => new TextDecoder().decode(value))));
`;

const SCRIPT_WARNING = /warn.*script/i;

async function textAt(url: string, init?: RequestInit): Promise<string> {
  const answer = await fetch(url, init);
  const text = await answer.text();
  assert.ok(answer.ok, `${url} answers ${text.slice(0, 300)}`);
  return text;
}

async function whileRunning(task: Task, work: (task: Task) => Promise<void>): Promise<void> {
  try {
    await work(task);
  } finally {
    await task.end();
  }
}

/** Runs `work` with the URL of a node, while the dashboard is up. */
function withDashboard(user: Installed, work: (node: string) => Promise<void>): Promise<void> {
  return whileRunning(user.start("start", "--port", "0"), async (task) => {
    const [url] = await task.untilOutput(/http:\/\/127\.0\.0\.1:\d+(?=\/)/);
    assert.match(await textAt(`${url}/docs/concepts`), /<img src="data:image\/png/);
    const script = /src="(\/assets\/[^"]+\.js)"/.exec(await textAt(`${url}/`))?.[1];
    assert.ok((await textAt(url + script)).length > 1_000);
    assert.match(await textAt(`${url}/simulate`), /<code>dynamo simulate<\/code>/);
    await untilRunning(`${url}/api/clusters/demo`);
    const { nodes } = JSON.parse(await textAt(`${url}/api/clusters/demo`));
    assert.equal(nodes.length, 5);
    for (const path of ["metrics", "docs", "openapi.json"]) await textAt(`${nodes[0].url}/${path}`);
    await textAt(`${url}/api/runs`, {
      method: "POST",
      headers: { "content-type": "application/json" },
      body: JSON.stringify({ experiment: "sibling-explosion" }),
    });
    assert.match(await textAt(`${url}/api/runs/1/events`), /"state":"done"/);
    await work(nodes[0].url);
    assert.ok((await Deno.stat(join(user.cwd, "data", "dashboard"))).isDirectory);
    assert.equal(task.stderr(), "");
  });
}

async function writesReport({ cwd, dynamo }: Installed): Promise<void> {
  await dynamo("experiment", "run", "sibling-explosion", "--out", "report");
  const report = await Deno.readTextFile(join(cwd, "report", "report.html"));
  assert.match(report, /dynamo experiment run sibling-explosion/);
}

async function runsOtherCommands({ cwd, dynamo, start }: Installed): Promise<void> {
  const run = (line: string) => dynamo(...line.split(" "));
  assert.match(await run("pbs --profile YMMR --trials 1000000 --workers 2"), /YMMR/);
  assert.match(await run("simulate --ops 100"), /trace hash/);
  assert.match(await run("fuzz --seeds 2"), /failing seeds: none/);
  assert.match(await run("explore wiped-disk --deviations 0"), /wiped-disk/);
  assert.match(await run("site --reports report"), /1 reports are in/);
  const soak = "soak --nodes 4 --seconds 1 --act-ms 300 --keys 8 --acts kill,no-flags --json";
  assert.equal(JSON.parse(await run(soak)).ok, true);
  const bench = "bench --no-etcd --clients 2 --seconds 1 --rounds 1 --keys 10 --warm-up 0 " +
    "--workers 2 --simulated-ops 100 --trials 100 --json";
  const { store, simulator, models } = JSON.parse(await run(bench));
  assert.ok(store.length > 0 && simulator.length > 0 && models.length > 0);

  await Deno.writeTextFile(join(cwd, "merge.ts"), "export const merge = (a: unknown[]) => a;");
  const exercise = start("exercise", "merge.ts");
  assert.equal((await exercise.ended).code, 1, exercise.stderr());
  const [, replay = ""] = /replay: dynamo (exercise merge\.ts .*)/.exec(exercise.stdout()) ?? [];
  const replayed = start(...replay.split(" "));
  assert.equal((await replayed.ended).code, 1, replayed.stderr());
  assert.match(replayed.stdout(), /The run fails/);

  await handIn(join(cwd, "class", "ada"), {
    "lab.zip": await zipped(SOLUTIONS),
    "dynamo-work.json": solvedWork("Ada"),
  });
  const graded = await dynamo("grade", "class", "--out", "marks.csv", "--seeds", "2");
  assert.match(graded, /1 student: \d+ pass, 0 fail, 0 missing/);
}

/** Signals go to the command alone, and not to its process group. */
async function passesSignalsOn({ start }: Installed): Promise<void> {
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP", "SIGKILL"] as const) {
    const flags = ["--nodes", "1", "--n", "1", "--r", "1", "--w", "1", "--port", "0", "--json"];
    await whileRunning(start("cluster", ...flags), async (task) => {
      const { pid, nodes: [node] } = JSON.parse((await task.untilOutput(/^\{.*\}$/m))[0]);
      Deno.kill(task.pid, "SIGUSR2");
      await until("the launcher answers", () => task.stderr().includes("all nodes are running"));
      Deno.kill(task.pid, signal);
      assert.equal((await task.ended).code, signal === "SIGKILL" ? 137 : 0, task.stderr());
      await until("all have ended", async () => !await isAlive(pid) && !await isAlive(node.pid));
    });
  }
}

function runsNode({ start }: Installed): Promise<void> {
  return whileRunning(start("node", "--id", "solo", "--port", "0"), async (task) => {
    const { url, pid } = JSON.parse((await task.untilOutput(/^\{"ready":true.*\}$/m))[0]);
    await textAt(`${url}/kv/key`, { method: "PUT", body: "value" });
    if (Deno.build.os !== "linux") return;
    const commandLine = await Deno.readTextFile(`/proc/${pid}/cmdline`);
    assert.ok(commandLine.split("\0").includes(NODE_V8_FLAGS));
    // Earlier versions trust a copied certificate of version 1, and stall on padded frames.
    assert.match(await textAt(`${url}/metrics`), /deno_version="2\.9\.10"/);
  });
}

Deno.test("package: it installs in both ways, and works with the clone gone", async (t) => {
  await withDirectory(async (root) => {
    const clone = join(root, "clone");
    const url = await makeClone(clone);
    await outputOf(clone, "npm", "install", "--ignore-scripts", "--no-audit");
    const file = await pack(clone);
    assert.match(await outputOf(clone, "npx", "--yes", "deno@2.9", "task", "pbs", "-h"), /Usage/);
    const project = await install(join(root, "from file"), join(root, file), "project");
    const global = await install(join(root, "from-git"), url, "global");
    const built = async (folder: string) =>
      (await Array.fromAsync(filesBelow(join(folder, "dist")))).length;
    assert.equal(await built(project.files), await built(clone), "all that is built is packed");
    await Deno.remove(clone, { recursive: true });
    const fingerprints = () => [project, global].map(({ files }) => fingerprintOf(files));
    const before = fingerprints();
    // The configuration of a user's own project must not matter.
    const config = { imports: { "node:path": "./missing.ts" }, nodeModulesDir: "auto" };
    await Deno.writeTextFile(join(project.cwd, "deno.json"), JSON.stringify(config));

    await t.step("npm warns of no script", () => {
      assert.doesNotMatch(project.warnings + global.warnings, SCRIPT_WARNING);
    });
    await t.step("from Git, in an empty directory: dashboard, load and report", async () => {
      assert.equal(await global.dynamo("--version"), `${VERSION}\n`);
      await withDashboard(global, async (node) => {
        assert.match(await global.dynamo("load", node, "--keys=5", "--operations=50"), /get \.+:/);
      });
      await writesReport(global);
    });
    await t.step("from the file, in a project: dashboard, Node.js client and report", async () => {
      await Deno.writeTextFile(join(project.cwd, "client.mjs"), CLIENT_PROGRAM);
      await withDashboard(project, async (node) => {
        assert.match(await outputOf(project.cwd, "node", "client.mjs", node), /"hello"/);
      });
      await writesReport(project);
    });
    await t.step("every help names the installed command, with examples", async () => {
      for (const name of Object.keys(COMMANDS)) {
        const help = await project.dynamo(name, "--help");
        assert.match(help, new RegExp(`\nExamples:\n.*\n  dynamo ${name}\\b`));
        assert.doesNotMatch(help, /deno task/);
      }
    });
    await t.step("a node has the launcher's runtime settings", () => runsNode(project));
    await t.step("the other commands run", () => runsOtherCommands(project));
    await t.step("startCluster keeps its contract", () => keepsContract(project));
    await t.step("a test's cluster ends with the test", () => endsWithTest(project));
    await t.step("the examples run", () => runsExamples(project));
    await t.step("so do those of the releases", () => runsReleasedExamples(project));
    await t.step("the manual's links lead to files of the package", async () => {
      const manual = await pages(project.files);
      assert.ok(manual.length > 20);
      assert.deepEqual(brokenLinks(manual, project.files), []);
    });
    await t.step("an application runs on the simulated store", (t) => testsApplication(t, project));
    await t.step("programs, workers and pages all know that they are the package", async () => {
      const scripts = (await Array.fromAsync(filesBelow(join(project.files, "dist"))))
        .filter((path) => /\.m?js$/.test(path));
      assert.ok(scripts.length > 30);
      for (const path of scripts) {
        const text = (await Deno.readTextFile(path)).replace(/^#!.*\n/, "");
        assert.ok(text.startsWith(PACKAGE_HEADER), path);
      }
    });
    await t.step("signals arrive, and no process is left", () => passesSignalsOn(global));
    await t.step("the package is unchanged, and has the licences of its libraries", async () => {
      assert.deepEqual(fingerprints(), before);
      const text = await Deno.readTextFile(join(global.files, "dist", "THIRD_PARTY_LICENSES.txt"));
      for (const name of ["hono", "preact", "d3-scale", "@fontsource/ibm-plex-mono"]) {
        assert.match(text, new RegExp(`^${name} \\d`, "m"));
      }
    });
  });
});

Deno.test("package: npm 12 installs it in both ways, and warns of no script", async () => {
  await withDirectory(async (root) => {
    const npm = await installNpm12(join(root, "npm"));
    const clone = join(root, "clone");
    const url = await makeClone(clone);
    const file = join(root, await pack(clone, npm));
    for (const [source, scope] of [[file, "global"], [url, "project"]] as const) {
      const { dynamo, warnings } = await install(join(root, scope), source, scope, npm);
      assert.doesNotMatch(warnings, SCRIPT_WARNING);
      assert.match(await dynamo("simulate", "--ops", "100"), /trace hash/);
    }
  });
});
