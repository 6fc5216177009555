/**
 * Ports for a cluster's nodes: finds free ones, and the processes on taken ones.
 *
 * Free ports are chosen below the ephemeral range, from which the operating system takes the source
 * ports of outgoing connections. While a node is down, any connection on the machine can take a port of
 * that range. Worse, a peer that keeps trying to connect to such a port can get the same port as its
 * source and connect to itself.
 */
import { holderOf } from "./port_holder.ts";

/** Ports for `port: 0`: above those of common services, below the ephemeral ranges of Linux and macOS. */
const FREE_PORT_MIN = 12_000;
const FREE_PORT_MAX = 31_999;
/** `2/4` limits free ports to the second of four parts, for programs that run side by side. */
const SHARE_VARIABLE = "DYNAMO_FREE_PORTS_SHARE";
export const PORT_MAX = 65_535;
const ATTEMPTS_MAX = 2_000;

interface TakenPort {
  readonly port: number;
  /** The process that has it if known, or the system's error. */
  readonly reason: string;
}

/**
 * The ports that this process was given last, up to a quarter of the range. They look free until
 * their nodes have started, and while those are down.
 */
let given: readonly number[] = [];

/**
 * `count` free ports at `host`, consecutive if possible. None is among `reserved`, the ports of nodes
 * that may not be listening. Throws if there are not enough.
 */
export function freePorts(host: string, count: number, reserved: readonly number[] = []): number[] {
  const found: number[] = [];
  const skipped = new Set([...given, ...reserved]);
  const [least, most] = freePortRange();
  const randomPort = () => least + Math.floor(Math.random() * (most - least + 1));
  let port = randomPort();
  for (let attempt = 0; attempt < ATTEMPTS_MAX && found.length < count; attempt++) {
    const next = port + 1 > most ? least : port + 1;
    const free = !skipped.has(port) && listenErrorOf(host, port) === null;
    skipped.add(port);
    if (free) found.push(port);
    // After a taken port, a random one: another launcher may be taking consecutive ports from here.
    port = free ? next : randomPort();
  }
  if (found.length < count) {
    throw new Error(
      `Cannot find ${count} free ports on ${host} from ${least} to ${most}: ` +
        `found ${found.length}`,
    );
  }
  given = [...given, ...found].slice(-Math.ceil((most - least) / 4));
  return found;
}

/** The port of a node with `--port 0`. Throws the system's error if it cannot listen at `host`. */
export function freePortOn(host: string): number {
  Deno.listen({ hostname: host, port: 0 }).close();
  return freePorts(host, 1)[0] as number;
}

/**
 * The environment for the `index`-th of `count` programs that must not take each other's ports. A port
 * looks free to others until its node has started, and while that node is down.
 */
export function shareOfFreePorts(index: number, count: number): Record<string, string> {
  return { [SHARE_VARIABLE]: `${index + 1}/${count}` };
}

function freePortRange(): [least: number, most: number] {
  const { state } = Deno.permissions.querySync({ name: "env", variable: SHARE_VARIABLE });
  const share = (state === "granted" ? Deno.env.get(SHARE_VARIABLE) : undefined) ?? "1/1";
  const [i = 0, n = 0] = /^\d\d?\/\d\d?$/.test(share) ? share.split("/").map(Number) : [];
  if (i < 1 || i > n) {
    throw new Error(`${SHARE_VARIABLE} must be i/n with i from 1 to n: current value is ${share}`);
  }
  const size = Math.floor((FREE_PORT_MAX + 1 - FREE_PORT_MIN) / n);
  return [FREE_PORT_MIN + (i - 1) * size, FREE_PORT_MIN + i * size - 1];
}

/** The ports on which this process cannot listen at `host`. */
export async function takenPorts(host: string, ports: readonly number[]): Promise<TakenPort[]> {
  const taken: TakenPort[] = [];
  for (const port of ports) {
    const error = listenErrorOf(host, port);
    if (error === null) continue;
    const isInUse = error instanceof Deno.errors.AddrInUse;
    const reason = isInUse ? await holderOf(port) ?? "an unknown process" : error.message;
    taken.push({ port, reason });
  }
  return taken;
}

/** The error of an attempt to listen on the port; null if it is free. */
function listenErrorOf(host: string, port: number): Error | null {
  try {
    Deno.listen({ hostname: host, port }).close();
    return null;
  } catch (error) {
    return error as Error;
  }
}
