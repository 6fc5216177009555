/**
 * Opens the output of an export and the input of an import: a file, a pipe, or `-` for a standard
 * stream.
 */
import fs from "node:fs";
import { tmpdir } from "node:os";
import { basename, dirname, sep } from "node:path";
import { ClusterError } from "../../../cluster/client/cluster_error.ts";
import { reserveScratch, type Scratch, sweepScratch } from "../../../nodes/system/scratch.ts";
import { EXIT_INTERRUPTED, onInterrupt } from "../../interrupts.ts";
import { log } from "../output.ts";

const CHUNK_BYTES = 65_536;

type Sink = Pick<Deno.FsFile, "write">;
type Source = Pick<Deno.FsFile, "read">;

/**
 * Returns which of this process's standard streams lead to the export's output at `path`. No
 * message may be printed to such a stream, as it would corrupt the export.
 */
export function streamsInto(path: string): { stdout: boolean; stderr: boolean } {
  const output = identityOf(() => {
    if (path === "-") return fs.fstatSync(1);
    // A plain file is never written to, even if a stream leads to it.
    return fs.lstatSync(path).isFile() ? null : fs.statSync(path);
  });
  const leadsThere = (fd: number) =>
    output !== null && output === identityOf(() => fs.fstatSync(fd));
  return { stdout: path === "-" || leadsThere(1), stderr: leadsThere(2) };
}

/** Returns "device:inode", or null if the file is missing or the system has no inode numbers. */
function identityOf(stat: () => fs.Stats | null): string | null {
  try {
    const found = stat();
    return found?.ino ? `${found.dev}:${found.ino}` : null;
  } catch {
    return null;
  }
}

/**
 * Returns the kind of output that `out` names. Throws if the export would replace something, even an
 * empty file or a link that leads nowhere, or if the directory for its file is missing.
 */
export function checkOutput(out: string): "stdout" | "stderr" | "pipe" | "directory" | "file" {
  const { stdout, stderr } = streamsInto(out);
  if (stdout || stderr) return stdout ? "stdout" : "stderr";
  if (out === "") throw new ClusterError("refused", "--out must name a file or a directory");
  const found = fs.existsSync(out) ? Deno.statSync(out) : null;
  if (found?.isFile === false) return found.isDirectory ? "directory" : "pipe";
  const directory = out.endsWith("/") || out.endsWith(sep) ? out : `${dirname(out)}${sep}`;
  try {
    Deno.statSync(directory);
    if (fs.lstatSync(out, { throwIfNoEntry: false }) === undefined) return "file";
  } catch (error) {
    failing(`cannot write ${out}`, "refused")(error as Error);
  }
  throw taken(out);
}

function taken(path: string): ClusterError {
  return new ClusterError(
    "refused",
    `${path} exists, and an export replaces no file. Name a new file, or a directory: ` +
      "--out DIR/ names the file by date and time",
  );
}

/**
 * Opens the output `out`, and lets `produce` write to it. Returns the result of `produce`, and the
 * path that was written. A file gets its name only once it is complete, so a failure leaves none.
 */
export async function writeOutput<T>(
  out: string,
  produce: (write: (text: string) => Promise<void>) => Promise<T>,
): Promise<{ path: string; result: T }> {
  const cannotOpen = failing(`cannot write ${out}`, "refused");
  const cannotWrite = failing(`cannot write ${out === "-" ? "the output" : out}`, "failed");
  const encoder = new TextEncoder();
  const into = (sink: Sink) =>
    produce((text) => writeBytes(sink, encoder.encode(text)).catch(cannotWrite));
  const kind = checkOutput(out);
  if (kind === "stdout" || kind === "stderr") return { path: out, result: await into(Deno[kind]) };
  if (kind === "pipe") {
    using pipe = await Deno.open(out, { write: true }).catch(cannotOpen);
    return { path: out, result: await into(pipe) };
  }
  let timeMs = Date.now();
  let path = kind === "file" ? out : datedPath(out, timeMs);
  removeUnfinished(path);
  using draft = temporary(await Promise.try(reserveScratch, path, "partial").catch(cannotOpen));
  const file = await Deno.open(draft.path, { write: true, createNew: true, mode: 0o600 })
    .catch(cannotOpen);
  let result: T;
  try {
    result = await into(file);
    await file.sync().catch(cannotWrite);
  } finally {
    file.close();
  }
  while (!await giveName(draft.path, path).catch(cannotWrite)) {
    if (kind === "file") throw taken(out);
    path = datedPath(out, ++timeMs);
  }
  await syncName(path);
  return { path, result };
}

/** Returns a path whose name sorts by time. The name has no colon, which Windows forbids. */
function datedPath(directory: string, timeMs: number): string {
  const name = `export-${new Date(timeMs).toISOString().replaceAll(":", "")}.jsonl`;
  // `join` would drop a `..` together with a link before it, and so name another directory.
  return directory.endsWith("/") ? directory + name : directory + sep + name;
}

/**
 * Gives the file at `draft` the name `path`, and returns false if that name is taken. Unlike a
 * rename, a hard link never replaces a file.
 */
