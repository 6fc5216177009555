/**
 * Holds virtual time during a call on a regular file, whether the call uses a promise, a callback
 * or an async iterator.
 *
 * A result is delivered even to a process that has crashed in the meantime, although that process
 * can send nothing. Loggers, the module loader and libraries for atomic writes keep a queue in
 * their module, and a lost result would block that queue in all later runs.
 */
import { devNull } from "node:os";
import type { Sandbox } from "../../../lib/own_code/sandbox.ts";
import { fs } from "../builtins.ts";
import { liveSandbox, type Real, scopeIn, wrap } from "../routing.ts";
import { sandboxContext } from "../sandbox_context.ts";
import { expectWakeUp } from "./races.ts";

/** Calls the real file function with the given arguments, outside any run. */
type Call = (args: unknown[]) => unknown;
/** Makes a call in one style (promise, callback or iterator), and holds virtual time for it. */
export type CallStyle = (sandbox: Sandbox, call: Call, args: unknown[]) => unknown;

/**
 * Matches the calls that can block on a pipe or a terminal. They hold time only on regular files.
 */
const MAY_BLOCK = /^(open|create|readv?|writev?|(read|write|append|copy)(Text)?File)$/;
const CHANGES =
  /^(writev?|(write|append|copy)(Text)?File|create|cp|mkdir|mkdtemp|makeTemp(Dir|File)|rename|remove|rm|rmdir|f?truncate|(un|sym)?link|[fl]?(chmod|chown|utimes?))$/;
const OPENS = /^(open|create)$/;

/** The descriptors and file objects that each sandbox has opened. */
const opened = new WeakMap<Sandbox, Set<unknown>>();
const { fstatSync, openSync, statSync } = fs;
let nullDevice: number | undefined;

/**
 * True unless `target` (a path, a descriptor or an open file) is something that can block, such as
 * a pipe. The standard streams' descriptors never count as regular, even if redirected to a file.
 */
export function isRegular(target: unknown): boolean {
  try {
    if (globalThis.Deno !== undefined && target instanceof Deno.FsFile) {
      return target.statSync().isFile;
    }
    const file = Object(target).fd ?? target;
    if (typeof file === "number") return file > 2 && fstatSync(file).isFile();
    const found = statSync(file, { throwIfNoEntry: false });
    return found === undefined || found.isFile() || found.isDirectory();
  } catch {
    // If `stat` fails, the call itself will fail at once too, so it is safe to hold time for it.
    return true;
  }
}

/** True if `open` with these flags or options truncates a file, or creates it exclusively. */
function makesNewFile(flags: unknown): boolean {
  if (typeof flags === "string") return /[wx]/.test(flags);
  if (typeof flags === "number") {
    return (flags & (fs.constants.O_TRUNC | fs.constants.O_EXCL)) !== 0;
  }
  return Boolean(Object(flags).truncate || Object(flags).createNew);
}

/**
 * Keeps a process that has exited from changing files. A real exit leaves behind the lock that a
 * `finally` would remove, and loses what a stream has not yet written. So this function throws for
 * a change, or returns arguments that make the call harmless.
 *
 * An open file may be a shared log, which an error would break for everyone. So a write to a file
 * that someone else opened goes ahead, and a write to the process's own descriptor goes to the null
 * device.
 */
function afterExit(sandbox: Sandbox, name: string, target: unknown, args: unknown[]): unknown[] {
  const isChange = name === "open" ? makesNewFile(args[1]) : CHANGES.test(name);
  if (!isChange) return args;
  const isOpenFile = typeof target === "number" || "stat" in Object(target);
  if (isOpenFile && !opened.get(sandbox)?.has(target)) return args;
  if (typeof target === "number" && name.startsWith("write")) {
    nullDevice ??= openSync(devNull, "w");
    return args.with(0, nullDevice);
  }
  throw new Error(
    `Process ${sandbox.processName} has exited, so it cannot call ${name}. ` +
      "If processes share this file, open it before the run",
  );
}

