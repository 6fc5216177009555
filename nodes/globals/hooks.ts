/**
 * Async hooks, which observe every promise and callback. Hooks slow all of those down, so they are
 * enabled only while a run needs them.
 */
import { createHook } from "node:async_hooks";
import v8 from "node:v8";
import type { Sandbox } from "../../lib/own_code/sandbox.ts";

interface Callbacks {
  init?(resource: object, type?: unknown): void;
  /** Is called before a callback or a promise reaction runs. Only Deno passes the promise. */
  before(promise?: object): void;
  after?(): void;
}

export class Hooks {
  readonly mainSandboxes = new Set<Sandbox>();
  private disable = (): void => {};

  constructor(private readonly callbacks: Callbacks) {}

  /** Keeps the hooks enabled until the run with this main sandbox ends. */
  enableFor(main: Sandbox): void {
    if (this.mainSandboxes.has(main)) return;
    this.mainSandboxes.add(main);
    if (this.mainSandboxes.size === 1) this.enable();
    main.onEnd(() => {
      this.mainSandboxes.delete(main);
      if (this.mainSandboxes.size === 0) this.disable();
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
