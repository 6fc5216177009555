/**
 * Holds virtual time during calls of `node:fs` and its promises. File streams use those calls too.
 */
import type { FileHandle } from "node:fs/promises";
import { promisify } from "node:util";
import { fs } from "../builtins.ts";
import {
  type CallStyle,
  isStream,
  withCallback,
  withIterator,
  withPromise,
  wrapFileCall,
} from "./file_calls.ts";

type WriteOptions = { readonly flag?: string; readonly mode?: number } | undefined;

const HANDLE_METHODS =
  "chmod chown close datasync read readFile readv stat sync truncate utimes write writev";

/**
 * Wraps the methods of one file handle. The prototype cannot be wrapped instead: the class is not
 * exported, and in Node.js each handle has its own `close`.
 */
function wrapHandle(handle: FileHandle): FileHandle {
  for (const name of HANDLE_METHODS.split(" ")) wrapFileCall(handle, name, withPromise, true);
  for (const name of ["writeFile", "appendFile"]) wrapFileCall(handle, name, writingToHandle, true);
  return handle;
}

const writingToHandle: CallStyle = async (sandbox, call, [data, ...rest]) => {
  for await (const piece of isStream(data) ? data : [data]) {
    await withPromise(sandbox, call, [piece, ...rest]);
  }
};

function writing(defaultFlag: string): CallStyle {
  return async (sandbox, call, args) => {
    const [file, data, options] = args as [string | FileHandle, unknown, WriteOptions];
    if (!isStream(data)) {
      await withPromise(sandbox, call, args);
      return;
    }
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
  const { promises, Dir } = fs;
  const { open } = promises;
  // Handles that are opened outside a run are wrapped too, because a run may use them later.
  Object.assign(promises, { open: (...args: [string]) => open(...args).then(wrapHandle) });
  wrapFileCall(promises, "writeFile", writing("w"));
  wrapFileCall(promises, "appendFile", writing("a"));
  wrapFileCall(promises, "glob", withIterator);
  wrapFileCall(fs.exists, promisify.custom, withPromise);
  wrapFileCall(fs.realpath, "native", withCallback);
  // Wrap each function that has a `Sync` twin. That leaves out watchers, which never finish.
  for (const twin of Object.keys(fs).filter((name) => name.endsWith("Sync"))) {
    const name = twin.slice(0, -"Sync".length);
    wrapFileCall(fs, name, withCallback);
    wrapFileCall(promises, name, withPromise);
  }
  for (const name of ["read", "close"]) {
    wrapFileCall(
      Dir.prototype,
      name,
      (sandbox, call, args) => (args[0] ? withCallback : withPromise)(sandbox, call, args),
    );
  }
  for (const name of ["entries", Symbol.asyncIterator]) {
    wrapFileCall(Dir.prototype, name, withIterator);
  }
}
