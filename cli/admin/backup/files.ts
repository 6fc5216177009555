/** Where an export goes and where an import comes from: a file, a pipe, or `-`. */
import fs from "node:fs";
import { dirname, join } from "node:path";
import { ClusterError } from "../../../cluster/client/cluster_error.ts";
import { EXIT_INTERRUPTED, onInterrupt } from "../../interrupts.ts";

const CHUNK_BYTES = 65_536;

type Sink = Pick<Deno.FsFile, "write">;
type Source = Pick<Deno.FsFile, "read">;

/** Which of the command's own streams lead to the output at `path`, and so must take no message. */
export function streamsInto(path: string): { stdout: boolean; stderr: boolean } {
  const output = identityOf(() => {
    if (path === "-") return fs.fstatSync(1);
    // A plain file is replaced by a new one, which no stream leads to.
    return fs.lstatSync(path).isFile() ? null : fs.statSync(path);
  });
  const leadsThere = (fd: number) =>
    output !== null && output === identityOf(() => fs.fstatSync(fd));
  return { stdout: path === "-" || leadsThere(1), stderr: leadsThere(2) };
}

/** Changes when another file takes the name. */
export function identityAt(path: string): string | null {
  return identityOf(() => fs.statSync(path));
}

/** Null if the file is missing, or the system does not number it. */
function identityOf(stat: () => fs.Stats | null): string | null {
  try {
    const found = stat();
    return found?.ino ? `${found.dev}:${found.ino}` : null;
  } catch {
    return null;
  }
}

/**
 * Lets `produce` write the output. A file is written under another name and renamed when it is whole, so
 * a failure leaves an earlier file as it was. If that file is not empty, `beforeReplacing` is called
 * just before the rename, with its real path and that of the whole new file.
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
  const partial = `${target}.${crypto.randomUUID().slice(0, 8)}.partial`;
  const file = await Deno.open(partial, { write: true, createNew: true, mode: 0o600 })
    .catch(cannotOpen);
  using _draft = temporary(partial);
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
  // A clock that was set back can give the same time twice.
  for (let i = 2; fs.existsSync(kept); i++) kept = `${name}-${i}`;
  await Deno.link(path, kept).catch((error) => {
    if (error instanceof Deno.errors.AlreadyExists) throw error;
    // Some file systems have no hard links.
    return Deno.rename(path, kept);
  }).catch(failing(`cannot keep the earlier ${path}`, "failed"));
  await syncName(kept);
  return kept;
}

/** The second names that {@link keepFile} has given, the oldest first. A directory may forbid listing. */
export async function keptFilesOf(path: string): Promise<string[]> {
  const names = await fs.promises.readdir(dirname(path)).catch(() => []);
  return names.map((name) => join(dirname(path), name))
    .filter((file) => file.startsWith(`${path}.replaced-`)).sort();
}

/** Makes a file's new name durable. Some systems cannot sync a directory. */
async function syncName(path: string): Promise<void> {
  await Deno.open(dirname(path))
    .then((directory) => directory.sync().finally(() => directory.close())).catch(() => {});
}

const temporaries = new Set<string>();

/** Removes the file or directory at the end of the scope, or at Ctrl-C. */
export function temporary(path: string): Disposable {
  const remove = (each: string) => {
    temporaries.delete(each);
    try {
      fs.rmSync(each, { recursive: true, force: true, maxRetries: 5 });
    } catch {
      // That must not hide the result of the command.
    }
  };
  temporaries.add(path);
  onInterrupt(() => {
    temporaries.forEach(remove);
    Deno.exit(EXIT_INTERRUPTED);
  });
  return { [Symbol.dispose]: () => remove(path) };
}

/** In a container with a read-only root, the working directory may be the only writable place. */
export function makeTemporary(make: typeof Deno.makeTempFile): Promise<string> {
  const prefix = "dynamo-admin-";
  return make({ prefix }).catch(() => make({ prefix, dir: Deno.cwd() }));
}

/** An input that can be read several times. */
export interface Input extends Disposable {
  readonly name: string;
  chunks(): AsyncGenerator<Uint8Array>;
}

/**
 * What can be read only once is copied to a temporary file as it is read. So a reader that refuses the
 * first line has not waited for the rest, or filled the disk with it.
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

/** An open file needs no name, and without one no copy of the data outlives the process. */
async function namelessFile(): Promise<Deno.FsFile> {
  const path = await makeTemporary(Deno.makeTempFile);
  const file = await Deno.open(path, { read: true, write: true });
  await Deno.remove(path);
  return file;
}

/** A chunk is valid until the next one is asked for. */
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

/** For `catch`: throws a {@link ClusterError} that says what failed, and the system's reason. */
export function failing(what: string, kind: ClusterError["kind"]): (error: Error) => never {
  return (error) => {
    if (error instanceof ClusterError) throw error;
    throw new ClusterError(kind, `${what}: ${error.message.split(/ \(os error|:/)[0]}`);
  };
}
