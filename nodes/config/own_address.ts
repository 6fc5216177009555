/**
 * Decides where a node listens, and which URL it advertises to its peers.
 *
 * The two can differ, as behind a proxy. A flag that is left out keeps its value from the last
 * start. A new `--host` or `--port` changes the URL only if the URL had the old host or port.
 */
import { ConfigError } from "../../lib/dynamo/types/config.ts";

export const HOST_DEFAULT = "127.0.0.1";
export const PORT_DEFAULT = 9101;

export interface Address {
  readonly host: string;
  readonly port: number;
  readonly hasTls: boolean;
  readonly url: string;
}

/** The parts of a node's address that its flags give. Undefined means not given. */
export interface AddressFlags {
  readonly host: string | undefined;
  readonly port: number | undefined;
  readonly url: string | undefined;
  readonly cert: string | undefined;
}

/** Combines the flags with `last`, the node's previous address. Throws {@link ConfigError}. */
export function ownAddress(flags: AddressFlags, last: Partial<Address>): Address {
  const hasTls = flags.cert !== undefined;
  if (last.hasTls === true && !hasTls && flags.url === undefined) {
    throw new ConfigError(
      `This node has served TLS, at ${last.url}: give --cert and --key again. To serve cleartext ` +
        "from here on, give its new address with --url",
    );
  }
  const host = flags.host ?? last.host ?? HOST_DEFAULT;
  const lastPort = last.port ?? (last.url === undefined ? PORT_DEFAULT : portOf(last.url));
  const port = flags.port ?? lastPort;
  if (flags.url !== undefined) return { host, port, hasTls, url: flags.url };
  const url = new URL(last.url ?? `http://${HOST_DEFAULT}:${lastPort}`);
  if (portOf(url.href) === lastPort) {
    if (hasTls) url.protocol = "https:";
    url.port = `${port}`;
  }
  if (followsHost(url, flags, last) && !isWildcard(host)) url.hostname = urlHost(host);
  if (isWildcardUrl(url.href)) url.hostname = HOST_DEFAULT;
  const isSame = last.url !== undefined && url.origin === new URL(last.url).origin;
  return { host, port, hasTls, url: isSame ? last.url : url.origin };
}

/** True if the host in the node's `url` should change along with the host that it listens on. */
function followsHost({ hostname }: URL, flags: AddressFlags, last: Partial<Address>): boolean {
  if (last.url === undefined) return true;
  // If the last host is unknown, only an IP address in the URL is replaced. A name may well resolve
  // to the new host.
  if (last.host === undefined) return flags.host !== undefined && /^[\d.]+$|^\[/.test(hostname);
  return hostname === urlHost(isWildcard(last.host) ? HOST_DEFAULT : last.host);
}

/** True if the host means all interfaces. A node can listen there, but cannot be called there. */
export function isWildcard(host: string): boolean {
  return isWildcardUrl(`http://${urlHost(host)}`);
}

export function isWildcardUrl(url: string): boolean {
  return ["0.0.0.0", "[::]"].includes(URL.parse(url)?.hostname ?? "");
}

export function urlHost(host: string): string {
  return host.includes(":") && !host.startsWith("[") ? `[${host}]` : host;
}

export function portOf(url: string): number {
  return Number(new URL(url).port) || (url.startsWith("https:") ? 443 : 80);
}
