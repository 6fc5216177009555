/**
 * Remote calls to a Web Worker. The worker's script passes an object to {@link serve}, and
 * {@link connect} makes that object's methods callable from outside the worker.
 *
 * Comlink carries the calls, results and errors. This file makes up for two of its gaps:
 *
 * - Comlink never settles a call to a worker that has ended. Here such a call is rejected.
 * - Comlink gives each callback its own channel, so a progress report could arrive after the
 *   result. Here callbacks share the result's channel, which keeps them in order.
 */
// The package's main file is CommonJS, which slows the start of every worker in Deno.
// @ts-types="comlink"
import { type Endpoint, expose, transfer, wrap } from "comlink/dist/esm/comlink.mjs";

/**
 * `transfer` marks the buffers of a result, so that they move to the caller without being copied.
 */
export { transfer };

/**
 * The worker's methods as the caller sees them: each returns a promise. An argument may be a
 * callback, whose return value does not reach the worker. Callbacks run in the order in which the
 * worker invoked them, and only until their call has settled.
 */
export type Calls<Api> = {
  readonly [Name in keyof Api]: Api[Name] extends (...args: infer Args) => infer Result
    ? (...args: Args) => Promise<Awaited<Result>>
    : never;
};

export interface Connection<Api> {
  readonly calls: Calls<Api>;
  /**
   * Terminates the worker. Pending and later calls are rejected with `reason`, by default an
   * `AbortError`.
   */
  close(reason?: unknown): void;
}

/** The error for a worker whose script did not load, or threw outside a call. */
export class WorkerFailure extends Error {
  override name = "WorkerFailure";
}

type Method = (...args: unknown[]) => unknown;
/**
 * The one function that the worker exposes through Comlink: it runs the method `name`. `call` is
 * the call's id, and `callbacks` lists the positions in `args` at which the caller passed a
 * function.
 */
type Invoke = (call: number, name: string, args: unknown[], callbacks: number[]) => unknown;

/** Makes the methods of `api` callable through {@link connect}. A worker's script calls this. */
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
 * Connects to a worker whose script calls {@link serve}. If the signal is aborted or the script
 * fails, the worker is terminated, and pending and later calls are rejected with the signal's
 * reason or a {@link WorkerFailure}.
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
    // The proxy must have no `then` method, or `await` would treat it as a promise.
    get: (_, name: string) =>
      name === "then" ? undefined : (...args: unknown[]) => send(name, args),
  });
  return { calls, close: end };
}
