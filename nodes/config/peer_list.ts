/** Parses the list in `--peers`, and derives the node's own address from it. */
import { ConfigError } from "../../lib/dynamo/types/config.ts";
import type { NodeId } from "../../lib/dynamo/types/ids.ts";
import { isLoopback } from "../http/access.ts";
import { NODES_MAX } from "./cluster_config_file.ts";
import { type AddressFlags, HOST_DEFAULT, isWildcardUrl, portOf } from "./own_address.ts";

export interface ListedPeer {
  readonly id: NodeId;
  readonly url: string;
}

/**
 * Parses `--peers`, and sorts it by id so that order does not matter. Throws {@link ConfigError}.
 */
export function parsePeers(text: string): ListedPeer[] {
  // Strip comments, and line-ending backslashes that the shell has left inside quotes.
  const entries = text.replace(/(^|\s)#.*|\\(?=\s|$)/g, " ").replace(/[ \t]*=[ \t]*/g, "=")
    .match(/[^\s,;]+/g) ?? [text];
  const peers = entries.map(parseEntry);
  if (peers.length > NODES_MAX) {
    throw new ConfigError(`--peers must list at most ${NODES_MAX} nodes: it has ${peers.length}`);
  }
  for (const field of ["id", "url"] as const) {
    const values = peers.map((peer) => peer[field]);
    const twice = values.find((value, i) => values.indexOf(value) !== i);
    if (twice !== undefined) throw new ConfigError(`--peers lists '${twice}' twice`);
  }
  return peers.toSorted((a, b) => a.id < b.id ? -1 : 1);
}

function parseEntry(entry: string): ListedPeer {
  const [, id, given = ""] = /^([A-Za-z0-9][A-Za-z0-9._-]{0,63})=(https?:\/\/.+)$/.exec(entry) ??
    [];
  const url = URL.parse(given);
  if (id === undefined || url === null || url.href !== `${url.origin}/` || /["'=]/.test(given)) {
    throw new ConfigError(
      "--peers must be a list of ID=URL, such as n1=http://10.0.0.1:9101,n2=http://10.0.0.2:9101: " +
        `'${entry}' is not${/^["']|["']$/.test(entry) ? ", as it has a quote" : ""}`,
    );
  }
  if (isWildcardUrl(url.href) || url.port === "0") {
    throw new ConfigError(`--peers must have addresses that others can call: '${entry}' has none`);
  }
  return { id, url: url.origin };
}

export function formatPeers(peers: readonly ListedPeer[]): string {
  return peers.map(({ id, url }) => `${id}=${url}`).join(",");
}

/**
 * Fills in the parts of the node's address that were not given. They come from its own entry in
 * `--peers`, or from `--url` if it has no entry. Throws {@link ConfigError} if they conflict.
 */
export function addressAmong(
  peers: readonly ListedPeer[],
  id: NodeId | undefined,
  given: AddressFlags,
): AddressFlags {
  if (id === undefined) throw new ConfigError("--peers needs --id, to tell which node this is");
  const listed = peers.find((peer) => peer.id === id)?.url;
  const called = listed ?? given.url;
  if (called === undefined) return given;
  const holder = peers.find((peer) => peer.url === called && peer.id !== id);
  if (holder !== undefined) {
    throw new ConfigError(`--url is ${called}, which --peers lists for '${holder.id}'`);
  }
  if (listed !== undefined && given.port === 0) {
    throw new ConfigError(`--port must not be 0, as --peers lists '${id}' at ${listed}`);
  }
  // TLS must match the URL only on the URL's own port. On another port, a proxy may be in between.
  const isDirect = (given.port ?? portOf(called)) === portOf(called);
  if (isDirect && called.startsWith("https:") !== (given.cert !== undefined)) {
    throw new ConfigError(
      given.cert === undefined
        ? `'${id}' is called at ${called}, which needs --cert and --key`
        : `'${id}' is called at ${called}, but serves TLS with --cert: use https in --peers`,
    );
  }
  return {
    ...given,
    host: given.host ?? hostFor(called),
    port: given.port ?? portOf(called),
    url: given.url ?? called,
  };
}

/**
 * Returns the host to listen on for a URL. A name becomes all interfaces, because it may not
 * resolve yet, or resolve differently here than for the peers.
 */
function hostFor(url: string): string {
  const { hostname } = new URL(url);
  if (/^[\d.]+$|^\[/.test(hostname)) return hostname.replace(/^\[|\]$/g, "");
  return isLoopback(hostname) ? HOST_DEFAULT : "0.0.0.0";
}
