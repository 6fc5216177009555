/**
 * An unknown port on loopback may be that of a process which is still starting. A connection to it must not
 * go to the machine's port, where the user's real server may listen. So it waits.
 */
import type { Surroundings } from "../../../lib/own_code/surroundings.ts";
import { type Address, isLoopback, keyOf } from "./addresses.ts";
import { isRealPort } from "./real_sockets.ts";
import { leftOpenAt, listenerAt } from "./servers.ts";

/** Below the five seconds after which the default `http.Agent` reports a timeout, which names no cause. */
const WAIT_MS = 4_000;
const LOOK_MS_MAX = 100;

/** By run, which process is not expected at which address, mostly because it has called there itself. */
const callers = new WeakMap<Surroundings, Set<string>>();

export function mayBeInRun(run: Surroundings, address: Address): boolean {
  if (listenerAt(run, address) !== undefined) return true;
  return !run.isOver &&
    (leftOpenAt(address) !== undefined || (isLoopback(address.host) && run.main.starting.size > 0));
}

/** Calls `found` once a server has the address, or none will. `late`: the processes that were given up on. */
export function untilKnown(
  run: Surroundings,
  address: Address,
  found: (late: readonly string[]) => void,
): void {
  const { main } = run;
  const asked = callers.get(main) ?? new Set();
  callers.set(main, asked.add(`${run.processName} ${keyOf(address)}`));
  const isTaken = leftOpenAt(address) !== undefined || isRealPort(address);
  const look = (waitedMs: number): void => {
    if (listenerAt(run, address) !== undefined) return found([]);
    const late = [...main.starting].filter((name) => !asked.has(`${name} ${keyOf(address)}`));
    if (late.length > 0 && waitedMs < WAIT_MS && !leftOpenAt(address)?.hasFreePort) {
      const pauseMs = Math.min(waitedMs + 1, LOOK_MS_MAX);
      return void main.after(pauseMs, () => look(waitedMs + pauseMs));
    }
    // A `start` may be a loop that never returns, which must not hide a server of the test for good.
    if (isTaken) late.forEach((name) => asked.add(`${name} ${keyOf(address)}`));
    leftOpenAt(address)?.openIn(main);
    found(isTaken ? [] : late);
  };
  look(0);
}
