/** Where a socket connects to, or where a server listens. */
import net, { type AddressInfo } from "node:net";

export interface Address {
  readonly host?: string | null;
  readonly port?: number | string | null;
  /** Of a Unix socket. */
  readonly path?: string | null;
}

type Arguments = [
  options: Address & { readonly signal?: AbortSignal },
  callback: (() => void) | null,
];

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

export function textOf({ host, port, path }: Address): string {
  return path || `${host?.includes(":") ? `[${host}]` : host || "localhost"}:${port}`;
}

/** A run has one machine, so all names of loopback are one. */
export function keyOf({ host = null, port, path = null }: Address): string {
  return textOf({ host: isLoopback(host) ? null : host, port: Number(port), path });
}

export function infoOf({ host, port }: Address): AddressInfo {
  const address = host && net.isIP(host) ? host : "127.0.0.1";
  return { address, family: `IPv${net.isIP(address)}`, port: Number(port ?? 0) };
}
