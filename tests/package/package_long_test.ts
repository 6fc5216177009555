/**
 * The npm package, installed from the packed file. The clone is gone from its place before anything
 * runs, and the commands have an empty cache and no network. `install_release_test.ts` has the other
 * ways to install.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import { COMMANDS } from "../../cli/dynamo/commands.ts";
import { NODE_V8_FLAGS } from "../../cluster/launcher/node_runtime.ts";
import { PACKAGE_HEADER } from "../../lib/text/command.ts";
import { handIn, SOLUTIONS, solvedWork, zipped } from "../course/hand_ins.ts";
import {
  breakDenoConfig,
  fingerprintOf,
  install,
  type Installed,
  outputOf,
  packed,
} from "./installed_package.ts";
import {
  SCRIPT_WARNING,
  testsCommand,
  textAt,
  whileRunning,
  withDashboard,
  writesReport,
} from "./installed_commands.ts";
import { testsRuntimes } from "./installed_application.ts";
import {
  endsWithTest,
  keepsContract,
  runsExamples,
  runsReleasedExamples,
} from "./installed_testing.ts";
import { Http2Client } from "../support/http2_client.ts";
import { withDirectory } from "../support/live_cluster.ts";
import { brokenLinks, pages } from "../support/markdown.ts";
import { filesBelow } from "../support/sources.ts";

const CLIENT_PROGRAM = `
import { DynamoClient } from "dynamo-simulator/client";
const client = new DynamoClient({ nodes: [process.argv[2]] });
await client.put("greeting", "hello");
const { siblings } = await client.get("greeting");
console.log(JSON.stringify(siblings.map(({ value }) => new TextDecoder().decode(value))));
`;

async function runsOtherCommands({ cwd, dynamo, start }: Installed): Promise<void> {
  const run = (line: string) => dynamo(...line.split(" "));
  assert.match(await run("pbs --profile YMMR --trials 1000000 --workers 2"), /YMMR/);
  assert.match(await run("simulate --ops 100"), /trace hash/);
  await Deno.writeTextFile(join(cwd, "empty.csv"), "id,name\n");
  assert.match(await run("kv load empty.csv --key id --url http://127.0.0.1:1"), /^Stored 0 keys/);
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

function runsNode({ start }: Installed): Promise<void> {
  return whileRunning(start("node", "--id", "solo", "--port", "0"), async (task) => {
    const { url, pid } = JSON.parse((await task.untilOutput(/^\{"ready":true.*\}$/m))[0]);
    await textAt(`${url}/kv/key`, { method: "PUT", body: "value" });
    if (Deno.build.os !== "linux") return;
    const commandLine = await Deno.readTextFile(`/proc/${pid}/cmdline`);
    assert.ok(commandLine.split("\0").includes(NODE_V8_FLAGS));
    assert.match(await textAt(`${url}/metrics`), /deno_version="2\.9\.11"/);
    await sendsGoAway(url, pid);
  });
}

/** Stops a node. A busy client of HTTP/2 must get GOAWAY, and no put of it may fail. */
async function sendsGoAway(url: string, pid: number): Promise<void> {
  using client = new Http2Client(url);
  const endUpload = client.beginPut("slow");
  assert.equal(await client.put("first"), 200);
  Deno.kill(pid, "SIGTERM");
  for (let i = 0; !client.hasGoAway; i++) assert.equal(await client.put(`k${i}`), 200);
  assert.equal(await endUpload(), 200);
}

Deno.test("package: Deno's tasks work in a clone that npm has installed and packed", async () => {
  // Other tests share this clone, but they only read its `dist`, which this test does not change.
  const { clone } = await packed();
  await outputOf(clone, "npm", "install", "--ignore-scripts", "--no-audit");
  assert.match(await outputOf(clone, "npx", "--yes", "deno@2.9", "task", "pbs", "-h"), /Usage/);
});

Deno.test("package: it installs as a command, and works with the clone gone", (t) =>
  withDirectory(async (root) => {
    await testsCommand(t, await install(root, (await packed()).file, "global"));
  }));

Deno.test("package: it installs in a project, and works with the clone gone", async (t) => {
  await withDirectory(async (root) => {
    const { file, clone } = await packed();
    const project = await install(join(root, "from file"), file, "project");
    const built = async (folder: string) =>
      (await Array.fromAsync(filesBelow(join(folder, "dist")))).length;
    assert.equal(await built(project.files), await built(clone), "all that is built is packed");
    const before = fingerprintOf(project.files);
    await breakDenoConfig(project);

    await t.step("npm warns of no script", () => {
      assert.doesNotMatch(project.warnings, SCRIPT_WARNING);
    });
    await t.step("dashboard, Node.js client and report", async () => {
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
    await t.step(
      "a node has the launcher's runtime settings, and sends GOAWAY",
      () => runsNode(project),
    );
    await t.step("the other commands run", () => runsOtherCommands(project));
    await t.step("startCluster keeps its contract", () => keepsContract(project));
    await t.step("a test's cluster ends with the test", () => endsWithTest(project));
    await t.step("the examples run", () => runsExamples(project));
    await t.step("so do those of the last release", () => runsReleasedExamples(project));
    await t.step("the manual's links lead to files of the package", async () => {
      const manual = await pages(project.files);
      assert.ok(manual.length > 20);
      assert.deepEqual(brokenLinks(manual, project.files), []);
    });
    await t.step("an application's sockets work in each runtime", (t) => testsRuntimes(t, project));
    await t.step("programs, workers and pages all know that they are the package", async () => {
      const scripts = (await Array.fromAsync(filesBelow(join(project.files, "dist"))))
        .filter((path) => /\.m?js$/.test(path));
      assert.ok(scripts.length > 30);
      for (const path of scripts) {
        const text = (await Deno.readTextFile(path)).replace(/^#!.*\n/, "");
        assert.ok(text.startsWith(PACKAGE_HEADER), path);
      }
    });
    await t.step(
      "the package is unchanged",
      () => assert.equal(fingerprintOf(project.files), before),
    );
  });
});
