/**
 * Tests the code paths for Windows and macOS on the current system, and file paths that contain
 * special characters.
 */
import assert from "node:assert/strict";
import type { IncomingMessage } from "node:http";
import { request } from "node:https";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { fileURLToPath } from "node:url";
import { readLines } from "../../cluster/launcher/text_lines.ts";
import { listen } from "../../nodes/process/listen.ts";
import { behaveAsOn, operatingSystem } from "../../nodes/system/operating_system.ts";
import { socketPathIn } from "../../nodes/process/tls_front.ts";
import { CERT, KEY } from "../../nodes/rpc/testing/certificates.ts";
import {
  isAlive,
  processState,
  statusOf,
  withCluster,
  withDirectory,
} from "../support/live_cluster.ts";
import { until } from "../support/until.ts";

const PROJECT = fileURLToPath(new URL("../..", import.meta.url));
const ONE_NODE = { nodes: 1, config: { n: 1, r: 1, w: 1 } };
const ODD_NAME = `-a, b,,'c' "d" %41 #e=f?g $h é日`;

/**
 * Runs Deno in an imitation of Windows. `work` gets the process, and a function that waits for its
 * output.
 */
async function onWindows(
  args: readonly string[],
  work: (
    child: Deno.ChildProcess,
    printed: (pattern: RegExp) => Promise<string[]>,
  ) => Promise<void>,
): Promise<void> {
  const child = new Deno.Command(Deno.execPath(), {
    args: ["run", "-A", "--preload", "./tests/store/as_on_windows.ts", ...args],
    cwd: PROJECT,
    stdin: "piped",
    stdout: "piped",
    stderr: "piped",
  }).spawn();
  let output = "";
  let hasEnded = false;
  const ended = Promise.all(
    [child.stdout, child.stderr].map((stream) =>
      readLines(stream, (line) => output += `${line}\n`)
    ),
  ).then(() => hasEnded = true);
  try {
    await work(child, async (pattern) => {
      await until(`it prints ${pattern}`, () => hasEnded || pattern.test(output));
      return pattern.exec(output) ?? assert.fail(`${pattern} is not in:\n${output}`);
    });
  } finally {
    await child[Symbol.asyncDispose]();
    await ended;
    await child.stdin.close().catch(() => {});
  }
}

Deno.test("Windows: a cluster starts, shows commands of that system, and restarts at Enter", () =>
  withDirectory(async (root) => {
    const data = join(root, "my data");
    const flags = ["--nodes", "3", "--port", "0", "--data", data];
    await onWindows(["cli/cluster.ts", ...flags], async (child, printed) => {
      const [help = ""] = await printed(/^[^]*Ctrl-C/);
      assert.doesNotMatch(help, /warning|kill -|curl -|\\\n/);
      assert.ok(help.includes(`--secret-file "${join(data, "secret")}"`));
      await onWindows(["cli/cluster.ts", ...flags], async (second, printed) => {
        await printed(/another launcher is running a cluster in it/);
        assert.equal((await second.status).code, 2);
      });
      const [, pid] = await printed(/taskkill \/F \/PID (\d+)/);
      Deno.kill(Number(pid), "SIGKILL");
      await printed(/Restart it with: the Enter key/);
      await new Blob(["\r\n"]).stream().pipeTo(child.stdin);
      await printed(/n1 is running again/);
      child.kill("SIGINT");
      assert.equal((await child.status).code, 0);
    });
  }));

Deno.test("Windows: a node pauses without a signal, resumes, and stops in order", async () => {
  using _ = behaveAsOn("windows");
  await withCluster(ONE_NODE, async (cluster) => {
    const { url, pid } = cluster.node("n1");
    await cluster.pause("n1");
    assert.notEqual(await processState(pid as number), "T");
    const waiting = statusOf(`${url}/health`);
    await assert.rejects(fetch(`${url}/health`, { signal: AbortSignal.timeout(300) }), {
      name: "TimeoutError",
    });
    await cluster.resume("n1");
    assert.equal(await waiting, 200);
    await cluster.pause("n1");
    await cluster.restart("n1");
    assert.equal(cluster.node("n1").exit?.code, 0);
    await cluster.pause("n1");
    await cluster.kill("n1");
    assert.equal(cluster.node("n1").state, "killed");
  });
});

