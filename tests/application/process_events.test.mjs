// All simulated processes of a run share the `process` object with the test runner. These tests
// check that what one of them does with it affects no other.
import "dynamo-simulator/globals";
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import fs from "node:fs";
import process from "node:process";
import { test } from "node:test";
import { runInThisContext } from "node:vm";
import { simulate } from "dynamo-simulator/simulation";

const run = (program) => simulate({ nodes: 1, strict: true }, program);
const DENO = ["run", "-A", "--no-config", "--node-modules-dir=manual"];

/**
 * Runs a script as a separate program, which is the only way to see how a test runner would exit.
 */
function endOf(script) {
  const file = `script-${process.pid}.mjs`;
  fs.writeFileSync(
    file,
    `import process from "node:process";
    import { fuzz, simulate } from "dynamo-simulator/simulation";
    ${script}`,
  );
  const ended = spawnSync(process.execPath, [...globalThis.Deno ? DENO : [], file]);
  fs.rmSync(file);
  return `${ended.status} ${ended.stderr}`;
}

test("listeners for errors end with their run, and cannot swallow its failure", () => {
  const end = endOf(`import "dynamo-simulator/globals";
    function start() {
      process.on("uncaughtException", () => {}).on("unhandledRejection", () => {});
      for (const type of ["error", "unhandledrejection"]) {
        globalThis.addEventListener?.(type, (event) => event.preventDefault());
      }
    }
    await simulate({ nodes: 1 }, (cluster) => {
      start();
      process.setUncaughtExceptionCaptureCallback(() => {});
      cluster.process("web", start);
      throw new Error("an order is lost");
    });`);
  assert.match(end, /^1 .*an order is lost/s);
});

test("a runner that exits amid a test is told so, and fails if the test is strict", () => {
  const exiting = (call, strict) =>
    endOf(
      `await ${call}({ nodes: 1, strict: ${strict} }, () => (globalThis.Deno ?? process).exit(0));`,
    );
  assert.match(exiting("simulate", false), /^0 .*exits before simulate has ended/);
  assert.match(exiting("fuzz", true), /^1 .*exits before fuzz has ended/);
  const unwrapped = endOf(`const { exit } = globalThis.Deno ?? process;
    await import("dynamo-simulator/globals");
    await simulate({ nodes: 1, strict: true }, () => exit(0));`);
  assert.match(unwrapped, /^1 .*exits before simulate has ended/);
  assert.equal(
    endOf("await simulate({ nodes: 1, strict: true }, () => {}); process.exit();"),
    "0 ",
  );
});

test("listeners for the exit that outlast their run are called, but leave the runner's code alone", () => {
  const end = endOf(`import "dynamo-simulator/globals";
    function start() {
      process.on("exit", () => (console.error("tidied"), process.exit(0)));
      globalThis.addEventListener?.("beforeunload", () => process.exit(0));
    }
    for (let i = 0; i < 12; i++) {
      await simulate({ nodes: 1 }, (cluster) => cluster.process("web", start));
    }
    process.exitCode = 5;`);
  assert.equal(end, `5 ${"tidied\n".repeat(12)}`);
});

const onSignal = (listener) => process.once("SIGTERM", listener);

for (
  const [name, [listen, send]] of Object.entries({
    "process.emit": [onSignal, () => process.emit("SIGTERM")],
    "process.kill": [onSignal, () => process.kill(process.pid)],
    ...globalThis.Deno && {
      "Deno.kill": [
        (listener) => Deno.addSignalListener("SIGTERM", listener),
        () => Deno.kill(Deno.pid, "SIGTERM"),
      ],
    },
  })
) {
  test(`${name} signals the calling process, or all from the function`, async () => {
    const { history } = await run(async (cluster) => {
      const [a, b, c] = ["a", "b", "c"].map((key) =>
        cluster.process(key, () => {
          listen(() => cluster.client().put(key, "saved").then(() => process.exit(0)));
        })
      );
      await b.run(send);
      await cluster.sleep(1_000);
      assert.deepEqual([a.exitCode, b.exitCode, c.exitCode], [null, 0, null]);
      cluster.pause("a", 500);
      send();
      await Promise.all([a.exited(), c.exited()]);
    });
    assert.deepEqual(history.map(({ key }) => key), ["b", "c", "a"]);
  });
}

