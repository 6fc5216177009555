/**
 * How the nodes that `--peers` lists found exactly one cluster.
 *
 * A listed node without a cluster is a *candidate*. Empty disks may be volumes that are not mounted,
 * so candidates wait until an operator asks for a cluster with `admin init` (`waiting_server.ts`).
 * Only the candidate with the first id founds it, and only if all others then answer as candidates
 * with the same list and fixed settings. The founding is a single write to its disk. The others get
 * the cluster from any node that has it. So if the founder is killed, there is either no cluster,
 * or one that it hands out after its restart.
 *
 * A node with a sign that its cluster exists *vetoes* the founding. One such sign is the call of a
 * member that is not listed, so a node first listens for calls before it becomes a candidate.
 *
 * The configuration records each candidate's data id. A later empty disk has another id, so it is
 * refilled before it answers reads.
 */
import { whyImpossible } from "../../lib/config/cluster_fits.ts";
import { flagOf } from "../../lib/config/cluster_settings.ts";
import type { Membership } from "../../lib/dynamo/membership/membership.ts";
import { makeInitialRing } from "../../lib/dynamo/ring/initial_ring.ts";
import { clusterConfig, ConfigError, fixedPart } from "../../lib/dynamo/types/config.ts";
import type { NodeId } from "../../lib/dynamo/types/ids.ts";
import type { InitialClusterConfig } from "../../lib/dynamo/types/initial_config.ts";
import { SeededRandom } from "../../lib/random/seeded.ts";
import { commandLine } from "../../lib/text/command.ts";
import * as g from "../codec/guards.ts";
import { ID } from "../codec/record_guards.ts";
import { WEIGHT, ZONE } from "../rpc/membership_guards.ts";
import type { NodeFlags } from "../config/flags.ts";
import { formatPeers, type ListedPeer } from "../config/peer_list.ts";
import { defaultRingSeed } from "../system/ring_seed.ts";

/** What a node without a cluster reports about itself when it is asked for its cluster. */
export interface Candidate {
  readonly id: NodeId;
  readonly dataId: string;
  readonly weight: number;
  readonly zone?: string;
  /** The candidate's `--peers` as text, sorted by id. */
  readonly peers: string;
  readonly fixedConfig: Readonly<Record<string, unknown>>;
}

const CANDIDATE = g.object<Candidate>({
  id: ID,
  dataId: ID,
  weight: WEIGHT,
  zone: g.optional(ZONE),
  peers: g.TEXT,
  fixedConfig: g.ANY_OBJECT,
});

/**
 * What a waiting node tells a node that asks for its cluster. `undecided` describes the node, so
 * that the founders can check that they agree. A founder of release 0.7, which needs no `admin
 * init`, never takes a description under that name for a candidate.
 */
export interface WaitingReport {
  readonly stance: "listening" | "candidate" | "veto";
  readonly undecided?: Candidate;
}

export const WAITING_REPORT = g.object<WaitingReport>({
  stance: g.oneOf("listening", "candidate", "veto"),
  undecided: g.optional(CANDIDATE),
});

/** The result of asking a node that has no cluster, does not answer, or refuses the question. */
export interface NoCluster extends Partial<WaitingReport> {
  readonly url: string;
  readonly kind: "silent" | "refused";
  readonly reason: string;
}

/** The reason why a node cannot start yet. */
export interface Wait {
  readonly reason: string;
  /** Only the first reason with each topic is logged. Default: the reason itself. */
  readonly topic?: string;
  /** True if a node vetoes the founding, so that repeating `admin init` will not help. */
  readonly isVetoed?: boolean;
}

/** The wait of candidates that lack nothing but `admin init`. */
export const NO_CLUSTER_LISTED: Wait = { reason: "no node of --peers has a cluster" };

const LISTEN_MS_MIN = 1_000;
const LISTEN_MS_MAX = 10_000;
const CONNECTING_MS_MAX = 60_000;

/**
 * Returns how long a node listens for members before it becomes a candidate, in milliseconds. In
 * every gossip interval, each member calls one of the peers that it believes down, picked at random.
 * An adaptive interval can be four times as long.
 *
 * If this node needs `connectingMs` to connect, members may need as long. That time is added twice,
 * because a failing attempt may already be under way.
 */
export function listeningMs(flags: NodeFlags, connectingMs: number = 0): number {
  const { gossipIntervalMs, adaptiveGossip } = clusterConfig(flags.config);
  const intervalMs = gossipIntervalMs * (adaptiveGossip ? 4 : 1);
  return Math.min(LISTEN_MS_MAX, Math.max(LISTEN_MS_MIN, 3 * intervalMs)) +
    2 * Math.min(connectingMs, CONNECTING_MS_MAX);
}