Deno.test("Windows: a paused node ends when its launcher is killed", () =>
  withDirectory(async (root) => {
    const program = join(root, "launch.ts");
    const options = JSON.stringify({ ...ONE_NODE, port: 0, dataDir: join(root, "data") });
    await Deno.writeTextFile(
      program,
      `import { launchCluster } from "${import.meta.resolve("../../cluster/launcher/launcher.ts")}";
      const cluster = await launchCluster(${options});
      await cluster.pause("n1");
      console.log("paused " + cluster.node("n1").pid);`,
    );
    await onWindows(["--config=deno.json", program], async (child, printed) => {
      const [, pid] = await printed(/paused (\d+)/);
      child.kill("SIGKILL");
      await child.status;
      await until("the node ends", async () => !await isAlive(Number(pid)));
    });
  }));

for (
  const [system, name, sockets] of [
    ["windows", "data", 0],
    ["darwin", "long".repeat(25), 0],
    ["darwin", "a, %41#é", 1],
  ] as const
) {
  Deno.test(`TLS is served on ${system} with the store in ${name.slice(0, 8)}`, () =>
    withDirectory(async (root) => {
      using _ = behaveAsOn(system);
      const directory = join(root, name);
      await Deno.mkdir(directory);
      const kv = join(directory, "node.sqlite3");
      const { port, close } = await listen(
        { host: "127.0.0.1", tls: { cert: CERT, key: KEY }, kv, log: { warn: assert.fail } },
        0,
        async (asked) => new Response(await asked.text()),
        assert.ifError,
      );
      try {
        const body = "x".repeat(100_000);
        const response = await new Promise<IncomingMessage>((resolve, reject) => {
          const options = { ca: CERT, method: "PUT", agent: false };
          request(`https://localhost:${port.number}/`, options, resolve).on("error", reject).end(
            body,
          );
        });
        assert.equal(await text(response), body);
        // If the temporary directory's path is too long for a Unix socket, no socket is created.
        const expected = socketPathIn(directory) === null ? 0 : sockets;
        assert.equal([...Deno.readDirSync(directory)].length, expected);
      } finally {
        await close();
      }
    }));
}

Deno.test("Windows: PATH is split at semicolons, and a program ends in .exe", () =>
  withDirectory(async (root) => {
    const program = join(root, "find.ts");
    const browser = join(root, "chromium.exe");
    await Deno.writeTextFile(browser, "");
    await Deno.writeTextFile(
      program,
      `import { findChromium } from "${import.meta.resolve("../../tools/find_chromium.ts")}";
      Deno.env.delete("CHROMIUM_PATH");
      Deno.env.set("PATH", ${JSON.stringify(`C:\\Windows;${root}`)});
      console.log("found " + await findChromium());`,
    );
    await onWindows([program], async (_, printed) => {
      assert.equal((await printed(/found (.*)/))[1], browser);
    });
  }));

Deno.test("macOS: the path of a socket has at most 103 bytes", () => {
  using _ = behaveAsOn("darwin");
  assert.equal(socketPathIn(`/${"a".repeat(84)}`)?.length, 103);
  assert.equal(socketPathIn(`/é${"a".repeat(83)}`), null);
});

Deno.test("a word in a printed command reaches the program unchanged", async () => {
  const word = operatingSystem().shellWord(ODD_NAME);
  const { stdout } = await new Deno.Command("sh", { args: ["-c", `printf %s ${word}`] }).output();
  assert.equal(new TextDecoder().decode(stdout), ODD_NAME);
  using _ = behaveAsOn("windows");
  assert.deepEqual(
    ["C:\\data\\secret", "C:\\my data", "kill,cut"].map(operatingSystem().shellWord),
    ["C:\\data\\secret", '"C:\\my data"', '"kill,cut"'],
  );
});

Deno.test("a cluster keeps its data under a path with commas and other signs, behind a link", () =>
  withDirectory(async (root) => {
    await Deno.mkdir(join(root, "real"));
    await Deno.symlink(join(root, "real"), join(root, "link"));
    await withCluster({ ...ONE_NODE, dataDir: join(root, "link", ODD_NAME) }, async (cluster) => {
      const url = `${cluster.node("n1").url}/kv/greeting`;
      await (await fetch(url, { method: "PUT", body: "hello" })).text();
      await cluster.restart("n1");
      assert.equal(await (await fetch(url)).text(), "hello");
    });
    assert.ok(Deno.statSync(join(root, "real", ODD_NAME, "n1", "node.sqlite3")).size > 0);
  }));