/** Calls a function that opens a file, in any calling style, and records the file in `opened`. */
function open(sandbox: Sandbox, call: Call, args: unknown[]): unknown {
  const note = (file: unknown): unknown => {
    opened.set(sandbox, (opened.get(sandbox) ?? new Set()).add(file));
    return file;
  };
  const callback = args.at(-1);
  if (typeof callback === "function") {
    return call(args.with(-1, (error: unknown, fd: unknown) => callback(error, note(fd))));
  }
  const result = call(args) as Promise<unknown>;
  return "then" in Object(result) ? result.then(note) : note(result);
}

/**
 * Returns a function that makes the real call for a sandbox, with the rules for exited processes.
 */
function callOf(sandbox: Sandbox, name: string, target: unknown, real: Call): Call {
  const outside: Call = (args) => sandboxContext.run(undefined, real, args);
  return (given) => {
    const args = sandbox.hasExited ? afterExit(sandbox, name, target, given) : given;
    return OPENS.test(name) ? open(sandbox, outside, args) : outside(args);
  };
}

/**
 * Wraps a file function so that virtual time waits for it, and guards its synchronous twin against
 * exited processes. `isMethod` is true if the file is the call's `this`, not its first argument.
 */
export function wrapFileCall(
  owner: object,
  key: string | symbol,
  style: CallStyle,
  isMethod = false,
): void {
  const name = String(key);
  wrap(owner, key, {
    apply(real, self, args) {
      const caller = sandboxContext.getStore();
      const target = isMethod ? self : args[0];
      if (caller === undefined || (MAY_BLOCK.test(name) && !isRegular(target))) {
        return Reflect.apply(real, self, args);
      }
      if (liveSandbox() === undefined) {
        expectWakeUp(caller);
        return Reflect.apply(real, self, args);
      }
      // Delay a change until the turn is over, so that an exit in the same turn prevents it.
      if (CHANGES.test(name) && caller.processName !== undefined && !caller.realWork.isHolding) {
        caller.realWork.holdForTurn(caller);
      }
      return style(
        caller,
        callOf(caller, name, target, (given) => Reflect.apply(real, self, given)),
        args,
      );
    },
  });
  if (!CHANGES.test(name) && !OPENS.test(name)) return;
  wrap(owner, `${name}Sync`, {
    apply(real, self, args) {
      const caller = sandboxContext.getStore();
      const call: Call = (given) => Reflect.apply(real, self, given);
      if (caller === undefined) return call(args);
      const target = isMethod ? self : args[0];
      return callOf(caller, name, target, call)(args);
    },
  });
}

export function withPromise(sandbox: Sandbox, call: Call, args: unknown[]): Promise<unknown> {
  return sandbox.realWork.hold(sandbox, () => call(args) as Promise<unknown>);
}

export const withCallback: CallStyle = (sandbox, call, args) => {
  const at = args.findLastIndex((each) => typeof each === "function");
  if (at === -1) return call(args);
  const callback = args[at] as Real;
  const scope = scopeIn(sandbox);
  const start = (): Promise<unknown[]> => {
    let finish: (results: unknown[]) => void;
    const results = new Promise<unknown[]>((resolve) => finish = resolve);
    call(args.with(at, (...given: unknown[]) => finish(given)));
    return results;
  };
  sandbox.realWork.hold(sandbox, start).catch((error) => [error])
    .then((results) => scope(() => callback(...results)));
  return undefined;
};

export const withIterator: CallStyle = (_run, call, args) => {
  const iterator = (call(args) as AsyncIterable<unknown>)[Symbol.asyncIterator]();
  for (const name of ["next", "return"]) wrapFileCall(iterator, name, withPromise);
  return Object.assign(iterator, { [Symbol.asyncIterator]: () => iterator });
};

/**
 * True if the data to write is a stream. A stream may need virtual time to produce its chunks, so
 * callers write each chunk with a separate call.
 */
export function isStream(data: unknown): data is AsyncIterable<never> {
  return Symbol.asyncIterator in Object(data);
}
