/** Where a socket connects to, or where a server listens. */
import net, { type AddressInfo } from "node:net";

export interface Address {
  readonly host?: string | null;
  readonly port?: number | string | null;
  /** Of a Unix socket. */
  readonly path?: string | null;
}

export interface Options extends Address {
  readonly signal?: AbortSignal;
  readonly family?: number | string;
  readonly localAddress?: string;
  readonly localPort?: number;
}

type Arguments = [options: Options, callback: (() => void) | null];

/** The arguments of `connect` or `listen`, in any of their forms. `net.connect` has read them already. */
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

/** Whether the `blockList` of a server or socket has the address. Node.js 20 keeps no such list. */
export function isBlocked(by: object, address: string | undefined): boolean {
  const list: net.BlockList | undefined = Reflect.get(by, "blockList");
  return address !== undefined && !!list?.check(address, net.isIPv6(address) ? "ipv6" : "ipv4");
}

export function textOf({ host, port, path }: Address): string {
  return path || `${host?.includes(":") ? `[${host}]` : host || "localhost"}:${port}`;
}

/** A run has one machine, so all names of loopback are one. */
export function keyOf({ host = null, port, path = null }: Address): string {
  return textOf({ host: isLoopback(host) ? null : host, port: Number(port), path });
}

export function infoOf({ host, port, family }: Options): AddressInfo {
  const loopback = family === 6 || family === "IPv6" ? "::1" : "127.0.0.1";
  const address = host && net.isIP(host) ? host : loopback;
  return { address, family: `IPv${net.isIP(address)}`, port: Number(port ?? 0) };
}
