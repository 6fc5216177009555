/** The address that a socket connects to, or that a server listens on. */
import net, { type AddressInfo } from "node:net";

export interface Address {
  readonly host?: string | null;
  readonly port?: number | string | null;
  /** The path of a Unix socket. A TCP address has none. */
  readonly path?: string | null;
}

export interface Options extends Address {
  readonly signal?: AbortSignal;
  readonly family?: number | string;
  readonly localAddress?: string;
  readonly localPort?: number;
}

type Arguments = [options: Options, callback: (() => void) | null];

/**
 * Normalises the arguments of `connect` or `listen`. `net.connect` passes them ready normalised.
 */
export function readArguments(args: unknown[]): Arguments {
  return Array.isArray(args[0]) ? args[0] as Arguments : Reflect.get(net, "_normalizeArgs")(args);
}

export function addressOf({ protocol, hostname, port }: URL): { host: string; port: number } {
  return {
    host: hostname.replace(/^\[|\]$/g, ""),
    port: Number(port || (protocol === "https:" ? 443 : 80)),
  };
}

export function isLoopback(host: Address["host"]): boolean {
  return !host || /^(localhost|(::ffff:)?127(\.\d+){3}|0\.0\.0\.0|::1?)$/i.test(host);
}

export function isPort(given: Address["port"]): boolean {
  const port = Number(given ?? 0);
  return port === (port & 0xffff);
}

/** True if the `blockList` of a server or socket contains the address. */
export function isBlocked(by: object, address: string | undefined): boolean {
  const list: net.BlockList | undefined = Reflect.get(by, "blockList");
  return address !== undefined && !!list?.check(address, net.isIPv6(address) ? "ipv6" : "ipv4");
}

export function textOf({ host, port, path }: Address): string {
  return path || `${host?.includes(":") ? `[${host}]` : host || "localhost"}:${port}`;
}

/** Returns an address's key in maps. A run has one machine, so all loopback names share a key. */
export function keyOf({ host = null, port, path = null }: Address): string {
  return textOf({ host: isLoopback(host) ? null : host, port: Number(port), path });
}

export function infoOf({ host, port, family }: Options): AddressInfo {
  const loopback = family === 6 || family === "IPv6" ? "::1" : "127.0.0.1";
  const address = host && net.isIP(host) ? host : loopback;
  return { address, family: `IPv${net.isIP(address)}`, port: Number(port ?? 0) };
}
