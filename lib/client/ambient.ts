/**
 * How code finds the simulated run that it is called in. `dynamo-simulator/globals` registers a router;
 * without that import there is none. The package's bundles share it under a registered symbol.
 */
import type { ClientHost } from "./host.ts";

/** What a client needs of a run. */
export interface AmbientRun {
  /** Of the application's process that the code runs in, if any. */
  readonly processName?: string;
  /** A process puts itself between a client and the `host` that the client has already. */
  newClientHost(host?: ClientHost): ClientHost;
}

export interface Router<Run = AmbientRun> {
  /** The run of the calling code. Each call also notices whether that code has raced with real work. */
  current(): Run | undefined;
  /** Calls `act`, which belongs to the run with all that it starts. */
  enter<T>(run: Run, act: () => T): T;
  /** Called before each turn of a run, as a test runner may have replaced timers since. */
  refresh(): void;
}

export const ROUTER = Symbol.for("dynamo-simulator.router");
/** The option that has the package's own transport. A run takes its place, but not that of a user's `fetch`. */
export const BUILT_IN = Symbol("built in");

export function routerOf<Run = AmbientRun>(): Router<Run> | undefined {
  return (globalThis as { [ROUTER]?: Router<Run> })[ROUTER];
}
