// Tests real work during a simulated run. A run reports work that virtual time does not wait for,
// and finishes other work in a fixed order.
import "dynamo-simulator/globals";
import assert from "node:assert/strict";
import { AsyncResource } from "node:async_hooks";
import { execFile, execFileSync } from "node:child_process";
import fs from "node:fs";
import http from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { promisify } from "node:util";
import { fuzz, simulate } from "dynamo-simulator/simulation";

const ONE = { nodes: 1 };
const RACE = /Seed 1 has raced with real work: .* the code at .*races.test.mjs:\d+ waited/;
const child = () => promisify(execFile)("true");
const warningsOf = async (run) => (await simulate(ONE, run)).warnings;

function withPath(name, use) {
  test(name, async () => {
    const folder = fs.mkdtempSync(join(tmpdir(), "races-"));
    await use(join(folder, "file")).finally(() => fs.rmSync(folder, { recursive: true }));
  });
}

/**
 * Starts work outside the run that ends only after virtual time has passed, however fast the
 * machine is.
 */
function outside() {
  let release;
  const ended = new Promise((resolve) => release = resolve).then(child);
  return { ended, release };
}

test("real work is no race while no virtual time passes", async () => {
  const warnings = await warningsOf(async (cluster) => {
    await cluster.sleep(100);
    await child().then(child);
    await cluster.client().put("k", `${Date.now()}`);
    await new Promise((done) => execFile("true", () => setTimeout(done, 1)));
  });
  assert.deepEqual(warnings, []);
});

test("real work that a timer has overtaken is a race, with its place", async () => {
  for (
    const call of [
      () => Date.now(),
      (cluster) => cluster.sleep(1),
      (cluster) => cluster.client().get("k"),
    ]
  ) {
    const { ended, release } = outside();
    const warnings = await warningsOf((cluster) =>
      Promise.all([ended.then(() => call(cluster)), cluster.sleep(1_000).then(release)])
    );
    assert.match(warnings.join(), RACE);
  }
});

withPath("virtual time does not wait for a pipe or a watcher", async (path) => {
  execFileSync("mkfifo", [path]);
  const { value } = await simulate(ONE, async (cluster) => {
    // The watcher gets its own file, because Deno's watcher opens what it watches, and would block
    // on the pipe.
    fs.writeFileSync(`${path}.watched`, "");
    const [read, watcher] = [fs.promises.readFile(path, "utf8"), fs.watch(`${path}.watched`)];
    await cluster.sleep(1_000);
    watcher.close();
    await promisify(execFile)("sh", ["-c", 'printf tea > "$0"', path]);
    return await read;
  });
  assert.equal(value, "tea");
});

withPath("calls on files take effect in their order", async (path) => {
  await simulate(ONE, async () => {
    for (let i = 0; i < 500; i++) {
      const { mkdir, rmdir } = fs.promises;
      await Promise.all([mkdir(path), assert.rejects(mkdir(path)), rmdir(path)]);
    }
  });
});

withPath("a loop that polls a file does not stop the clock", async (path) => {
  const warnings = await warningsOf(async () => {
    setTimeout(() => fs.writeFileSync(path, ""), 50);
    while (!await promisify(fs.exists)(path));
  });
  assert.match(warnings.join("|"), /^Seed 1 has waited 10,000 times in a row[^|]*$/);
});

withPath("a module's log outlasts crashes and runs", async (path) => {
  const log = fs.createWriteStream(path);
  await new Promise((opened) => log.on("ready", opened));
  let lines = 0;
  await fuzz({ seeds: 20, kinds: ["crash"], strict: true }, async (cluster) => {
    cluster.process("shop", async () => {
      for (const key of ["a", "b", "c", "d"]) {
        log.write(`${++lines}\n`);
        await cluster.client().put(key, "v");
      }
    });
    await cluster.sleep(100);
    await cluster.settle();
  });
  await new Promise((closed) => log.close(closed));
  assert.equal(fs.readFileSync(path, "utf8").split("\n").length, lines + 1);
});

/**
 * Calls `act` after a run's last turns of the event loop. It is bound outside all runs, so it uses
 * the real `setImmediate`.
 */
const afterRun = AsyncResource.bind(async (act) => {
  for (let turn = 0; turn < 4; turn++) await new Promise(setImmediate);
  act();
});

/**
 * Returns a program whose request times out, because the server's handler does not finish until the
 * run has ended.
 */
const overtaken = (check) => async (cluster) => {
  let release;
  const ended = new Promise((resolve) => release = resolve);
  cluster.onEnd(() => afterRun(release));
  const serve = (_, answer) => ended.then(() => answer.end());
  cluster.process("web", () => http.createServer(serve).listen(3000));
  await fetch("http://localhost:3000", { signal: AbortSignal.timeout(5_000) }).catch(check);
};

test("a race begins the error of its seed, and fails a strict test", async () => {
  const message = new RegExp(`^${RACE.source}.*\n\nno answer`);
  for (const [call, options] of [[simulate, ONE], [fuzz, { ...ONE, seeds: 1, kinds: [] }]]) {
    await assert.rejects(call(options, overtaken(() => assert.fail("no answer"))), { message });
    await assert.rejects(call({ ...options, strict: true }, overtaken(() => {})), RACE);
  }
});

test("a process that fails when its run is over has raced", async () => {
  for (const isAwaited of [true, false]) {
    const late = (cluster) => {
      const ended = new Promise((resolve) => cluster.onEnd(() => afterRun(resolve)));
      cluster.process("job", () => {
        const failing = ended.then(assert.fail);
        return isAwaited && failing;
      });
    };
    await assert.rejects(simulate({ ...ONE, strict: true }, late), /Seed 1 has raced/);
  }
});
