/** Tests what `admin export` writes and prints, and how it creates its file. */
import { deepEqual, equal, match, notEqual, ok, rejects } from "node:assert/strict";
import { Buffer } from "node:buffer";
import fs from "node:fs";
import { gunzipSync, gzipSync } from "node:zlib";
import { findMembers } from "../../../cluster/client/members.ts";
import { withDirectory } from "../../../tests/support/live_cluster.ts";
import type { Access } from "../access.ts";
import { exportCluster, type ExportFlags } from "./export.ts";
import { ExportReader, ExportText } from "./file_format.ts";
import { openInput, writeOutput } from "./files.ts";
import { DOWN, known, record, replacing, ScriptedMembers } from "./members_under_test.ts";
import { VERSION } from "../../../nodes/system/version.ts";

/**
 * Replaces the process's output streams, signal listeners and exit with fakes that record what
 * happens.
 */
function capturing() {
  const stack = new DisposableStack();
  const seen = {
    stdout: "",
    stderr: "",
    interrupt: () => {},
    exit: Promise.withResolvers<unknown>(),
  };
  for (const name of ["stdout", "stderr"] as const) {
    // The fake stream takes only 50 bytes at a time, as a real one may take fewer bytes than it is
    // given.
    const writeSync = (bytes: Uint8Array) => {
      seen[name] += new TextDecoder().decode(bytes.subarray(0, 50));
      return Math.min(50, bytes.length);
    };
    stack.use(replacing(Deno[name], "writeSync", writeSync));
    stack.use(replacing(Deno[name], "write", (bytes) => Promise.resolve(writeSync(bytes))));
  }
  // Each stream gets its own fake inode, as the test runner's stdout and stderr may be the same
  // stream.
  const inode = (fd: number) => ({ dev: -1, ino: fd }) as fs.Stats;
  stack.use(replacing(fs, "fstatSync", inode as typeof fs.fstatSync));
  stack.use(replacing(Deno, "addSignalListener", (_, listener) => seen.interrupt = listener));
  stack.use(replacing(Deno, "exit", seen.exit.resolve as typeof Deno.exit));
  return Object.assign(seen, { [Symbol.dispose]: () => stack.dispose() });
}

const SETTINGS = { mode: "dvv", siblingsMax: 9, siblingBytesMax: 99 } as const;

interface Case {
  readonly ids?: readonly string[];
  readonly clusterId?: string;
  readonly ready?: boolean;
  readonly claimed?: boolean;
  readonly flags?: Omit<ExportFlags, "out">;
  readonly hasSecret?: boolean;
  readonly records?: readonly object[];
  /** The records that n1 cannot read. */
  readonly damaged?: readonly { position: string; key: string }[];
  /** The parts of the ring that are complete on n1. By default, the whole ring is. */
  readonly complete?: readonly { start: string; end: string }[];
  /** Produces the answer to every status request after the first. */
  readonly later?: (status: object) => Promise<object>;
}

