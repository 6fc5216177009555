/** Tests what `admin export` writes and prints, and how it creates its file. */
import { deepEqual, equal, match, notEqual, ok, rejects } from "node:assert/strict";
import { Buffer } from "node:buffer";
import fs from "node:fs";
import { findMembers } from "../../../cluster/client/members.ts";
import { withDirectory } from "../../../tests/support/live_cluster.ts";
import type { Access } from "../access.ts";
import { exportCluster, type ExportFlags } from "./export.ts";
import { ExportReader } from "./file_format.ts";
import { openInput, writeOutput } from "./files.ts";
import {
  at,
  DOWN,
  known,
  record,
  replacing,
  type Script,
  ScriptedMembers,
} from "./members_under_test.ts";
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
  /** The members. Those in `down` never answer. */
  readonly ids?: readonly string[];
  readonly down?: readonly string[];
  /** The owners of the ring's only range. By default, they are the members. */
  readonly owners?: readonly string[];
  readonly flags?: Omit<ExportFlags, "out">;
  readonly hasSecret?: boolean;
  readonly records?: readonly object[];
  /** How the members' pages differ from those of healthy members. */
  readonly pages?: Script;
  /** How the status of n1 differs from that of a healthy member, before and after the reading. */
  readonly first?: object;
  readonly last?: object | Error;
}

const CONFIG = { n: 3, r: 2, w: 2, pr: 0, pw: 0, ...SETTINGS };
const FIVE = ["n1", "n2", "n3", "n4", "n5"];
const recovery = (fields: object) => ({
  recovery: { status: "settled", waitingFor: [], ...fields },
});