/**
 * Describes this node as a candidate for a founding. Throws {@link ConfigError} for invalid
 * settings.
 */
export function candidateOf(flags: NodeFlags, id: NodeId, dataId: string): Candidate {
  const { weight = 1, zone, peers = [] } = flags;
  return {
    id,
    dataId,
    weight,
    ...zone !== undefined && { zone },
    peers: formatPeers(peers),
    fixedConfig: { ...fixedPart(clusterConfig(flags.config)) },
  };
}

/**
 * Decides what to do when no peer has a cluster. Returns the configuration of a new cluster if this
 * node can found it, and otherwise the reason to wait. Throws {@link ConfigError} if waiting
 * will not help.
 */
export function foundAmong(
  peers: readonly ListedPeer[],
  flags: NodeFlags,
  own: Candidate,
  answers: readonly NoCluster[],
): InitialClusterConfig | Wait {
  const isListed = peers.some(({ id }) => id === own.id);
  const config = clusterConfig(flags.config);
  const impossible = whyImpossible({ config, nodes: peers.length, latency: flags.latency });
  if (isListed && impossible !== null) {
    throw new ConfigError(impossible.replace(/^nodes/, "The number of nodes in --peers"));
  }
  const silent = new Map<NodeId, string>();
  const members = peers.flatMap(({ id, url }) => {
    const answer = answers.find((each) => each.url === url);
    if (answer?.kind === "refused") {
      throw new ConfigError(`Cannot ask '${id}' of --peers at ${url}: ${answer.reason}`);
    }
    const candidate = id === own.id ? own : answer?.undecided;
    if (isListed && candidate !== undefined) requireAgreement(own, candidate, { id, url });
    if (candidate === undefined || (id !== own.id && answer?.stance !== "candidate")) {
      silent.set(id, `'${id}' at ${url} (${answer?.reason ?? "no answer"})`);
      return [];
    }
    const { weight, zone, dataId } = candidate;
    return [{ id, url, weight, ...zone !== undefined && { zone }, dataId }];
  });
  if (silent.size > 0) {
    const why = isListed
      ? "a cluster can be created only when every peer has answered that it has none"
      : `'${own.id}' is not in --peers, and joins their cluster`;
    const isVetoed = answers.some(({ stance }) => stance === "veto");
    return {
      reason: `waiting for ${[...silent.values()].join(", ")}: ${why}`,
      topic: `${[...silent.keys()]} ${isVetoed}`,
      isVetoed,
    };
  }
  if (peers[0]?.id !== own.id) return NO_CLUSTER_LISTED;
  const random = SeededRandom.from(flags.seed ?? defaultRingSeed() ?? own.dataId).child("ring");
  const owners = members.map(({ url: _, dataId: __, ...owner }) => owner);
  return { config, members, ring: makeInitialRing(owners, config, random) };
}

/**
 * Throws if `--peers` would grow a lone node with N=1, and `--n 1` does not ask for that. N cannot
 * change, so a trial's default would leave the cluster with one copy of each key for good.
 */
export function requireWantedSingleCopy(
  flags: NodeFlags,
  id: NodeId,
  membership: Membership,
): void {
  const [lone, ...others] = membership.entries().map(({ member }) => member.id);
  const isGrowing = flags.peers?.some((peer) => peer.id !== id) && (lone === id || flags.admit);
  if (!isGrowing || others.length > 0 || flags.config.n === 1) return;
  const store = lone === id ? flags.kv : `the store of '${lone}'`;
  throw new ConfigError(
    `Cannot start '${id}' with --peers: ${store} holds the cluster of a lone node, whose N=1 ` +
      `cannot change. For a new cluster, start '${lone}' with --peers on an empty directory; ` +
      `'${
        commandLine("admin export --store")
      }' saves the old store's keys for an import. To grow ` +
      "this cluster with only one copy of each key, give every node --n 1",
  );
}

function requireAgreement(own: Candidate, other: Candidate, { id, url }: ListedPeer): void {
  if (other.id !== id) {
    throw new ConfigError(`--peers lists '${id}' at ${url}, but the node there is '${other.id}'`);
  }
  const refuse = (flag: string, there: unknown, here: unknown) => {
    throw new ConfigError(
      `Cannot found a cluster with '${id}' at ${url}, as the founders disagree: ${flag} is ` +
        `'${there}' there and '${here}' here. Give all of them the same`,
    );
  };
  if (other.peers !== own.peers) refuse("--peers", other.peers, own.peers);
  for (const [name, value] of Object.entries(own.fixedConfig)) {
    if (other.fixedConfig[name] !== value) refuse(flagOf(name), other.fixedConfig[name], value);
  }
}
