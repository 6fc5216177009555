// Tests that an exit ends only its own simulated process, and that each process can clean up after
// itself.
import "dynamo-simulator/globals";
import assert from "node:assert/strict";
import fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import process, { exit } from "node:process";
import { test } from "node:test";
import { fuzz, simulate } from "dynamo-simulator/simulation";
import cron from "node-cron";

const run = (program) => simulate({ nodes: 1, strict: true }, program);

for (
  const [name, end] of Object.entries({
    exit,
    "process.exit": process.exit,
    ...globalThis.Deno && { "Deno.exit": Deno.exit },
  })
) {
  test(`${name} ends its process, whose catch and finally change nothing`, async () => {
    const lock = fs.mkdtempSync(join(tmpdir(), "lock-"));
    const { history } = await run(async (cluster) => {
      const client = cluster.client();
      const job = cluster.process("job", async () => {
        try {
          await client.put("order", "7");
          end(0);
        } catch {
          client.put("caught", "");
          end(1);
        } finally {
          fetch(`${cluster.urls[0]}/kv/finally`, { method: "PUT", body: "" });
          fs.rmdirSync(lock);
        }
      });
      assert.deepEqual([job.exitCode, await job.exited(), job.exitCode], [null, 0, 0]);
      await cluster.settle();
      await assert.rejects(job.run(() => {}), { code: "exited", exitCode: 0 });
      assert.ok(cluster.nowMs < 1_000, "settle() has waited for it");
      await cluster.restart("job");
    });
    assert.deepEqual(history.map(({ key }) => key), ["order", "order"]);
    fs.rmdirSync(lock);
  });

  test(`${name} fails the seed outside a process, and with a code other than 0`, async () => {
    const caught = (code) => () => Promise.resolve(code).then(end).catch(() => {});
    await assert.rejects(run(caught(0)), /called exit\(0\) outside a process/);
    await assert.rejects(
      run((cluster) => cluster.process("job", caught(3)).exited()),
      /Process job has exited with code 3.*restart: true }$/,
    );
  });
}

test("with restart, a process starts again until it exits with 0", async () => {
  const runnersCode = process.exitCode;
  await run(async (cluster) => {
    const ends = [
      () => process.nextTick(() => process.exit(2)),
      () => (process.exitCode = 1, process.exit()),
      () => process.exit(),
    ];
    const job = cluster.process("job", () => setTimeout(ends.shift(), 10), { restart: true });
    assert.deepEqual([await job.exited(), await job.exited(), await job.exited()], [2, 1, 0]);
    await cluster.sleep(60_000);
  });
  assert.equal(process.exitCode, runnersCode);
});

test("a loop that catches its exit comes to rest", () =>
  run((cluster) =>
    cluster.process("job", async () => {
      for (;;) await Promise.resolve(0).then(process.exit).then(() => cluster.sleep(1), () => {});
    }).exited()
  ));

test("a process's listener for a signal ends with it", async () => {
  const count = process.listenerCount("SIGUSR2");
  await run(async (cluster) => {
    const web = cluster.process("web", () => process.on("SIGUSR2", () => process.exit(0)));
    await assert.rejects(web.run(() => process.emit("SIGUSR2")), { code: "exited" });
    assert.equal(process.listenerCount("SIGUSR2"), count);
  });
});

test("onEnd runs at each end of a process, before its next start, and sends nothing", async () => {
  const seen = [];
  const { history } = await run(async (cluster) => {
    const cleanUp = (name) => () => (seen.push(name), cluster.client().put("saved", ""));
    cluster.onEnd(cleanUp("function"));
    const job = cluster.process("job", () => (seen.push("start"), cluster.onEnd(cleanUp("end"))));
    await cluster.restart("job");
    await job.run(() => process.exit(0)).catch(() => cluster.sleep(1));
    assert.equal(seen.join(), "start,end,start,end");
    await cluster.restart("job");
  });
  assert.deepEqual([seen.slice(4), history], [["start", "function", "end"], []]);
  await assert.rejects(run((cluster) => cluster.onEnd(() => assert.fail("in onEnd"))), /in onEnd/);
});

