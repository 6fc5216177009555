/** Tests how an export creates its file, and how an import reads its input. */
import { deepEqual, equal, match, notEqual, ok, rejects } from "node:assert/strict";
import { Buffer } from "node:buffer";
import fs from "node:fs";
import { withDirectory } from "../../../tests/support/live_cluster.ts";
import { ExportReader } from "./file_format.ts";
import { openInput, writeOutput } from "./files.ts";
import { capturing, namesIn } from "./files_under_test.ts";
import { DOWN, replacing } from "./members_under_test.ts";

/**
 * Fakes `Deno.stdin`. The real input must stay untouched, as the mutation tester sends its commands
 * there.
 */
const readingInput = (read: typeof Deno.stdin.read) =>
  replacing(Deno, "stdin", { read } as typeof Deno.stdin);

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
