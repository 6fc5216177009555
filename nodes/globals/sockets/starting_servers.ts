/**
 * An unknown port on loopback may be that of a process which is still starting. A connection to it must not
 * go to the machine's port, where the user's real server may listen. So it waits.
 */
import type { Surroundings } from "../../../lib/own_code/surroundings.ts";
import { type Address, isLoopback } from "./addresses.ts";
import { listenerAt } from "./servers.ts";

/** Below undici's timeout for a connection. */
const WAIT_MS = 8_000;
const LOOK_MS_MAX = 100;

/** By run, the processes that wait here. Two that need a real service to start must not wait for each other. */
const waiting = new WeakMap<Surroundings, Set<Surroundings>>();

export function mayListenSoon(run: Surroundings, address: Address): boolean {
  const blocked = run.main.starting.has(run.processName ?? "") ? waiting.get(run.main) ?? [] : [];
  const names = [run, ...blocked].map(({ processName }) => processName);
  return !run.hasEnded && isLoopback(address.host) && listenerAt(run, address) === undefined &&
    [...run.main.starting].some((name) => !names.includes(name));
}

/** Resolves with whether the address belongs to the run. While that stays open, it does, and refuses. */
export async function untilKnown(run: Surroundings, address: Address): Promise<boolean> {
  const waiters = waiting.get(run.main) ?? new Set();
  waiting.set(run.main, waiters.add(run));
  for (let waitedMs = 0; waitedMs < WAIT_MS && mayListenSoon(run, address);) {
    const pauseMs = Math.min(waitedMs + 1, LOOK_MS_MAX);
    await new Promise<void>((wake) => run.after(pauseMs, wake));
    waitedMs += pauseMs;
  }
  waiters.delete(run);
  return mayListenSoon(run, address) || listenerAt(run, address) !== undefined;
}
