/** Where an export goes and where an import comes from: a file, a pipe, or `-`. */
import { dirname } from "node:path";
import { ClusterError } from "../../../cluster/client/cluster_error.ts";
import { onInterrupt } from "../../interrupts.ts";

const CHUNK_BYTES = 65_536;
const EXIT_INTERRUPTED = 130;

type Sink = Pick<Deno.FsFile, "write">;
type Source = Pick<Deno.FsFile, "read">;

/**
 * Lets `produce` write the output. A file is written under another name and renamed when it is whole, so
 * a failure leaves an earlier file as it was.
 */
export async function writeOutput(
  path: string,
  produce: (write: (text: string) => Promise<void>) => Promise<void>,
): Promise<void> {
  const cannotOpen = failing(`cannot write ${path}`, "refused");
  const cannotWrite = failing(`cannot write ${path === "-" ? "the output" : path}`, "failed");
  const encoder = new TextEncoder();
  const into = (sink: Sink) =>
    produce((text) => writeBytes(sink, encoder.encode(text)).catch(cannotWrite));
  if (path === "-") return await into(Deno.stdout);
  if (await Deno.stat(path).then(({ isFile }) => !isFile, () => false)) {
    using pipe = await Deno.open(path, { write: true }).catch(cannotOpen);
    return await into(pipe);
  }
  const target = await Deno.realPath(path).catch(() => path);
  const partial = `${target}.${crypto.randomUUID().slice(0, 8)}.partial`;
  const file = await Deno.open(partial, { write: true, createNew: true, mode: 0o600 })
    .catch(cannotOpen);
  const discard = () => Deno.remove(partial).catch(() => {});
  onInterrupt(() => discard().then(() => Deno.exit(EXIT_INTERRUPTED)));
  try {
    await into(file).then(() => file.sync().catch(cannotWrite)).finally(() => file.close());
    await Deno.rename(partial, target).catch(cannotWrite);
  } catch (error) {
    await discard();
    throw error;
  }
  // This makes the new name durable. Some systems cannot sync a directory.
  await Deno.open(dirname(target))
    .then((directory) => directory.sync().finally(() => directory.close())).catch(() => {});
}

/** An input that can be read several times. */
export interface Input extends Disposable {
  readonly name: string;
  chunks(): AsyncGenerator<Uint8Array>;
}

/** What can be read only once is first copied to a temporary file. */
export async function openInput(path: string): Promise<Input> {
  const name = path === "-" ? "standard input" : path;
  const cannotRead = failing(`cannot read ${name}`, "refused");
  const opened = path === "-" ? null : await Deno.open(path).catch(cannotRead);
  const file = opened !== null && (await opened.stat()).isFile
    ? opened
    : await spooled(chunksOf(opened ?? Deno.stdin, cannotRead))
      .catch(failing(`cannot copy ${name} to a temporary file (see TMPDIR)`, "failed"));
  return {
    name,
    async *chunks() {
      await file.seek(0, Deno.SeekMode.Start);
      yield* chunksOf(file, cannotRead);
    },
    [Symbol.dispose]: () => file.close(),
  };
}

async function spooled(chunks: AsyncIterable<Uint8Array>): Promise<Deno.FsFile> {
  const path = await Deno.makeTempFile({ prefix: "dynamo-import-" });
  const file = await Deno.open(path, { read: true, write: true });
  // An open file needs no name, and without one no copy of the data outlives the process.
  await Deno.remove(path);
  for await (const chunk of chunks) await writeBytes(file, chunk);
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

function failing(what: string, kind: ClusterError["kind"]): (error: Error) => never {
  return (error) => {
    if (error instanceof ClusterError) throw error;
    throw new ClusterError(kind, `${what}: ${error.message.split(/ \(os error|:/)[0]}`);
  };
}