test("a worker on node-cron passes with a clean-up, and is told of it otherwise", async () => {
  const worker = (cleansUp) =>
    fuzz({ seeds: 5, nodes: 3, strict: true }, async (cluster) => {
      cluster.process("worker", () => {
        const task = cron.schedule("* * * * * *", () => cluster.client().put("beat", "1"));
        if (cleansUp) cluster.onEnd(() => task.destroy());
      });
      await cluster.sleep(6_000);
      await cluster.settle();
    });
  await worker(true);
  await assert.rejects(worker(false), /Seed 1 passed, and then failed[^]*module[^]*cluster.onEnd/);
});

test("a process that exits with an error again and again is warned of", async () => {
  const { warnings } = await fuzz({ seeds: 3, nodes: 1, kinds: [] }, async (cluster) => {
    for (const code of [0, 1]) {
      const start = () => void cluster.client().put("k", "v").then(() => process.exit(code));
      await cluster.process(`job ${code}`, start, { restart: true }).exited();
    }
    await cluster.sleep(1_000);
  });
  assert.match(warnings.join("|"), /^Process job 1 was exiting and restarting[^|]*$/);
});

test("an exit calls the process's own listeners, and loses what is not written yet", async () => {
  const folder = fs.mkdtempSync(join(tmpdir(), "exit-"));
  const at = (name) => join(folder, name);
  const ofRunner = () => fs.writeFileSync(at("runner"), "");
  process.on("exit", ofRunner);
  await run((cluster) =>
    cluster.process("job", async () => {
      const [stream, fd] = [fs.createWriteStream(at("stream")), fs.openSync(at("finally"), "w")];
      process.once("exit", (code) => fs.writeFileSync(at("listener"), `code ${code}`));
      await cluster.sleep(1);
      fs.promises.writeFile(at("promise"), "lost");
      stream.end("lost");
      try {
        exit(0);
      } finally {
        fs.writeSync(fd, "lost");
      }
    }).exited()
  );
  process.off("exit", ofRunner);
  const found = fs.readdirSync(folder).sort().map((name) => `${name}=${fs.readFileSync(at(name))}`);
  fs.rmSync(folder, { recursive: true });
  assert.deepEqual(found, ["finally=", "listener=code 0", "stream="]);
});

test("a log that one process has opened serves the others after its exit", async () => {
  const folder = fs.mkdtempSync(join(tmpdir(), "exit-"));
  let log;
  await run(async (cluster) => {
    for (const name of ["a", "b"]) {
      await cluster.process(name, async () => {
        await cluster.sleep(1);
        log ??= fs.createWriteStream(join(folder, "log"));
        await new Promise((written) => log.write(name, written));
        if (name === "a") log.write("lost");
        process.exit(0);
      }).exited();
    }
  });
  await new Promise((closed) => log.close(closed));
  assert.equal(fs.readFileSync(join(folder, "log"), "utf8"), "ab");
  fs.rmSync(folder, { recursive: true });
});

test("after its exit, a process can read a file, but not empty it or change its mode", async () => {
  const folder = fs.mkdtempSync(join(tmpdir(), "exit-"));
  const file = join(folder, "state");
  fs.writeFileSync(file, "kept", { mode: 0o600 });
  let read;
  const acts = [
    () => process.exit(0),
    () => fs.openSync(file, "w"),
    () => fs.promises.open(file, fs.constants.O_WRONLY | fs.constants.O_TRUNC),
    () => globalThis.Deno?.open(file, { write: true, truncate: true }),
    () => fs.chmodSync(file, 0o644),
    async () => read = await fs.promises.readFile(file, "utf8"),
  ];
  await run((cluster) =>
    cluster.process("job", async () => {
      for (const act of acts) await Promise.resolve().then(act).catch(() => {});
    })
  );
  assert.deepEqual([read, fs.statSync(file).mode & 0o777], ["kept", 0o600]);
  fs.rmSync(folder, { recursive: true });
});
