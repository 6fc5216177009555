/**
 * Makes virtual time wait for a call on a regular file, in each of the forms that runtimes have.
 *
 * A result also reaches a process that has crashed since, where it can send nothing. Logs, the loader of
 * modules and libraries for atomic writes queue their work in a module, which a lost result would block
 * for all later runs.
 */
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
/** The calls that change a file by its path. A descriptor may be that of a log which processes share. */
const CHANGES =
  /^((write|append|copy)(Text)?File|create|cp|mkdir|rename|remove|rm|rmdir|truncate|(un|sym)?link)(Sync)?$/;

const { fstatSync, statSync } = fs;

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

/** A `finally` runs after an exit only here, so it must not remove the lock that a real exit leaves. */
function refuseAfterExit(run: Surroundings | undefined, name: string, target: unknown): void {
  if (!run?.hasExited || !CHANGES.test(name) || typeof target === "number") return;
  throw new Error(`Process ${run.processName} has exited, so it cannot call ${name}`);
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
      const call: Call = (given) => {
        refuseAfterExit(caller, name, target);
        return runs.run(undefined, Reflect.apply, real, self, given);
      };
      if (liveRun() !== undefined) return form(caller, call, args);
      excuse(caller);
      return Reflect.apply(real, self, args);
    },
  });
  if (!CHANGES.test(name)) return;
  wrap(owner, `${name}Sync`, {
    apply(real, self, args) {
      refuseAfterExit(runs.getStore(), `${name}Sync`, args[0]);
      return Reflect.apply(real, self, args);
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