async function giveName(draft: string, path: string): Promise<boolean> {
  try {
    await Deno.link(draft, path).catch(async () => {
      // Some file systems have no hard links. There, an empty file takes the name first.
      await Deno.writeFile(path, new Uint8Array(), { createNew: true });
      await Deno.rename(draft, path).catch(async (error) => {
        await Deno.remove(path);
        throw error;
      });
    });
    return true;
  } catch (error) {
    if (error instanceof Deno.errors.AlreadyExists) return false;
    throw error;
  }
}

/**
 * Makes a file's new name durable by syncing its directory. Errors are ignored, as some systems
 * cannot sync a directory.
 */
async function syncName(path: string): Promise<void> {
  await Deno.open(dirname(path))
    .then((directory) => directory.sync().finally(() => directory.close())).catch(() => {});
}

/**
 * Removes the unfinished files of killed exports beside `target`, whatever their names, because a
 * scheduled export may have the date in its name. Warns of each.
 */
function removeUnfinished(target: string): void {
  const { removed, kept } = sweepScratch(dirname(target), "partial");
  for (const path of removed) log(`warning: removed ${path}, which a killed export left`);
  for (const path of kept.filter((each) => basename(each).startsWith(`${basename(target)}.`))) {
    log(`warning: ${path} is an unfinished export. Delete it, unless that export still runs`);
  }
}

const temporaries = new Set<Scratch>();

/** Removes the scratch path at the end of the scope, or at Ctrl-C. */
export function temporary(scratch: Scratch): Scratch {
  const remove = (each: Scratch) => {
    temporaries.delete(each);
    each[Symbol.dispose]();
  };
  temporaries.add(scratch);
  onInterrupt(() => {
    temporaries.forEach(remove);
    Deno.exit(EXIT_INTERRUPTED);
  });
  return { path: scratch.path, [Symbol.dispose]: () => remove(scratch) };
}

/**
 * Lets `make` create something in the system's temporary directory. Falls back to the working
 * directory, which may be the only writable place in a container with a read-only root.
 */
export async function inTemporaryPlace<T>(make: (directory: string) => T | Promise<T>): Promise<T> {
  try {
    return await make(tmpdir());
  } catch {
    return await make(Deno.cwd());
  }
}

/** An input that can be read several times. */
export interface Input extends Disposable {
  readonly name: string;
  chunks(): AsyncGenerator<Uint8Array>;
}

/**
 * Opens the input of an import so that it can be read several times. A pipe is copied to a
 * temporary file while it is first read, not in advance. So if its first line is refused, the
 * command has neither waited for the rest nor filled the disk with it.
 */
export async function openInput(path: string): Promise<Input> {
  const name = path === "-" ? "standard input" : path;
  const cannotRead = failing(`cannot read ${name}`, "refused");
  const cannotCopy = failing(`cannot copy ${name} to a temporary file (see TMPDIR)`, "failed");
  const opened = path === "-" ? null : await Deno.open(path).catch(cannotRead);
  const isFile = opened !== null && (await opened.stat()).isFile;
  const file = isFile ? opened : await namelessFile().catch(cannotCopy);
  let uncopied = isFile ? null : opened ?? Deno.stdin;
  return {
    name,
    async *chunks() {
      await file.seek(0, Deno.SeekMode.Start);
      yield* chunksOf(file, cannotRead);
      if (uncopied === null) return;
      for await (const chunk of chunksOf(uncopied, cannotRead)) {
        await writeBytes(file, chunk).catch(cannotCopy);
        yield chunk;
      }
      uncopied = null;
    },
    [Symbol.dispose]: () => new Set([file, opened]).forEach((each) => each?.close()),
  };
}

/**
 * Opens a temporary file and unlinks it at once, so that no copy of the data outlives the process.
 */
async function namelessFile(): Promise<Deno.FsFile> {
  const path = await inTemporaryPlace((dir) => Deno.makeTempFile({ dir, prefix: "dynamo-admin-" }));
  const file = await Deno.open(path, { read: true, write: true });
  await Deno.remove(path);
  return file;
}

/**
 * Yields the bytes of `source` in chunks. The buffer is reused, so a chunk is valid only until the
 * next one is requested.
 */
async function* chunksOf(
  source: Source,
  fail: (error: Error) => never,
): AsyncGenerator<Uint8Array> {
  const buffer = new Uint8Array(CHUNK_BYTES);
  for (;;) {
    const length = await source.read(buffer).catch(fail);
    if (length === null) return;
    yield buffer.subarray(0, length);
  }
}

async function writeBytes(sink: Sink, bytes: Uint8Array): Promise<void> {
  for (let at = 0; at < bytes.length;) at += await sink.write(bytes.subarray(at));
}

/**
 * Returns a handler for `catch` that throws a {@link ClusterError} with `what` failed and the
 * system's reason.
 */
export function failing(what: string, kind: ClusterError["kind"]): (error: Error) => never {
  return (error) => {
    if (error instanceof ClusterError) throw error;
    throw new ClusterError(kind, `${what}: ${error.message.split(/ \(os error|:/)[0]}`);
  };
}
