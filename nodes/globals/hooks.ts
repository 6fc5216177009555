/**
 * Async hooks, which observe every promise and callback. Hooks slow all of those down, so they are
 * enabled only while a run needs them.
 */
import { createHook } from "node:async_hooks";
import v8 from "node:v8";
import type { Surroundings } from "../../lib/own_code/surroundings.ts";

interface Callbacks {
  init?(resource: object, type?: unknown): void;
  /** Is called before a callback or a promise reaction runs. Only Deno passes the promise. */
  before(promise?: object): void;
  after?(): void;
}

export class Hooks {
  readonly runs = new Set<Surroundings>();
  private disable = (): void => {};

  constructor(private readonly callbacks: Callbacks) {}

  /** Keeps the hooks enabled until the run with this main sandbox ends. */
  enableFor(main: Surroundings): void {
    if (this.runs.has(main)) return;
    if (this.runs.add(main).size === 1) this.enable();
    main.onEnd(() => {
      this.runs.delete(main);
      if (this.runs.size === 0) this.disable();
    });
  }

  private enable(): void {
    const { init, before, after } = this.callbacks;
    const hook = createHook({
      ...init && { init: (_id, type, _trigger, resource) => init(resource, type) },
      before: () => before(),
      ...after && { after },
    }).enable();
    // Deno's async hooks do not report promises, so V8's promise hooks are added there.
    const stop = "Deno" in globalThis ? v8.promiseHooks.createHook(this.callbacks) : undefined;
    this.disable = () => {
      hook.disable();
      stop?.();
    };
  }
}
