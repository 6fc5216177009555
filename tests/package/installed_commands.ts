/** Checks of the installed command `dynamo`, however it was installed. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { VERSION } from "../../nodes/system/version.ts";
import { untilRunning } from "../dashboard/dashboard_process.ts";
import { whyNoHosts } from "../network/hosts.ts";
import { isAlive } from "../support/live_cluster.ts";
import { runTask, type Task } from "../support/new_machine.ts";
import { until } from "../support/until.ts";
import { fingerprintOf, type Installed, outputOf } from "./installed_package.ts";

export const SCRIPT_WARNING = /warn.*script/i;

export async function textAt(url: string, init?: RequestInit): Promise<string> {
  const answer = await fetch(url, init);
  const text = await answer.text();
  assert.ok(answer.ok, `${url} answers ${text.slice(0, 300)}`);
  return text;
}

export async function whileRunning(task: Task, work: (task: Task) => Promise<void>): Promise<void> {
  try {
    await work(task);
  } finally {
    await task.end();
  }
}

/** Runs `work` with the URL of a node, while the dashboard is up. */
export function withDashboard(
  user: Installed,
  work: (node: string) => Promise<void>,
): Promise<void> {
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

export async function writesReport({ cwd, dynamo }: Installed): Promise<void> {
  await dynamo("experiment", "run", "sibling-explosion", "--out", "report");
  const report = await Deno.readTextFile(join(cwd, "report", "report.html"));
  assert.match(report, /dynamo experiment run sibling-explosion/);
}

/** Checks that signals arrive. They are sent to the command alone, not to its process group. */
async function passesSignalsOn({ start }: Installed): Promise<void> {
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP", "SIGKILL"] as const) {
    const flags = ["--nodes", "1", "--n", "1", "--r", "1", "--w", "1", "--port", "0", "--json"];
    await whileRunning(start("cluster", ...flags), async (task) => {
      const { pid, nodes: [node] } = JSON.parse((await task.untilOutput(/^\{.*\}$/m))[0]);
      assert.equal(pid, task.pid, "the program has replaced the command");
      Deno.kill(task.pid, "SIGUSR2");
      await until("the launcher answers", () => task.stderr().includes("all nodes are running"));
      Deno.kill(task.pid, signal);
      assert.equal((await task.ended).code, signal === "SIGKILL" ? 137 : 0, task.stderr());
      await until("all have ended", async () => !await isAlive(pid) && !await isAlive(node.pid));
    });
  }
}

/** The value is larger than a pipe, whose reader starts late. */
async function waitsForReader({ cwd, files }: Installed, node: string): Promise<void> {
  await textAt(`${node}/kv/large`, { method: "PUT", body: "x".repeat(200_000) });
  const line = '"$0" kv get large --url "$1" | (sleep 2; wc -c)';
  const bytes = await outputOf(cwd, "sh", "-c", line, join(files, "dist", "dynamo.js"), node);
  assert.equal(Number(bytes), 200_000);
}

/** Sends SIGHUP all the time from the moment that Deno has replaced the command. */
function startsUnderReloads({ start }: Installed): Promise<void> {
  return whileRunning(start("node", "--id", "solo", "--port", "0"), async (task) => {
    await until("Deno runs", () => Deno.readLinkSync(`/proc/${task.pid}/exe`).endsWith("/deno"));
    await until("the node is ready", () => {
      Deno.kill(task.pid, "SIGHUP");
      return task.stdout().includes('"ready":true');
    });
  });
}

/** Runs the command as the first process of a container. SIGTERM must end it. */
function endsAsFirstProcess({ cwd, files }: Installed): Promise<void> {
  const childOf = (pid: number) => +Deno.readTextFileSync(`/proc/${pid}/task/${pid}/children`);
  const args = ["-rpf", join(files, "dist", "dynamo.js"), "simulate", "--ops", "1000000"];
  return whileRunning(runTask("unshare", { args, cwd, env: {} }), async (task) => {
    await until("Deno runs as a child", () => childOf(task.pid) && childOf(childOf(task.pid)));
    Deno.kill(childOf(task.pid), "SIGTERM");
    assert.equal((await task.ended).code, 143, task.stderr());
  });
}

/** Runs the test steps for a globally installed `dynamo`. */
export async function testsCommand(t: Deno.TestContext, user: Installed): Promise<void> {
  const before = fingerprintOf(user.files);
  await t.step("npm warns of no script", () => assert.doesNotMatch(user.warnings, SCRIPT_WARNING));
  await t.step("in an empty directory: dashboard, load and report", async () => {
    assert.equal(await user.dynamo("--version"), `${VERSION}\n`);
    await withDashboard(user, async (node) => {
      assert.match(await user.dynamo("load", node, "--keys=5", "--operations=50"), /get \.+:/);
      await waitsForReader(user, node);
    });
    await writesReport(user);
  });
  await t.step("signals arrive, and no process is left", () => passesSignalsOn(user));
  await t.step({
    name: "a reload does not end a node that is starting",
    ignore: Deno.build.os !== "linux",
    fn: () => startsUnderReloads(user),
  });
  await t.step({
    name: "SIGTERM ends the first process of a container",
    ignore: await whyNoHosts() !== null,
    fn: () => endsAsFirstProcess(user),
  });
  await t.step("the package is unchanged, and has the licences of its libraries", async () => {
    assert.equal(fingerprintOf(user.files), before);
    const text = await Deno.readTextFile(join(user.files, "dist", "THIRD_PARTY_LICENSES.txt"));
    for (const name of ["hono", "preact", "d3-scale", "@fontsource/ibm-plex-mono"]) {
      assert.match(text, new RegExp(`^${name} \\d`, "m"));
    }
  });
}
