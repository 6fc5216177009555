/**
 * Delays connections to loopback ports on which nothing listens yet. Such a port may belong to a
 * process that is still starting. The connection must not go to the machine's real port in the
 * meantime, because the user's real server may be listening there.
 */
import type { Sandbox } from "../../../lib/own_code/sandbox.ts";
import { type Address, isLoopback, keyOf } from "./addresses.ts";
import { isRealPort } from "./real_sockets.ts";
import { leftOpenAt, listenerAt } from "./servers.ts";

/**
 * The longest wait for a starting process. It is below the five seconds after which the default
 * `http.Agent` reports a timeout, since that error would not name the cause.
 */
const WAIT_MS = 4_000;
const POLL_MS_MAX = 100;

/**
 * For each run, the pairs of process and address for which no connection waits. Mostly the process
 * has connected to that address itself, so it will not be the one to listen there.
 */
const notExpected = new WeakMap<Sandbox, Set<string>>();

export function mayBeInRun(sandbox: Sandbox, address: Address): boolean {
  if (listenerAt(sandbox, address) !== undefined) return true;
  return !sandbox.isOver &&
    (leftOpenAt(address) !== undefined ||
      (isLoopback(address.host) && sandbox.main.starting.size > 0));
}

/**
 * Calls `found` once a server listens at the address, or none can be expected any more. `late`
 * names the processes that were still starting when the wait was given up. It is empty if a real
 * server, or one that an earlier run left open, has the address.
 */
export function untilKnown(
  sandbox: Sandbox,
  address: Address,
  found: (late: readonly string[]) => void,
): void {
  const { main } = sandbox;
  const asked = notExpected.get(main) ?? new Set();
  notExpected.set(main, asked);
  asked.add(`${sandbox.processName} ${keyOf(address)}`);
  const isTaken = leftOpenAt(address) !== undefined || isRealPort(address);
  const poll = (waitedMs: number): void => {
    if (listenerAt(sandbox, address) !== undefined) return found([]);
    const late = [...main.starting].filter((name) => !asked.has(`${name} ${keyOf(address)}`));
    if (late.length > 0 && waitedMs < WAIT_MS && !leftOpenAt(address)?.hasFreePort) {
      const pauseMs = Math.min(waitedMs + 1, POLL_MS_MAX);
      main.after(pauseMs, () => poll(waitedMs + pauseMs));
      return;
    }
    // The address has a server after all, so never wait for these processes here again. Their
    // `start` may be an endless loop, which would delay every connection.
    if (isTaken) late.forEach((name) => asked.add(`${name} ${keyOf(address)}`));
    leftOpenAt(address)?.openIn(main);
    found(isTaken ? [] : late);
  };
  poll(0);
}
