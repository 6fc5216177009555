/**
 * Tests that long-running commands survive a SIGHUP during their start, and the closing of their
 * output.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import { readLines } from "../cluster/launcher/text_lines.ts";
import { askCluster } from "../nodes/process/ask_peers.ts";
import { start } from "../nodes/process/node_under_test.ts";
import { freePorts } from "../nodes/system/ports.ts";
import { isAlive, statusOf, withDirectory } from "../tests/support/live_cluster.ts";
import { until } from "../tests/support/until.ts";
import { PROJECT } from "../tests/support/sources.ts";

const RUN = ["run", "-A", "--cached-only"];
const SIGQUIT_BIT = 4n;

function spawn(...args: string[]): Deno.ChildProcess {
  const streams = { stdin: "null", stdout: "piped", stderr: "piped" } as const;
  const options = { args: [...RUN, ...args], cwd: PROJECT, ...streams };
  const child = new Deno.Command(Deno.execPath(), options).spawn();
  const end = child[Symbol.asyncDispose].bind(child);
  child[Symbol.asyncDispose] = async () => {
    await end();
    for (const stream of [child.stdout, child.stderr]) if (!stream.locked) await stream.cancel();
  };
  return child;
}

/** Waits until the URL answers. Throws if the child process ends first. */
async function untilAnswers(child: Deno.ChildProcess, url: string): Promise<void> {
  await until(`${url} answers`, async () => {
    return await statusOf(url).catch(() => 0) === 200 || !await isAlive(child.pid);
  });
  if (!await isAlive(child.pid)) assert.fail(`it has ended: ${JSON.stringify(await child.status)}`);
}

async function assertStops(child: Deno.ChildProcess): Promise<void> {
  child.kill("SIGINT");
  assert.equal((await child.status).code, 0);
}

/**
 * True once the process listens for SIGHUP. Its mask of caught signals cannot show that directly:
 * Deno catches SIGHUP as soon as a program listens for any signal, and still dies of it. The
 * command listens for SIGQUIT after SIGHUP, so the bit of SIGQUIT is tested.
 */
function catchesHangup(pid: number): boolean {
  const [, mask] = /SigCgt:\s*(\w+)/.exec(Deno.readTextFileSync(`/proc/${pid}/status`)) ?? [];
  return (BigInt(`0x${mask}`) & SIGQUIT_BIT) !== 0n;
}

/**
 * Starts a node in which one module is replaced by a wrapper. `code` sees the original module as
 * `real`, and may override its exports.
 */
function spawnWrapped(
  directory: string,
  module: string,
  code: string,
  flags: string[],
): Deno.ChildProcess {
  const url = import.meta.resolve(`../${module}`);
  const wrapper = `import * as real from "${url}?real"; export * from "${url}?real"; ${code}`;
  const { imports } = JSON.parse(Deno.readTextFileSync(join(PROJECT, "deno.json")));
  const map = join(directory, "imports.json");
  Deno.writeTextFileSync(join(directory, "wrapper.js"), wrapper);
  Deno.writeTextFileSync(map, JSON.stringify({ imports: { ...imports, [url]: "./wrapper.js" } }));
  return spawn(`--import-map=${map}`, "cli/node.ts", "--kv=:memory:", ...flags);
}

Deno.test("cli/node.ts listens for SIGHUP before it loads the node's modules", () =>
  withDirectory(async (directory) => {
    const [port] = freePorts("127.0.0.1", 1);
    const code = 'Deno.kill(Deno.pid, "SIGHUP");';
    await using node = spawnWrapped(directory, "nodes/system/parent_pipe.ts", code, [
      `--port=${port}`,
    ]);
    await untilAnswers(node, `http://127.0.0.1:${port}/health`);
    await assertStops(node);
  }));

const [OLD, NEW] = ["the-old-secret-of-tests", "the-new-secret-of-tests"];

/**
 * Returns wrapper code that changes the secret and sends its own process SIGHUP, just before the
 * function `name` runs.
 */
function reloadingBefore(name: string, file: string, andThen = ""): string {
  return `export async function ${name}(...args) {
    Deno.writeTextFileSync(${JSON.stringify(file)}, "${NEW}");
    await new Promise((resolve) => {
      Deno.addSignalListener("SIGHUP", () => setTimeout(resolve));
      Deno.kill(Deno.pid, "SIGHUP");
      // A listener alone does not keep the process running.
      setTimeout(() => {}, 30_000);
    });
    ${andThen}
    return real.${name}(...args);
  }`;
}

Deno.test("a reload counts that comes while a founder opens its port", () =>
  withDirectory(async (directory) => {
    const [own = "", other] = freePorts("127.0.0.1", 2).map((port) => `http://127.0.0.1:${port}`);
    const file = join(directory, "secret");
    await Deno.writeTextFile(file, OLD, { mode: 0o600 });
    const flags = ["--id=n1", `--peers=n1=${own},n2=${other}`, `--secret-file=${file}`];
    const code = reloadingBefore("listen", file);
    await using node = spawnWrapped(directory, "nodes/process/listen.ts", code, flags);
    await untilAnswers(node, `${own}/health`);
    await until("the node refuses the old secret", async () => {
      return (await askCluster(own, { secret: OLD })).kind === "refused";
    });
    assert.notEqual((await askCluster(own, { secret: NEW })).kind, "refused");
  }));