/** Exports a cluster of scripted members. */
async function exported(out: string, given: Case = {}) {
  const { ids = ["n1"], down = [], owners = ids, hasSecret = true } = given;
  const { records = [record("1")], first = {}, last = first } = given;
  using members = new ScriptedMembers((request) =>
    down.includes(request.id) ? { failure: DOWN } : { records, ...given.pages?.(request) }
  );
  const healthy = {
    cluster: "c",
    version: VERSION,
    memberStatus: "member",
    reapingEra: 0,
    ready: true,
    config: CONFIG,
    ringVersion: "",
    ...recovery({}),
    members: ids.map((id) => known(id)),
    keys: 1,
    bytesOnDisk: null,
    hints: {},
    peers: {},
    antiEntropy: { ready: true },
    warnings: [],
    warningCodes: [],
  };
  const range = { start: at("0"), end: at("0"), share: 1, primaries: owners };
  const access = {
    timeoutMs: members.timeoutMs,
    members() {
      equal(hasSecret, true, "this needs the secret");
      return findMembers(this as unknown as Access, ["http://n1"]);
    },
    ask(url: string, route: string, question = {}) {
      if (route === "GET /ring") return Promise.resolve({ ringVersion: "", ranges: [range] });
      if (route !== "GET /status") return members.ask(url, route, question);
      const id = new URL(url).hostname;
      const changes = id !== "n1" ? {} : members.requests.length === 0 ? first : last;
      if (down.includes(id) || changes instanceof Error) return Promise.reject(DOWN);
      return Promise.resolve({ ...healthy, id, ...changes });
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
  const { stdout, stderr } = await exported("-", { ids: ["n1", "n2"], down: ["n2"] });
  match(stdout, /"unreachable":\["n2"\]/);
  match(
    stderr,
    /^warning: n2 was not read completely: it is down\nwarning: only writes with W of 2 or more/,
  );
  const first = { ready: false, warnings: ["it is claimed"], warningCodes: ["claimed"] };
  match((await exported("-", { first })).stderr, /^warning: it is claimed\n/);
});

const MISSING = [{ id: "n4", dataId: "a" }, { id: "n5", dataId: "b" }];
const withN5Down = (given: Case): Case => ({ ids: FIVE, down: ["n5"], ...given });
const ofN4 = (page: ReturnType<Script>): Script => ({ id }) => id === "n4" ? page : undefined;

/** The states in which an export may lack acknowledged writes, each with the cause that it names. */
const NOT_WHOLE: Record<string, [Case, RegExp]> = {
  "W members are down": [{ ids: FIVE, down: ["n4", "n5"] }, /only on n4 and n5/],
  "one member has W=1": [withN5Down({ first: { config: { ...CONFIG, w: 1 } } }), /only on n5/],
  "a second member fails half-way": [
    withN5Down({
      pages: ({ id, from }) => {
        if (from === at("0")) return { end: at("8") };
        return id === "n4" ? { failure: DOWN } : undefined;
      },
    }),
    /only on n4 and n5/,
  ],
  "a second member is refilled": [withN5Down({ pages: ofN4({ recovering: true }) }), /n4 and n5/],
  "a second member has a damaged record": [
    withN5Down({ pages: ofN4({ damaged: [{ position: at("1"), key: "1" }] }) }),
    /only on n4 and n5/,
  ],
  "a disk was refilled without the member that is down": [
    withN5Down({ first: recovery({ unchecked: ["n1"] }) }),
    /only on n1 and n5/,
  ],
  "the ranges of a removed member are not copied yet": [
    withN5Down({ owners: ["n1", "n5", "n6"] }),
    /only on n5 and n6/,
  ],
  "a range is in doubt": [{ first: recovery({ doubtful: [at("0")] }) }, /a loss is possible/],
  "a range is lost": [{ first: recovery({ neverComplete: [at("0")] }) }, /a loss is possible/],
  "disks go missing meanwhile": [{ last: recovery({ missing: MISSING }) }, /a loss is possible/],
  "disks return meanwhile": [
    { first: recovery({ missing: MISSING }), last: {} },
    /a loss is possible/,
  ],
  "a record is lost meanwhile": [{ last: { warningCodes: ["record-lost"] } }, /were given up/],
  "the cluster is restored meanwhile": [
    { last: { restore: { name: "r", era: 1e15 } } },
    /restored during the export/,
  ],
};

for (const [state, [given, cause]] of Object.entries(NOT_WHOLE)) {
  Deno.test(`export: it needs --partial if ${state}`, () =>
    withDirectory(async (directory) => {
      const out = `${directory}/file`;
      await rejects(exported(out, given), { kind: "failed", message: cause });
      await rejects(exported(out, { ...given, flags: { complete: true } }), { kind: "failed" });
      deepEqual(namesIn(directory), []);
      match((await exported(out, { ...given, flags: { partial: true } })).stderr, cause);
      deepEqual(namesIn(directory), ["file"]);
    }));
}

Deno.test("export: it is whole with fewer than W disks unread, or without a last status", async () => {
  const cases: Case[] = [
    withN5Down({ first: recovery({ unchecked: ["n5"] }) }),
    { ids: FIVE, owners: ["n1", "n2", "n6"], flags: { complete: true } },
    { last: DOWN, flags: { complete: true } },
  ];
  for (const given of cases) match((await exported("-", given)).stdout, /"end":true,"keys":1,/);
});

Deno.test("export: --complete fails without a member, or for a node that another cluster claims", () =>
  withDirectory(async (directory) => {
    const [out, flags] = [`${directory}/file`, { complete: true }];
    await rejects(exported(out, { flags, ids: ["n1", "n2"], down: ["n2"] }), {
      kind: "failed",
      message: "the export would not be complete: n2 was not read completely: it is down",
    });
    const first = { ready: false, claimed: true };
    await rejects(exported(out, { flags, first }), /complete: n1 is claimed/);
    deepEqual(namesIn(directory), []);
  }));

Deno.test("export: it replaces no file and no link, and says so before it asks a node", () =>
  withDirectory(async (directory) => {
    const path = (name: string) => `${directory}/${name}`;
    await Deno.writeTextFile(path("table"), "name,city");
    await Deno.writeTextFile(path("empty"), "");
    await Deno.symlink(path("table"), path("link"));
    await Deno.symlink(path("nothing"), path("dangling"));
    const names = namesIn(directory).sort();
    for (const name of names) {
      const refusal = { kind: "refused", message: /exists, and an export replaces no file/ };
      await rejects(exported(path(name), { hasSecret: false }), refusal, name);
    }
    for (const out of [path("table/"), path("nothing/"), ""]) {
      await rejects(exported(out, { hasSecret: false }), { kind: "refused" }, out);
    }
    deepEqual(namesIn(directory).sort(), names);
    equal(await Deno.readTextFile(path("link")), "name,city");
  }));

for (const hasLinks of [true, false]) {
  const system = `a file system ${hasLinks ? "with" : "without"} hard links`;
  const linking = () =>
    replacing(Deno, "link", hasLinks ? Deno.link : () => Promise.reject(new Error("unsupported")));

  Deno.test(`export: a file that appears meanwhile stays, on ${system}`, () =>
    withDirectory(async (directory) => {
      using _seen = capturing();
      using _link = linking();
      const out = `${directory}/file`;
      const overtaken = writeOutput(out, async (write) => {
        await write("slow");
        await writeOutput(out, (write) => write("quick"));
      });
      await rejects(overtaken, { kind: "refused", message: /exists/ });
      deepEqual([namesIn(directory), await Deno.readTextFile(out)], [["file"], "quick"]);
    }));

  Deno.test(`export: those of one instant each get a dated file, on ${system}`, () =>
    withDirectory(async (directory) => {
      using _seen = capturing();
      using _link = linking();
      using _clock = replacing(Date, "now", () => Date.parse("2027-03-04T09:12:30Z"));
      const outs = [`${directory}/`, `${directory}/`, directory];
      const written = await Promise.all(
        outs.map((out, i) => writeOutput(out, (write) => write(`${i}`))),
      );
      deepEqual(written.map(({ path }) => Deno.readTextFileSync(path)), ["0", "1", "2"]);
      deepEqual(
        namesIn(directory).sort(),
        [0, 1, 2].map((ms) => `export-2027-03-04T091230.00${ms}Z.jsonl`),
      );
    }));
}

Deno.test("export: it names the file that it has written into a directory", () =>
  withDirectory(async (directory) => {
    const { stdout } = await exported(`${directory}/`);
    equal(stdout, `Exported 1 key to ${directory}/${namesIn(directory)}.\n`);
    const { file } = JSON.parse((await exported(directory, { flags: { json: true } })).stdout);
    match(await Deno.readTextFile(file), /"end":true/);
    equal(namesIn(directory).length, 2);
  }));

Deno.test("export: a file is private, and is synced before and after it gets its name", () =>
  withDirectory(async (directory) => {
    using _seen = capturing();
    const out = `${directory}/file`;
    const steps: string[] = [];
    const { sync, close } = Deno.FsFile.prototype;
    using _sync = replacing(Deno.FsFile.prototype, "sync", function (this: Deno.FsFile) {
      const kind = this.statSync().isFile ? "file" : "directory";
      steps.push(`sync of a ${kind}, ${fs.existsSync(out) ? "named" : "unnamed"}`);
      return sync.call(this);
    });
    using _close = replacing(Deno.FsFile.prototype, "close", function (this: Deno.FsFile) {
      steps.push("close");
      close.call(this);
    });
    await writeOutput(out, (write) => write("data"));
    const [file, name] = ["sync of a file, unnamed", "sync of a directory, named"];
    // The last file to be closed is the lock.
    deepEqual(steps, [file, "close", name, "close", "close"]);
    deepEqual([Deno.statSync(out).mode! & 0o777, namesIn(directory)], [0o600, ["file"]]);
  }));

Deno.test("export: a failure or Ctrl-C leaves nothing", () =>
  withDirectory(async (directory) => {
    using seen = capturing();
    const out = `${directory}/file`;
    const failing = writeOutput(out, (write) => write("half").then(() => Promise.reject(DOWN)));
    await rejects(failing, /it is down/);
    deepEqual(namesIn(directory), []);
    const idle = seen.interrupt = () => {};
    const interrupted = writeOutput(out, async () => {
      match(namesIn(directory).sort().join(), /^(file\.\w{8}\.partial),\1\.lock$/);
      notEqual(seen.interrupt, idle);
      seen.interrupt();
      equal(await seen.exit.promise, 130);
      deepEqual(namesIn(directory), []);
    });
    await rejects(interrupted, {
      kind: "failed",
      message: `cannot write ${out}: No such file or directory`,
    });
    deepEqual(namesIn(directory), []);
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
    await using running = await begin("wednesday");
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
    deepEqual(namesIn(directory).sort(), [usersOwn, "tuesday", unlocked, "wednesday"]);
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