test("a signal without a listener ends only its process, with the code that a shell gives", () =>
  run(async (cluster) => {
    const killing = (signal) => () => {
      assert.ok(process.kill(process.pid, 0));
      process.on("SIGHUP", assert.fail).off("SIGHUP", assert.fail);
      setTimeout(() => process.kill(process.pid, signal), 1_000);
    };
    const jobs = [9, "SIGHUP"].map((signal) =>
      cluster.process(`job ${signal}`, killing(signal), { restart: true })
    );
    assert.deepEqual(await Promise.all(jobs.map((job) => job.exited())), [137, 129]);
  }));

test("a process removes only its own listeners, and a signal skips one that is down", () =>
  run(async (cluster) => {
    let calls = 0;
    const shared = () => calls++;
    const [a, b] = ["a", "b", "c"].map((name) =>
      cluster.process(name, () => process.on("SIGTERM", shared))
    );
    await a.run(() => process.off("SIGTERM", shared));
    await b.run(() => process.removeAllListeners("SIGTERM"));
    process.emit("SIGTERM");
    cluster.crash("c");
    process.kill(process.pid);
    await cluster.sleep(1);
    assert.equal(calls, 1);
  }));

test("the runner's listener gets a signal only if the run has none, and with a warning", async () => {
  const seen = [];
  const signalling = (start) =>
    run((cluster) => cluster.process("web", start).run(() => process.emit("SIGHUP")));
  const listen = runInThisContext('(listener) => void process.once("SIGHUP", listener)', {
    filename: "node_modules/runner.js",
  });
  listen(() => seen.push("runner"));
  await signalling(() => process.on("SIGHUP", () => seen.push("web")));
  await assert.rejects(signalling(() => {}), /SIGHUP to listeners outside the run/);
  assert.deepEqual(seen, ["web", "runner"]);
});

test("a signal also reaches the function and the application's modules, once if they say so", async () => {
  const seen = [];
  const listen = (name) => process.once("SIGHUP", () => seen.push(name));
  listen("module");
  await run(async (cluster) => {
    listen("function");
    const web = cluster.process("web", () => listen("web"));
    assert.equal(process.listeners("SIGHUP").length, 3);
    await web.run(() => process.kill(process.pid, "SIGHUP"));
    await cluster.sleep(1);
  });
  assert.deepEqual([seen, process.listenerCount("SIGHUP")], [["module", "function", "web"], 0]);
});

test("a run can remove a listener that was added outside it", async () => {
  const remove = () => process.off("uncaughtException", assert.fail);
  for (const program of [remove, (cluster) => cluster.process("web", remove)]) {
    process.on("uncaughtException", assert.fail);
    await run(program);
    assert.ok(!process.listeners("uncaughtException").includes(assert.fail));
  }
});

test("the function can take all listeners away, and put one back", async () => {
  let calls = 0;
  const count = () => calls++;
  process.on("SIGHUP", count);
  await run((cluster) => {
    cluster.process("web", () => process.on("SIGHUP", assert.fail));
    process.removeAllListeners("SIGHUP").on("SIGHUP", count).emit("SIGHUP");
  }).finally(() => process.off("SIGHUP", count));
  assert.equal(calls, 1);
});

if ("Deno" in globalThis) {
  test("Deno's own listeners hear a signal and a dispatched unload, also those of a module", async () => {
    const seen = [];
    const ofModule = () => seen.push("module");
    Deno.addSignalListener("SIGHUP", ofModule);
    addEventListener("unload", ofModule, { once: true });
    await run(async (cluster) => {
      cluster.process(
        "job",
        () => addEventListener("unload", () => seen.push("job"), { once: true }),
      );
      for (let i = 0; i < 2; i++) dispatchEvent(new Event("unload"));
      Deno.kill(Deno.pid, "SIGHUP");
      await cluster.sleep(1);
    }).finally(() => Deno.removeSignalListener("SIGHUP", ofModule));
    assert.deepEqual(seen, ["module", "job", "module"]);
  });
}