Deno.test("a reload counts that comes before a node is admitted", () =>
  withDirectory(async (directory) => {
    const file = join(directory, "secret");
    await Deno.writeTextFile(file, OLD, { mode: 0o600 });
    const common = ["--port=0", `--secret-file=${file}`];
    const member = await start(directory, ["--id=n1", ...common]);
    await using running = new AsyncDisposableStack();
    running.defer(async () => void await member.end("SIGINT"));
    const { url, pid } = member.ready;
    const reloadMember = `Deno.kill(${pid}, "SIGHUP");
      const headers = { authorization: "Bearer ${OLD}" };
      while ((await fetch("${url}/membership/transfers", { headers })).status !== 401);`;
    const code = reloadingBefore("admit", file, reloadMember);
    const flags = ["--id=n2", `--join=${url}`, ...common];
    await using node = spawnWrapped(directory, "nodes/process/join.ts", code, flags);
    const line = new Promise<string>((resolve) => void readLines(node.stdout, resolve));
    const ended = node.status.then(() => new Response(node.stderr).text());
    assert.match(await Promise.race([line, ended]), /"ready":true/);
  }));

Deno.test({
  name: "dynamo node starts under a stream of reloads, and has the last token",
  ignore: Deno.build.os !== "linux",
  fn: () =>
    withDirectory(async (directory) => {
      const [port] = freePorts("127.0.0.1", 1);
      const file = join(directory, "token");
      await Deno.writeTextFile(file, "the-first-token-of-tests", { mode: 0o600 });
      const flags = [`--port=${port}`, "--kv=:memory:", `--kv-token-file=${file}`];
      await using dynamo = spawn("cli/dynamo.ts", "node", ...flags);
      await until("the command's own code runs", () => catchesHangup(dynamo.pid));
      await Deno.writeTextFile(`${file}.new`, "the-second-token-of-tests", { mode: 0o600 });
      await Deno.rename(`${file}.new`, file);
      const reloads = setInterval(() => dynamo.kill("SIGHUP"), 2);
      void dynamo.status.then(() => clearInterval(reloads));
      await untilAnswers(dynamo, `http://127.0.0.1:${port}/health`);
      clearInterval(reloads);
      const headers = { authorization: "Bearer the-second-token-of-tests" };
      await until("the node takes the token", async () => {
        const answer = await fetch(`http://127.0.0.1:${port}/kv/absent`, { headers });
        await answer.body?.cancel();
        return answer.status === 404;
      });
      await assertStops(dynamo);
    }),
});

const ONE_NODE = ["--nodes=1", "--n=1", "--r=1", "--w=1"];

for (
  const [program, flags, path] of [
    ["cli/node.ts", ["--kv=:memory:"], "/health"],
    ["main.ts", ["--no-cluster"], "/api/clusters"],
  ] as const
) {
  Deno.test(`${program} serves although nobody reads its output and errors`, () =>
    withDirectory(async (directory) => {
      const [port] = freePorts("127.0.0.1", 1);
      const data = program === "main.ts" ? [`--data=${directory}`] : [];
      await using child = spawn(program, `--port=${port}`, ...flags, ...data);
      await Promise.all([child.stdout.cancel(), child.stderr.cancel()]);
      await untilAnswers(child, `http://127.0.0.1:${port}${path}`);
      await assertStops(child);
    }));
}

Deno.test("cluster runs until it is stopped, although nobody reads its output", async () => {
  await using launcher = spawn("cli/cluster.ts", "--port=0", "--autoscale=1..2", ...ONE_NODE);
  await launcher.stdout.cancel();
  // The autoscaler's line on stderr signals the start, as it comes just before the addresses on
  // stdout.
  let isStarted = false;
  void readLines(launcher.stderr, (line) => isStarted ||= /^autoscal/i.test(line));
  await until("the autoscaler runs", () => isStarted);
  await assertStops(launcher);
});

Deno.test("cluster restarts a node after the reader of its errors has gone", async () => {
  await using launcher = spawn("cli/cluster.ts", "--port=0", "--json", ...ONE_NODE);
  const line = await new Promise<string>((resolve) => void readLines(launcher.stdout, resolve));
  const [{ url, pid }] = JSON.parse(line).nodes;
  await launcher.stderr.cancel();
  Deno.kill(pid, "SIGKILL");
  await until("the node is back, or the launcher has ended", async () => {
    if (!await isAlive(launcher.pid)) return true;
    launcher.kill("SIGUSR2");
    return !await isAlive(pid) && await statusOf(`${url}/health`).catch(() => 0) === 200;
  });
  await untilAnswers(launcher, `${url}/health`);
  await assertStops(launcher);
});
