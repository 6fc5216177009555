/** Watches every promise and callback. That slows them all down, so hooks are on only while a run needs them. */
import { createHook } from "node:async_hooks";
import v8 from "node:v8";
import type { Surroundings } from "../../lib/own_code/surroundings.ts";

interface Callbacks {
  init?(resource: object, type?: unknown): void;
  /** Only Deno passes the promise. */
  before(promise?: object): void;
  after?(): void;
}

export class Hooks {
  readonly runs = new Set<Surroundings>();
  private disable = (): void => {};

  constructor(private readonly callbacks: Callbacks) {}

  /** Until the end of the run. */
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
    // The async hooks of Deno leave out promises.
    const stop = "Deno" in globalThis ? v8.promiseHooks.createHook(this.callbacks) : undefined;
    this.disable = () => {
      hook.disable();
      stop?.();
    };
  }
}
