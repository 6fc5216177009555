/**
 * Lets a client find the simulated run that it is being called in. `dynamo-simulator/globals`
 * registers a `Router` for this, and without that import there is none. The router is stored under
 * a registered symbol, so that all bundles of the package share it.
 */
import type { ClientHost } from "./host.ts";

/** The part of a simulated run's sandbox that a client uses. */
export interface AmbientRun {
  /** The name of the simulated process that the code runs in. Absent for the user's function. */
  readonly processName?: string;
  /**
   * Returns a simulated host for a client. A process wraps the client's existing `host`, if any.
   */
  newClientHost(host?: ClientHost): ClientHost;
}

export interface Router<Run = AmbientRun> {
  /**
   * Returns the calling code's sandbox, if it is in a run. Also checks for a race with real work.
   */
  current(): Run | undefined;
  /** Runs the callback inside the sandbox. All asynchronous work that it starts stays there too. */
  enter<T>(run: Run, callback: () => T): T;
  /** Wraps the timers again before each turn of a run, as a test runner may have replaced them. */
  refresh(): void;
}

export const ROUTER = Symbol.for("dynamo-simulator.router");
/**
 * The key of the internal option that holds the package's own transport. A simulated run replaces
 * this transport, but never a `fetch` that the user has passed.
 */
export const BUILT_IN = Symbol("built in");

export function routerOf<Run = AmbientRun>(): Router<Run> | undefined {
  return (globalThis as { [ROUTER]?: Router<Run> })[ROUTER];
}
