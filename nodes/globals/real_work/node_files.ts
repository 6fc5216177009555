/**
 * Holds virtual time during calls of `node:fs` and its promises. File streams use those calls too.
 */
import type { FileHandle } from "node:fs/promises";
import { promisify } from "node:util";
import type { Surroundings } from "../../../lib/own_code/surroundings.ts";
import { fs } from "../builtins.ts";
import { liveRun, wrap } from "../routing.ts";
import { runs } from "../runs.ts";
import {
  type Form,
  holdFor,
  isRegular,
  isStream,
  withCallback,
  withIterator,
  withPromise,
} from "./file_calls.ts";

type WriteOptions = { readonly flag?: string; readonly mode?: number } | undefined;

const OF_HANDLE =
  "chmod chown close datasync read readFile readv stat sync truncate utimes write writev";

/**
 * Wraps the methods of one file handle. The prototype cannot be wrapped instead: the class is not
 * exported, and in Node.js each handle has its own `close`.
 */
function holdForHandle(handle: FileHandle): FileHandle {
  for (const name of OF_HANDLE.split(" ")) holdFor(handle, name, withPromise, true);
  for (const name of ["writeFile", "appendFile"]) holdFor(handle, name, writingToHandle, true);
  wrap(handle, "readableWebStream", {
    apply(real, self, args) {
      const [run, stream] = [liveRun(), Reflect.apply(real, self, args) as ReadableStream];
      return run !== undefined && isRegular(handle) ? heldStream(run, stream) : stream;
    },
  });
  return handle;
}

/**
 * Returns a web stream of a file whose reads hold virtual time. A byte stream already calls the
 * handle's wrapped `read`. The other kind, which Node.js 20 creates, is native and needs a wrapper.
 */
function heldStream(run: Surroundings, stream: ReadableStream): ReadableStream {
  try {
    stream.getReader({ mode: "byob" }).releaseLock();
    return stream;
  } catch {
    const reader = stream.getReader();
    return new ReadableStream({
      async pull(held) {
        const { done, value } = await run.realWork.hold(
          run,
          () => runs.run(undefined, () => reader.read()),
        );
        if (done) held.close();
        else held.enqueue(value);
      },
      cancel: (reason) => reader.cancel(reason),
    });
  }
}

const writingToHandle: Form = async (run, call, [data, ...rest]) => {
  for await (const piece of isStream(data) ? data : [data]) {
    await withPromise(run, call, [piece, ...rest]);
  }
};

function writing(defaultFlag: string): Form {
  return async (run, call, args) => {
    const [file, data, options] = args as [string | FileHandle, unknown, WriteOptions];
    if (!isStream(data)) return void await withPromise(run, call, args);
    const handle = "fd" in Object(file)
      ? file as FileHandle
      : await fs.promises.open(file as string, options?.flag ?? defaultFlag, options?.mode);
    try {
      await handle.writeFile(data as never, options as never);
    } finally {
      if (handle !== file) await handle.close();
    }
  };
}

export function routeNodeFiles(): void {
  const { promises, promises: { open }, Dir } = fs;
  // Handles that are opened outside a run are wrapped too, because a run may use them later.
  Object.assign(promises, { open: (...args: [string]) => open(...args).then(holdForHandle) });
  holdFor(promises, "writeFile", writing("w"));
  holdFor(promises, "appendFile", writing("a"));
  holdFor(promises, "glob", withIterator);
  holdFor(fs.exists, promisify.custom, withPromise);
  holdFor(fs.realpath, "native", withCallback);
  // Wrap each function that has a `Sync` twin. That leaves out watchers, which never finish.
  for (const twin of Object.keys(fs).filter((name) => name.endsWith("Sync"))) {
    const name = twin.slice(0, -"Sync".length);
    holdFor(fs, name, withCallback);
    holdFor(promises, name, withPromise);
  }
  for (const name of ["read", "close"]) {
    holdFor(
      Dir.prototype,
      name,
      (run, call, args) => (args[0] ? withCallback : withPromise)(run, call, args),
    );
  }
  for (const name of ["entries", Symbol.asyncIterator]) holdFor(Dir.prototype, name, withIterator);
}
