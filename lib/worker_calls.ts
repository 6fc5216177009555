/**
 * Calls to a worker. Its script gives an object to {@link serve}, and {@link connect} makes that
 * object's methods callable from outside.
 *
 * Comlink carries the calls, results and errors. Two things are added. Comlink never settles a call
 * to a worker that has ended. And it gives each callback a channel of its own, on which progress
 * may arrive after the result.
 */
// The package's main file is CommonJS, which slows the start of every worker in Deno.
// @ts-types="comlink"
import { type Endpoint, expose, transfer, wrap } from "comlink/dist/esm/comlink.mjs";

/** Marks the buffers of a result, so that they are handed over without a copy. */
export { transfer };

/**
 * The worker's methods. An argument may be a callback, which returns nothing to the worker. It is
 * called in the worker's order, and only until its call is settled.
 */
export type Calls<Api> = {
  readonly [Name in keyof Api]: Api[Name] extends (...args: infer Args) => infer Result
    ? (...args: Args) => Promise<Awaited<Result>>
    : never;
};

export interface Connection<Api> {
  readonly calls: Calls<Api>;
  /** Terminates the worker. Open and later calls are rejected, by default with an `AbortError`. */
  close(reason?: unknown): void;
}

/** The worker's script did not load, or threw outside a call. */
export class WorkerFailure extends Error {
  override name = "WorkerFailure";
}

type Method = (...args: unknown[]) => unknown;
/** `callbacks` are the positions of the arguments that are functions. */
type Invoke = (call: number, name: string, args: unknown[], callbacks: number[]) => unknown;

/** The worker's side. */
export function serve(api: object, port = globalThis as unknown as Endpoint): void {
  const invoke: Invoke = (call, name, args, callbacks) => {
    for (const position of callbacks) {
      args[position] = (...values: unknown[]) => port.postMessage({ call, position, values });
    }
    return Reflect.apply(Reflect.get(api, name), api, args);
  };
  expose(invoke, port);
}

/**
 * The caller's side. If the signal is aborted or the script fails, the worker is terminated, and
 * open and later calls are rejected with the signal's reason or a {@link WorkerFailure}.
 */
export function connect<Api>(worker: Worker, signal?: AbortSignal): Connection<Api> {
  const invoke = wrap<Invoke>(worker);
  const open = new Map<number, { args: unknown[]; reject: (reason: unknown) => void }>();
  const ended = new AbortController();
  let count = 0;

  function end(reason?: unknown): void {
    ended.abort(reason);
    worker.terminate();
    for (const { reject } of open.values()) reject(ended.signal.reason);
    open.clear();
  }

  function send(name: string, args: unknown[]): Promise<unknown> {
    const call = ++count;
    const callbacks = args.flatMap((arg, position) => typeof arg === "function" ? position : []);
    const data = args.map((arg) => typeof arg === "function" ? null : arg);
    return new Promise((resolve, reject) => {
      ended.signal.throwIfAborted();
      open.set(call, { args, reject });
      invoke(call, name, data, callbacks).then(resolve, reject);
    }).finally(() => open.delete(call));
  }

  worker.addEventListener("message", ({ data }) => {
    const callback = open.get(data.call)?.args[data.position] as Method | undefined;
    callback?.(...data.values);
  });
  worker.addEventListener("error", (event) => {
    event.preventDefault();
    end(new WorkerFailure(event.message || "It could not be loaded"));
  });
  if (signal?.aborted) end(signal.reason);
  else signal?.addEventListener("abort", () => end(signal.reason), { signal: ended.signal });

  const calls = new Proxy({} as Calls<Api>, {
    // With a `then`, the object would be taken for a promise.
    get: (_, name: string) =>
      name === "then" ? undefined : (...args: unknown[]) => send(name, args),
  });
  return { calls, close: end };
}
