/** Holds virtual time during calls of Deno's own file functions. */
import { liveSandbox } from "../routing.ts";
import {
  type CallStyle,
  isRegular,
  isStream,
  withIterator,
  withPromise,
  wrapFileCall,
} from "./file_calls.ts";

const DENO_FUNCTIONS =
  "chmod chown copyFile create link lstat makeTempDir makeTempFile mkdir open readFile " +
  "readLink readTextFile realPath remove rename stat symlink truncate utime";
/**
 * The methods of `Deno.FsFile` that hold virtual time. `lock` is left out, as it may wait for a
 * holder that needs virtual time to pass.
 */
const FILE_METHODS = "read seek stat sync syncData truncate tryLock unlock utime write";
const CHUNK_BYTES = 65_536;

const writing: CallStyle = async (sandbox, call, args) => {
  const [path, data, options] = args as [string, unknown, Deno.WriteFileOptions?];
  if (!isStream(data)) {
    await withPromise(sandbox, call, args);
    return;
  }
  await Deno.writeFile(path, new Uint8Array(), options);
  for await (const piece of data) {
    await withPromise(sandbox, call, [path, piece, { append: true, signal: options?.signal }]);
  }
};

function readableOf(file: Deno.FsFile): ReadableStream<Uint8Array> {
  const close = (): void => file[Symbol.dispose]();
  return new ReadableStream({
    type: "bytes",
    async pull(stream) {
      const bytes = new Uint8Array(CHUNK_BYTES);
      const length = await file.read(bytes);
      if (length !== null) return stream.enqueue(bytes.subarray(0, length));
      close();
      stream.close();
      stream.byobRequest?.respond(0);
    },
    cancel: close,
  });
}

function writableOf(file: Deno.FsFile): WritableStream<Uint8Array> {
  const close = (): void => file[Symbol.dispose]();
  return new WritableStream({
    async write(bytes) {
      while (bytes.length > 0) bytes = bytes.subarray(await file.write(bytes));
    },
    close,
    abort: close,
  });
}

/**
 * Replaces a file's `readable` or `writable` inside a run. The native streams bypass the wrappers,
 * so the replacement streams call the file's wrapped methods.
 */
function replaceStream(name: string, streamOf: (file: Deno.FsFile) => object): void {
  const { prototype } = Deno.FsFile;
  const native = Object.getOwnPropertyDescriptor(prototype, name)?.get;
  const streams = new WeakMap<Deno.FsFile, object>();
  Object.defineProperty(prototype, name, {
    get(this: Deno.FsFile) {
      if (!streams.has(this)) {
        streams.set(this, liveSandbox() && isRegular(this) ? streamOf(this) : native?.call(this));
      }
      return streams.get(this);
    },
  });
}

export function routeDenoFiles(): void {
  if (!("Deno" in globalThis)) return;
  for (const name of DENO_FUNCTIONS.split(" ")) wrapFileCall(Deno, name, withPromise);
  for (const name of ["writeFile", "writeTextFile"]) wrapFileCall(Deno, name, writing);
  wrapFileCall(Deno, "readDir", withIterator);
  for (const name of FILE_METHODS.split(" ")) {
    wrapFileCall(Deno.FsFile.prototype, name, withPromise, true);
  }
  replaceStream("readable", readableOf);
  replaceStream("writable", writableOf);
}
