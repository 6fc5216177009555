/** Checks a starting node's address against the network, before the node stores or announces it. */
import type { NodeFlags } from "../config/flags.ts";
import { initialConfigDifference } from "../host/node_identity.ts";
import { addressesOf, needsLookup } from "../system/host_lookup.ts";
import type { NodeLog } from "../system/log.ts";
import { identityAt } from "./ask_peers.ts";
import { membershipIn } from "./cluster_choice.ts";
import type { Credentials } from "./credentials.ts";
import type { DiskMemory } from "./disk_memory.ts";
import type { NodeSetup } from "./start_decision.ts";
import { StartError } from "./start_error.ts";

const LOOK_UP_AGAIN_MS = 500;

/**
 * Throws {@link StartError} if another node of the cluster answers at this node's URL. It is not
 * enough that the membership lists the URL for another member, because members may swap addresses.
 */
export async function requireOwnUrl(
  { self: { id, url }, role, remembered, formerUrl }: NodeSetup,
  { flags, disk, log }: { flags: NodeFlags; disk: DiskMemory; log: NodeLog },
  credentials: Credentials,
): Promise<void> {
  const { initialConfig } = remembered;
  const state = remembered.membership?.state;
  const membership = membershipIn({ initialConfig, state }, id);
  const holder = membership.peers.find((peer) => membership.entry(peer)?.member.url === url);
  const isListed = flags.peers?.some((peer) => peer.id === id && peer.url === url);
  const isKnown = url === disk.lastStart?.address.url ||
    (isListed && role === "member" && (formerUrl ?? url) === url);
  const isNew = flags.url !== undefined && !isKnown;
  if (role === "founder" || (holder === undefined && !isNew)) return;
  const other = await identityAt(url, credentials);
  if (other !== null && other.id !== id && !initialConfigDifference(initialConfig, state, other)) {
    const known = formerUrl === null || formerUrl === url ? "" : `, which was ${formerUrl}`;
    throw new StartError(
      `Cannot start '${id}' at ${url}: '${other.id}' of its cluster answers there. --url must be ` +
        `this node's own address${known}`,
    );
  }
  if (holder === undefined) return;
  log.warn(
    `'${id}' takes ${url}, where the cluster also knows '${holder}', which does not answer there. ` +
      "One of the two needs another address",
  );
}

/**
 * Waits until the name in `--host` resolves, if the node has `--join` or `--peers`. A new machine
 * or pod can start before DNS knows its name.
 */
export async function untilHostResolves(
  { host, join, peers }: NodeFlags,
  log: NodeLog,
): Promise<void> {
  if (host === undefined || !needsLookup(host) || (join ?? peers) === undefined) return;
  for (let tries = 0; !await addressesOf(host).catch(() => null); tries++) {
    if (tries === 0) log.warn(`waiting for the name ${host} to resolve, to listen on its address`);
    await new Promise((resolve) => setTimeout(resolve, LOOK_UP_AGAIN_MS));
  }
}
