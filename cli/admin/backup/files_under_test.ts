/** Lets tests see what an export prints, and which files it leaves. */
import fs from "node:fs";
import { replacing } from "./members_under_test.ts";

/**
 * Replaces the process's output streams, signal listeners and exit with fakes that record what
 * happens.
 */
export function capturing() {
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

export const namesIn = (directory: string) =>
  [...Deno.readDirSync(directory)].map(({ name }) => name);
