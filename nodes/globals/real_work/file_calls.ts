/**
 * Makes virtual time wait for a call on a regular file, in each of the forms that runtimes have.
 *
 * A result also reaches a process that has crashed since, where it can send nothing. Logs, the loader of
 * modules and libraries for atomic writes queue their work in a module, which a lost result would block
 * for all later runs.
 */
import { devNull } from "node:os";
import type { Surroundings } from "../../../lib/own_code/surroundings.ts";
import { fs } from "../builtins.ts";
import { liveRun, type Real, scopeIn, wrap } from "../routing.ts";
import { runs } from "../runs.ts";
import { excuse } from "./races.ts";

/** Calls the wrapped function with these arguments, outside the run. */
type Call = (args: unknown[]) => unknown;
export type Form = (run: Surroundings, call: Call, args: unknown[]) => unknown;

/** The calls that can wait for the other end of a pipe or a terminal. */
const TRANSFERS = /^(open|create|readv?|writev?|(read|write|append|copy)(Text)?File)$/;
const CHANGES =
  /^(writev?|(write|append|copy)(Text)?File|create|cp|mkdir|mkdtemp|makeTemp(Dir|File)|rename|remove|rm|rmdir|f?truncate|(un|sym)?link|[fl]?(chmod|chown|utimes?))$/;
const OPENS = /^(open|create)$/;

/** By start of a process, the descriptors and files that it has opened. */
const opened = new WeakMap<Surroundings, Set<unknown>>();
const { fstatSync, openSync, statSync } = fs;
let nullDevice: number | undefined;

/** `target`: a path, a descriptor or an open file. The standard streams never count, even if redirected. */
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
    // The call fails at once too.
    return true;
  }
}

/** Whether `open` with these flags or options empties a file, or creates one as a lock. */
function makesNewFile(flags: unknown): boolean {
  if (typeof flags === "string") return /[wx]/.test(flags);
  if (typeof flags === "number") {
    return (flags & (fs.constants.O_TRUNC | fs.constants.O_EXCL)) !== 0;
  }
  return Boolean(Object(flags).truncate || Object(flags).createNew);
}

/**
 * A real exit leaves the lock that a `finally` would remove, and loses what a stream has not written. So this
 * throws for a change after an exit, or returns arguments with which it does nothing.
 *
 * An open file may be a shared log, which an error would break for all. Writes to it go on if others have
 * opened it, and otherwise go to the null device.
 */
function afterExit(run: Surroundings, name: string, target: unknown, args: unknown[]): unknown[] {
  if (!(name === "open" ? makesNewFile(args[1]) : CHANGES.test(name))) return args;
  const isOpenFile = typeof target === "number" || "stat" in Object(target);
  if (isOpenFile && !opened.get(run)?.has(target)) return args;
  if (typeof target === "number" && name.startsWith("write")) {
    return args.with(0, nullDevice ??= openSync(devNull, "w"));
  }
  throw new Error(
    `Process ${run.processName} has exited, so it cannot call ${name}. ` +
      "If processes share this file, open it before the run",
  );
}

/** Calls a function that opens a file, with a callback, with a promise or at once. */
function open(run: Surroundings, call: Call, args: unknown[]): unknown {
  const note = (file: unknown): unknown => {
    opened.set(run, (opened.get(run) ?? new Set()).add(file));
    return file;
  };
  const callback = args.at(-1);
  if (typeof callback === "function") {
    return call(args.with(-1, (error: unknown, fd: unknown) => callback(error, note(fd))));
  }
  const result = call(args) as Promise<unknown>;
  return "then" in Object(result) ? result.then(note) : note(result);
}

/** The wrapped function, as the code of this run calls it. */
function callOf(run: Surroundings, name: string, target: unknown, real: Call): Call {
  const outside: Call = (args) => runs.run(undefined, real, args);
  return (given) => {
    const args = run.hasExited ? afterExit(run, name, target, given) : given;
    return OPENS.test(name) ? open(run, outside, args) : outside(args);
  };
}

/** `isMethod`: the file is the owner of the function, and not its first argument. */
export function holdFor(owner: object, key: string | symbol, form: Form, isMethod = false): void {
  const name = String(key);
  wrap(owner, key, {
    apply(real, self, args) {
      const [caller, target] = [runs.getStore(), isMethod ? self : args[0]];
      if (caller === undefined || (TRANSFERS.test(name) && !isRegular(target))) {
        return Reflect.apply(real, self, args);
      }
      if (liveRun() === undefined) {
        excuse(caller);
        return Reflect.apply(real, self, args);
      }
      // A change waits until the turn is over, so that an exit in this turn loses it.
      if (CHANGES.test(name) && caller.processName !== undefined && !caller.realWork.isHolding) {
        caller.realWork.holdForTurn(caller);
      }
      return form(
        caller,
        callOf(caller, name, target, (given) => Reflect.apply(real, self, given)),
        args,
      );
    },
  });
  if (!CHANGES.test(name) && !OPENS.test(name)) return;
  wrap(owner, `${name}Sync`, {
    apply(real, self, args) {
      const caller = runs.getStore();
      const call: Call = (given) => Reflect.apply(real, self, given);
      return (caller === undefined ? call : callOf(caller, name, isMethod ? self : args[0], call))(
        args,
      );
    },
  });
}

export function withPromise(run: Surroundings, call: Call, args: unknown[]): Promise<unknown> {
  return run.realWork.hold(run, () => call(args) as Promise<unknown>);
}

export const withCallback: Form = (run, call, args) => {
  const at = args.findLastIndex((each) => typeof each === "function");
  if (at === -1) return call(args);
  const [callback, scope] = [args[at] as Real, scopeIn(run)];
  const start = (): Promise<unknown[]> => {
    let finish: (results: unknown[]) => void;
    const results = new Promise<unknown[]>((resolve) => finish = resolve);
    call(args.with(at, (...given: unknown[]) => finish(given)));
    return results;
  };
  return void run.realWork.hold(run, start).catch((error) => [error])
    .then((results) => scope(() => callback(...results)));
};

export const withIterator: Form = (_run, call, args) => {
  const iterator = (call(args) as AsyncIterable<unknown>)[Symbol.asyncIterator]();
  for (const name of ["next", "return"]) holdFor(iterator, name, withPromise);
  return Object.assign(iterator, { [Symbol.asyncIterator]: () => iterator });
};

/** A stream needs virtual time to go on, so each of its pieces is written with a call of its own. */
export function isStream(data: unknown): data is AsyncIterable<never> {
  return Symbol.asyncIterator in Object(data);
}
