/**
 * Finds free ports for a cluster's nodes.
 *
 * Free ports are chosen below the ephemeral range, from which the operating system takes the source
 * ports of outgoing connections. While a node is down, any connection on the machine can take a
 * port of that range. Worse, a peer that keeps trying to connect to such a port can get the same
 * port as its source, and connect to itself.
 */

/** The range for free ports: above common services, below Linux's and macOS's ephemeral ports. */
const FREE_PORT_MIN = 12_000;
const FREE_PORT_MAX = 31_999;
/** Limits the range of free ports for parallel programs: `2/4` means the second of four parts. */
const SHARE_VARIABLE = "DYNAMO_FREE_PORTS_SHARE";
export const PORT_MAX = 65_535;
const ATTEMPTS_MAX = 2_000;

/**
 * The ports most recently handed out in this process, up to a quarter of the range. They are
 * skipped, because they look free until their nodes have started, and while those are down.
 */
let given: readonly number[] = [];

/**
 * Returns `count` free ports at `host`, consecutive if possible. It skips `reserved`, the ports of
 * nodes that may not be listening at the moment. Throws if there are not enough.
 */
export function freePorts(host: string, count: number, reserved: readonly number[] = []): number[] {
  const found: number[] = [];
  const skipped = new Set([...given, ...reserved]);
  const [min, max] = freePortRange();
  const randomPort = () => min + Math.floor(Math.random() * (max - min + 1));
  let port = randomPort();
  for (let attempt = 0; attempt < ATTEMPTS_MAX && found.length < count; attempt++) {
    const next = port + 1 > max ? min : port + 1;
    const free = !skipped.has(port) && listenErrorOf(host, port) === null;
    skipped.add(port);
    if (free) found.push(port);
    // After a taken port, jump at random: another launcher may be taking the next ones too.
    port = free ? next : randomPort();
  }
  if (found.length < count) {
    throw new Error(
      `Cannot find ${count} free ports on ${host} from ${min} to ${max}: ` +
        `found ${found.length}`,
    );
  }
  given = [...given, ...found].slice(-Math.ceil((max - min) / 4));
  return found;
}

/**
 * Returns a free port for `--port 0`. Throws the system's error if `host` cannot be listened on.
 */
export function freePortOn(host: string): number {
  Deno.listen({ hostname: host, port: 0 }).close();
  return freePorts(host, 1)[0] as number;
}

/**
 * Returns the environment for the `index`-th of `count` parallel programs, which gives each its own
 * range of ports. A port looks free to others until its node has started, and while that node is
 * down.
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

/** Tries to listen on the port. Returns the error, or null if the port is free. */
export function listenErrorOf(host: string, port: number): Error | null {
  try {
    Deno.listen({ hostname: host, port }).close();
    return null;
  } catch (error) {
    return error as Error;
  }
}
