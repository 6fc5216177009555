/**
 * Opens the output of an export and the input of an import: a file, a pipe, or `-` for a standard
 * stream.
 */
import fs from "node:fs";
import { tmpdir } from "node:os";
import { basename, dirname, join } from "node:path";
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
    // A plain file is replaced by a new file, so no open stream can lead to the output.
    return fs.lstatSync(path).isFile() ? null : fs.statSync(path);
  });
  const leadsThere = (fd: number) =>
    output !== null && output === identityOf(() => fs.fstatSync(fd));
  return { stdout: path === "-" || leadsThere(1), stderr: leadsThere(2) };
}

/**
 * Returns the device and inode of the file at `path`, which change when another file replaces it.
 */
export function identityAt(path: string): string | null {
  return identityOf(() => fs.statSync(path));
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
 * Opens the output at `path`, and lets `produce` write to it. A file is written under a temporary
 * name and renamed at the end, so a failure leaves an earlier file untouched. If the earlier file
 * is not empty, `beforeReplacing` is called just before the rename, with the real paths of the
 * earlier file and of the finished new file.
 */
export async function writeOutput<T>(
  path: string,
  produce: (write: (text: string) => Promise<void>) => Promise<T>,
  beforeReplacing?: (earlier: string, draft: string, result: T) => Promise<void>,
): Promise<T> {
  const cannotOpen = failing(`cannot write ${path}`, "refused");
  const cannotWrite = failing(`cannot write ${path === "-" ? "the output" : path}`, "failed");
  const encoder = new TextEncoder();
  const into = (sink: Sink) =>
    produce((text) => writeBytes(sink, encoder.encode(text)).catch(cannotWrite));
  const { stdout, stderr } = streamsInto(path);
  if (stdout || stderr) return await into(stdout ? Deno.stdout : Deno.stderr);
  if (await Deno.stat(path).then(({ isFile }) => !isFile, () => false)) {
    using pipe = await Deno.open(path, { write: true }).catch(cannotOpen);
    return await into(pipe);
  }
  const target = await Deno.realPath(path).catch(() => path);
  removeUnfinished(target);
  using draft = temporary(await Promise.try(reserveScratch, target, "partial").catch(cannotOpen));
  const partial = draft.path;
  const file = await Deno.open(partial, { write: true, createNew: true, mode: 0o600 })
    .catch(cannotOpen);
  let result: T;
  try {
    result = await into(file);
    await file.sync().catch(cannotWrite);
  } finally {
    file.close();
  }
  if (await Deno.stat(target).then(({ size }) => size > 0, () => false)) {
    await beforeReplacing?.(await Deno.realPath(target).catch(cannotWrite), partial, result);
  }
  await Deno.rename(partial, target).catch(cannotWrite);
  await syncName(target);
  return result;
}

/** Gives the file a durable second name that no other file has, and returns that name. */
export async function keepFile(path: string): Promise<string> {
  const name = `${path}.replaced-${new Date().toISOString().replaceAll(":", "-")}`;
  let kept = name;
  // A clock that was set back can produce the same name twice, so a number is appended if needed.
  for (let i = 2; fs.existsSync(kept); i++) kept = `${name}-${i}`;
  await Deno.link(path, kept).catch((error) => {
    if (error instanceof Deno.errors.AlreadyExists) throw error;
    // The file is renamed instead, as some file systems have no hard links.
    return Deno.rename(path, kept);
  }).catch(failing(`cannot keep the earlier ${path}`, "failed"));
  await syncName(kept);
  return kept;
}

/**
 * Returns the paths under which {@link keepFile} has kept earlier files at `path`, oldest first.
 * The list is empty if the directory cannot be listed.
 */
export async function keptFilesOf(path: string): Promise<string[]> {
  const names = await fs.promises.readdir(dirname(path)).catch(() => []);
  return names.map((name) => join(dirname(path), name))
    .filter((file) => file.startsWith(`${path}.replaced-`)).sort();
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