/** Exports a cluster of which only n1 answers. */
async function exported(out: string, given: Case = {}) {
  const { ids = ["n1"], ready = true, claimed = false, hasSecret = true } = given;
  const { damaged = [], complete } = given;
  // The reader waits a while for a gap to close, and only answers advance the scripted clock.
  const page = {
    records: given.records ?? [record("1")],
    damaged,
    ...complete && { complete, ms: 300 },
  };
  using members = new ScriptedMembers(({ id }) => id === "n1" ? page : { failure: DOWN });
  const status = {
    id: "n1",
    cluster: "c",
    clusterId: given.clusterId,
    version: VERSION,
    memberStatus: "member",
    reapingEra: 0,
    ready,
    claimed,
    config: { n: 3, r: 2, w: 2, pr: 0, pw: 0, ...SETTINGS },
    ringVersion: "",
    recovery: { status: "settled", waitingFor: [] },
    members: ids.map((id) => known(id)),
    keys: 1,
    bytesOnDisk: null,
    hints: {},
    peers: {},
    antiEntropy: { ready: true },
    warnings: ["it is claimed"],
    warningCodes: ["claimed"],
  };
  let asked = 0;
  const access = {
    timeoutMs: members.timeoutMs,
    urls: ["http://n1"],
    flags: [],
    members() {
      equal(hasSecret, true, "this needs the secret");
      return findMembers(this as unknown as Access, ["http://n1"]);
    },
    ask(url: string, route: string, question = {}) {
      if (route === "GET /ring") return Promise.resolve({ ranges: [] });
      if (url !== "http://n1" || route !== "GET /status") return members.ask(url, route, question);
      return asked++ > 0 && given.later ? given.later(status) : Promise.resolve(status);
    },
  };
  using seen = capturing();
  equal(await exportCluster(access as unknown as Access, { out, ...given.flags }), 0);
  return { stdout: seen.stdout, stderr: seen.stderr.replace(/^.*\r.\[K/s, "") };
}

/**
 * Fakes `Deno.stdin`. The real input must stay untouched, as the mutation tester sends its commands
 * there.
 */
const readingInput = (read: typeof Deno.stdin.read) =>
  replacing(Deno, "stdin", { read } as typeof Deno.stdin);

const namesIn = (directory: string) => [...Deno.readDirSync(directory)].map(({ name }) => name);

Deno.test("export: standard output has only the data, and a file leaves it to the result", async () => {
  const { stdout, stderr } = await exported("-");
  const [head, line, end, ...rest] = stdout.trimEnd().split("\n").map((text) => JSON.parse(text));
  deepEqual(
    [head.format, head.version, head.cluster, head.siblingsMax],
    ["dynamo-export", 1, "c", 9],
  );
  deepEqual(line, { key: "1", siblings: record("1").siblings });
  deepEqual([end.end, end.keys, end.unreachable, rest], [true, 1, [], []]);
  equal(stderr, "Exported 1 key.\n");
  equal(
    (await exported("-", { flags: { json: true } })).stderr,
    '{"keys":1,"unreachable":[],"liveKeys":1,"deletedKeys":0}\n',
  );
  await withDirectory(async (directory) => {
    const out = `${directory}/file`;
    deepEqual(await exported(out), { stdout: `Exported 1 key to ${out}.\n`, stderr: "" });
  });
  await rejects(exported("-", { hasSecret: false }), /needs the secret/);
});

Deno.test("export: it warns of members that it missed, and of a lone node that is not ready", async () => {
  const { stdout, stderr } = await exported("-", { ids: ["n1", "n2"], ready: false });
  match(stdout, /"unreachable":\["n2"\]/);
  match(
    stderr,
    /^warning: n2 was not read completely: it is down\nwarning: only writes with W of 2 or more/,
  );
  match((await exported("-", { ready: false })).stderr, /^warning: it is claimed\n/);
});

Deno.test("export: --complete keeps the export of another cluster, and a plain one warns", () =>
  withDirectory(async (directory) => {
    const [out, flags] = [`${directory}/file`, { complete: true }];
    for (const _ of [1, 2]) equal((await exported(out, { flags, clusterId: "old" })).stderr, "");
    const earlier = await Deno.readTextFile(out);
    await rejects(exported(out, { flags, clusterId: "new" }), /id old, and this one has new/);
    equal(await Deno.readTextFile(out), earlier);
    match((await exported(out, { clusterId: "new" })).stderr, /^warning: .* was an export of/);
  }));

Deno.test("export: --complete fails without a member, or for a node that another cluster claims", () =>
  withDirectory(async (directory) => {
    const [out, flags] = [`${directory}/file`, { complete: true }];
    await exported(out, { flags });
    const earlier = await Deno.readTextFile(out);
    await rejects(exported(out, { flags, ids: ["n1", "n2"] }), {
      kind: "failed",
      message: "the export would not be complete: n2 was not read completely: it is down",
    });
    await rejects(exported(out, { flags, ready: false, claimed: true }), /complete: n1 is claimed/);
    deepEqual([namesIn(directory), await Deno.readTextFile(out)], [["file"], earlier]);
  }));

Deno.test("export: --complete keeps the earlier file if a record is lost meanwhile", () =>
  withDirectory(async (directory) => {
    const [out, flags] = [`${directory}/file`, { complete: true }];
    const later = (status) => Promise.resolve({ ...status, warningCodes: ["record-lost"] });
    match((await exported(out, { flags, later })).stderr, /^warning: damaged records were given/);
    const earlier = await Deno.readTextFile(out);
    await rejects(exported(out, { flags, later }), /given up, and .* may have writes/);
    deepEqual([namesIn(directory), await Deno.readTextFile(out)], [["file"], earlier]);
    equal((await exported(out, { flags, later: () => Promise.reject(DOWN) })).stderr, "");
  }));

Deno.test("export: a restore while it runs is told, and keeps the earlier file", () =>
  withDirectory(async (directory) => {
    const out = `${directory}/file`;
    const text = new ExportText();
    const head = {
      cluster: "c",
      startedAt: "2001-01-01T00:00:00.000Z",
      reapingEra: 3,
      ...SETTINGS,
    };
    const earlier = text.head(head) + text.records([record("2")]) + text.end();
    await Deno.writeTextFile(out, earlier);
    const later = (status: object) =>
      Promise.resolve({ ...status, restore: { name: "r", era: 1e15 } });
    const { stdout, stderr } = await exported(out, { flags: { json: true }, later });
    match(stderr, /^warning: the cluster was restored during the export/);
    equal(await Deno.readTextFile(JSON.parse(stdout).kept.file), earlier);
  }));

Deno.test("export: a key that damage or a missing disk may explain keeps the earlier file", () =>
  withDirectory(async (directory) => {
    const out = `${directory}/file`;
    const text = new ExportText();
    // The file is so old that a delete and its reaping could explain why key 2 is gone.
    const head = { cluster: "c", startedAt: "2001-01-01T00:00:00.000Z", ...SETTINGS };
    const earlier = text.head(head) + text.records([record("2")]) + text.end();
    const keptBy = async (given: Case) => {
      await Deno.writeTextFile(out, earlier);
      const { stdout } = await exported(out, { ...given, flags: { json: true, partial: true } });
      const { kept } = JSON.parse(stdout);
      return kept && await Deno.readTextFile(kept.file);
    };
    const reporting = (fields: object): Case => ({
      later: (status) => Promise.resolve({ ...status, ...fields }),
    });
    const damaged = [{ position: record("2").position, key: "2" }];
    equal(await keptBy({}), undefined);
    equal(await keptBy({ damaged }), earlier);
    // With W=2, a write may be on only the two members that are down.
    equal(await keptBy({ ids: ["n1", "n2"] }), undefined);
    equal(await keptBy({ ids: ["n1", "n2", "n3"] }), earlier);
    equal(await keptBy(reporting({ warningCodes: ["record-lost"] })), earlier);
    equal(await keptBy(reporting({ recovery: { doubtful: { ranges: 1 } } })), earlier);
    // The file that the export has just written lacks the key too, so nothing more is kept.
    const again = await exported(out, { damaged, flags: { json: true, partial: true } });
    equal(JSON.parse(again.stdout).kept, undefined);

    await Deno.writeTextFile(out, earlier);
    match((await exported(out, { damaged, flags: { partial: true } })).stderr, /with --key/);

    // No reaping explains why a recent file has more keys, but members that are down do.
    const recent = new ExportText();
    const recentHead = recent.head({ ...head, startedAt: new Date().toISOString() });
    await Deno.writeTextFile(
      out,
      recentHead + recent.records([record("1"), record("2")]) + recent.end(),
    );
    const { stderr } = await exported(out, {
      ids: ["n1", "n2", "n3"],
      later: (status) => Promise.resolve({ ...status, config: { tombstoneGraceMs: 86_400_000 } }),
    });
    match(stderr, /writes or deletes of 1 key that this export lacks, perhaps through/);
  }));

Deno.test("export: a compressed file is kept whenever the new export may lack keys", () =>
  withDirectory(async (directory) => {
    const out = `${directory}/file`;
    const earlier = gzipSync("an export");
    const keptBy = async (given: Case) => {
      await Deno.writeFile(out, earlier);
      const { stdout } = await exported(out, { ...given, flags: { json: true, partial: true } });
      const { kept } = JSON.parse(stdout);
      return kept && gunzipSync(await Deno.readFile(kept.file)).toString();
    };
    equal(await keptBy({}), undefined);
    equal(await keptBy({ damaged: [{ position: record("2").position, key: "2" }] }), "an export");
    const lowerRanges = [{ start: record("0").position, end: record("2").position }];
    equal(await keptBy({ complete: lowerRanges }), "an export");
    equal(await keptBy({ ids: ["n1", "n2", "n3"] }), "an export");
  }));

Deno.test("export: it warns when it replaces a file that it cannot compare", () =>
  withDirectory(async (directory) => {
    const out = `${directory}/file`;
    const isWarned = async () =>
      /could not be read as an export/.test((await exported(out)).stderr);
    equal(await isWarned(), false, "no file");
    equal(await isWarned(), false, "an export");
    await Deno.writeTextFile(out, "");
    equal(await isWarned(), false, "an empty file");
    await Deno.writeFile(out, gzipSync("an export"));
    equal(await isWarned(), true, "a compressed file");
  }));

Deno.test("export: a file is private, and is synced before and after it gets its name", () =>
  withDirectory(async (directory) => {
    using _seen = capturing();
    const [out, link] = [`${directory}/file`, `${directory}/link`];
    await Deno.writeTextFile(out, "earlier");
    await Deno.symlink(out, link);
    const steps: string[] = [];
    const { sync, close } = Deno.FsFile.prototype;
    using _sync = replacing(Deno.FsFile.prototype, "sync", function (this: Deno.FsFile) {
      steps.push(
        `sync of a ${this.statSync().isFile ? "file" : "directory"}: ${Deno.readTextFileSync(out)}`,
      );
      return sync.call(this);
    });
    using _close = replacing(Deno.FsFile.prototype, "close", function (this: Deno.FsFile) {
      steps.push("close");
      close.call(this);
    });
    await writeOutput(link, (write) => write("later"));
    const [file, name] = ["sync of a file: earlier", "sync of a directory: later"];
    // The last file to be closed is the lock.
    deepEqual(steps, [file, "close", name, "close", "close"]);
    deepEqual([Deno.statSync(out).mode! & 0o777, Deno.lstatSync(link).isSymlink], [0o600, true]);
  }));

Deno.test("export: a failure or Ctrl-C leaves the earlier file, and nothing else", () =>
  withDirectory(async (directory) => {
    using seen = capturing();
    const out = `${directory}/file`;
    await Deno.writeTextFile(out, "earlier");
    const failing = writeOutput(out, (write) => write("half").then(() => Promise.reject(DOWN)));
    await rejects(failing, /it is down/);
    deepEqual(namesIn(directory), ["file"]);
    const idle = seen.interrupt = () => {};
    const interrupted = writeOutput(out, async () => {
      match(namesIn(directory).sort().join(), /^file,(file\.\w{8}\.partial),\1\.lock$/);
      notEqual(seen.interrupt, idle);
      seen.interrupt();
      equal(await seen.exit.promise, 130);
      deepEqual(namesIn(directory), ["file"]);
    });
    await rejects(interrupted, {
      kind: "failed",
      message: `cannot write ${out}: No such file or directory`,
    });
    equal(await Deno.readTextFile(out), "earlier");
  }));

Deno.test("export: the next one removes the file of a killed export, and of no other", () =>
  withDirectory(async (directory) => {
    using seen = capturing();
    const program = `import { writeOutput } from "${import.meta.resolve("./files.ts")}";
      await writeOutput(Deno.args[0], async (write) => {
        await write("half");
        console.log("begun");
        await Deno.stdin.read(new Uint8Array(1));
      });`;
    const begin = async (name: string) => {
      const args = ["eval", "--no-lock", program, `${directory}/${name}`];
      const child = new Deno.Command(Deno.execPath(), { args, stdin: "piped", stdout: "piped" })
        .spawn();
      for await (const _ of child.stdout) break;
      return child;
    };
    await using running = await begin("tuesday");
    await using killed = await begin("monday");
    killed.kill("SIGKILL");
    await Promise.all([killed.status, killed.stdin.close()]);
    // Exports of 0.6.0 and earlier take no lock, so such a file may still be written.
    const unlocked = "tuesday.0123abcd.partial";
    const usersOwn = "rest.20270105.partial";
    for (const name of [unlocked, usersOwn]) Deno.writeTextFileSync(`${directory}/${name}`, "");

    await writeOutput(`${directory}/tuesday`, (write) => write("whole"));
    await running.stdin.close();
    ok((await running.status).success);
    deepEqual(namesIn(directory).sort(), [usersOwn, "tuesday", unlocked]);
    const warnings = seen.stderr.trim().split("\n");
    equal(warnings.length, 2);
    match(warnings[0], /^warning: removed .*monday\.\w{8}\.partial, which a killed export left/);
    match(warnings[1], /0123abcd\.partial is an unfinished export\. Delete it/);
  }));

Deno.test("export: it writes into a pipe, and says which output cannot be written", () =>
  withDirectory(async (directory) => {
    using _seen = capturing();
    const pipe = `${directory}/pipe`;
    await new Deno.Command("mkfifo", { args: [pipe] }).output();
    using reader = await Deno.open(pipe, { read: true, write: true });
    await writeOutput(pipe, (write) => write("data"));
    equal(Deno.statSync(pipe).isFifo, true);
    // One more byte is written, so that the read below cannot block forever.
    await reader.write(new Uint8Array(1));
    equal(await reader.read(new Uint8Array(9)), 5);
    await rejects(writeOutput(`${directory}/none/file`, (write) => write("")), { kind: "refused" });
    using _broken = replacing(
      Deno.stdout,
      "write",
      () => Promise.reject(new Error("Broken pipe (os error 32)")),
    );
    await rejects(writeOutput("-", (write) => write("data")), {
      message: "cannot write the output: Broken pipe",
    });
  }));

Deno.test("import: a file is read in place, and standard input from a nameless copy, also without TMPDIR", () =>
  withDirectory(async (directory) => {
    const copies: string[] = [];
    const { makeTempFile } = Deno;
    using _directory = replacing(Deno, "cwd", () => directory);
    using _temporary = replacing(Deno, "makeTempFile", async (options) => {
      if (options?.dir !== directory) throw new Error("Read-only file system");
      copies.push(await makeTempFile(options));
      return copies.at(-1) as string;
    });
    const readTwice = async (path: string) => {
      using input = await openInput(path);
      const text = async () =>
        (await Array.fromAsync(input.chunks(), (chunk) => new TextDecoder().decode(chunk))).join(
          "",
        );
      return [input.name, await text(), await text(), copies.length];
    };
    const path = `${directory}/file`;
    await Deno.writeTextFile(path, "data");
    using source = await Deno.open(path);
    using _input = readingInput((buffer) => source.read(buffer));
    deepEqual(await readTwice(path), [path, "data", "data", 0]);
    deepEqual(await readTwice("-"), ["standard input", "data", "data", 1]);
    deepEqual(namesIn(directory), ["file"]);
    using _broken = readingInput(() => Promise.reject(new Error("Broken pipe")));
    await rejects(readTwice("-"), { message: "cannot read standard input: Broken pipe" });
    await rejects(openInput(`${directory}/none`), { kind: "refused", message: /^cannot read/ });
  }));

Deno.test("import: a stream that is no export is refused before much of it is read", async () => {
  for (const text of ["no export\n", "a line without an end ", "\n"]) {
    let bytes = 0;
    using _input = readingInput((buffer) => {
      Buffer.from(buffer.buffer).fill(text);
      bytes += buffer.length;
      return Promise.resolve(bytes > 10_000_000 ? null : buffer.length);
    });
    using input = await openInput("-");
    await rejects(Array.fromAsync(new ExportReader("f").records(input.chunks())), /not an export/);
    ok(bytes < 200_000, `${bytes} bytes were read`);
  }
});

Deno.test("export: its last message counts deleted keys apart, and a key with a value as live", async () => {
  const [value] = record("1").siblings;
  const tombstone = { ...value, dot: ["other", 1], value: null };
  const records = [
    { ...record("1"), siblings: [tombstone] },
    { ...record("2"), siblings: [tombstone] },
    { ...record("3"), siblings: [value, tombstone] },
  ];
  equal((await exported("-", { records })).stderr, "Exported 3 keys: 1 live and 2 deleted.\n");
});
