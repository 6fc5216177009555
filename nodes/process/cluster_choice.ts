/**
 * Decides which cluster a starting node belongs to. This is the first half of the decision in
 * `start_decision.ts`.
 */
import { Membership } from "../../lib/dynamo/membership/membership.ts";
import {
  awaitedRestore,
  hasName,
  type MembershipState,
  timelineOf,
} from "../../lib/dynamo/membership/membership_state.ts";
import { makeInitialRing } from "../../lib/dynamo/ring/initial_ring.ts";
import { SETTLED } from "../../lib/dynamo/types/boot.ts";
import { clusterConfig, ConfigError, fixedPart } from "../../lib/dynamo/types/config.ts";
import type { NodeId } from "../../lib/dynamo/types/ids.ts";
import type { InitialClusterConfig } from "../../lib/dynamo/types/initial_config.ts";
import { SeededRandom } from "../../lib/random/seeded.ts";
import {
  clusterIdsOf,
  type Identity,
  initialConfigDifference,
  initialConfigIdOf,
} from "../host/node_identity.ts";
import { FORMAT1_DEFAULTS } from "../storage/migration/format1_cluster.ts";
import type { DiskMemory } from "./disk_memory.ts";
import type { NodeFlags } from "../config/flags.ts";
import { candidateOf, foundAmong, type NoCluster, type Wait } from "./founding.ts";
import type { ListedPeer } from "../config/peer_list.ts";

/** A cluster as a node, a file or a disk describes it. */
export interface ClusterView {
  readonly initialConfig: InitialClusterConfig;
  readonly state?: MembershipState | undefined;
}

/** The result of asking the node at `url` for its cluster. */
export type PeerAnswer = ClusterAnswer | NoCluster;
export type ClusterAnswer = ClusterView & {
  readonly kind: "cluster";
  readonly url: string;
  /** True if the answering node's store has a record. */
  readonly hasKeys: boolean;
  /** The name of the restore that the answering node is waiting for. */
  readonly restoring?: string;
};

export interface StartFacts {
  readonly flags: NodeFlags;
  readonly hasSecret: boolean;
  readonly hasKvToken: boolean;
  readonly disk: DiskMemory;
  /** The content of `--initial-config`. */
  readonly file?: InitialClusterConfig | undefined;
  /**
   * The answer of the node at `--join`, or else of a former peer that may know this node as a
   * member.
   */
  readonly answer?: PeerAnswer | undefined;
  /**
   * The answers of the nodes that `--peers` lists. For an empty disk under `--cluster-id`, those of
   * all nodes that this node knows.
   */
  readonly answers?: readonly PeerAnswer[];
  /**
   * The answers of members that are not in `--peers`, and that called this node while it had no
   * cluster.
   */
  readonly callers?: readonly PeerAnswer[];
  /**
   * The node that answers at the URL where the cluster last knew this member; null if none does.
   */
  readonly occupant?: Identity | null;
  /** The port to use for `--port 0`. */
  readonly freePort: number;
}

export interface Choice extends ClusterView {
  /**
   * Where the cluster's configuration comes from: newly `founded`, read from the `disk`, `given` by
   * a file or a peer, or `rebuilt` from the fixed settings for a founder whose disk has nothing
   * else.
   */
  readonly origin: "founded" | "rebuilt" | "disk" | "given";
  /** True if the node drops the cluster on its disk, which it had founded but never used. */
  readonly forgetsDisk?: boolean;
  readonly warning?: string;
}

/**
 * Returns the cluster that the node should start in, or the reason to wait. Throws {@link
 * ConfigError}.
 */
export function chooseCluster(facts: StartFacts, id: NodeId): Choice | Wait {
  const { flags, disk, file, answer } = facts;
  if (file !== undefined) {
    return chooseGiven(
      facts,
      id,
      { initialConfig: file },
      `--initial-config ${flags.initialConfig}`,
    );
  }
  if (flags.peers !== undefined) return chooseAmong(flags.peers, facts, id);
  if (answer === undefined) return ownCluster(facts, id);
  const isNew = disk.fixed === null || isUnused(disk, id);
  if (answer.kind === "cluster") {
    const view = merged([answer], facts, id);
    if (flags.join !== undefined) return chooseGiven(facts, id, view, `--join ${answer.url}`);
    const isClaimed = membershipIn(answer, id).isActive(id);
    return isNew && isClaimed ? chooseGiven(facts, id, view, answer.url) : ownCluster(facts, id);
  }
  if (flags.join === undefined) return ownCluster(facts, id);
  const reason = `Cannot get the initial configuration from --join ${answer.url}: ${answer.reason}`;
  if (disk.initialConfig !== null && !isNew) {
    return { ...ownCluster(facts, id), warning: `${reason}; using the stored configuration` };
  }
  if (answer.kind === "refused") throw new ConfigError(reason);
  return { reason: `waiting for --join ${answer.url} to answer: ${answer.reason}` };
}

/**
 * True if a node with `--peers` has a cluster on its disk to continue with, whatever its peers
 * answer.
 */
export function hasCluster(
  { flags, disk }: Pick<StartFacts, "flags" | "disk">,
  id: NodeId,
): boolean {
  if (disk.initialConfig === null && disk.fixed === null) return false;
  return !isUnused(disk, id) || flags.peers?.every((peer) => peer.id === id) === true;
}

function chooseAmong(
  peers: readonly ListedPeer[],
  facts: StartFacts,
  id: NodeId,
): Choice | Wait {
  const { flags, disk, answers = [], callers = [] } = facts;
  const listed = answers.filter((answer) => answer.kind === "cluster");
  if (hasCluster(facts, id)) {
    const ours = listed.filter((answer) => belongsTo(disk, answer));
    const other = listed.find((answer) => !ours.includes(answer));
    const warning = other &&
      `${other.url} of --peers belongs to another cluster than this data; using the stored ` +
        "configuration";
    const choice = ours.length === 0
      ? ownCluster(facts, id)
      : chooseGiven(facts, id, merged(ours, facts, id), "--peers");
    return { ...choice, ...warning !== undefined && { warning } };
  }
  const knowsNode = (answer: ClusterView) => membershipIn(answer, id).entry(id) !== undefined;
  // Prefer the nodes in `--peers`, because a caller may be left over from a cluster that was
  // abandoned.
  const clusters = listed.length > 0
    ? listed
    : callers.filter((answer) => answer.kind === "cluster").filter(knowsNode);
  const [first] = clusters;
  if (first === undefined) {
    const own = candidateOf(flags, id, disk.dataId);
    const none = answers.filter((answer) => answer.kind !== "cluster");
    const founded = foundAmong(peers, flags, own, none);
    if ("reason" in founded) return founded;
    return { initialConfig: founded, origin: "founded", forgetsDisk: disk.fixed !== null };
  }
  const knowing = clusters.filter(knowsNode);
  const chosen = knowing[0] ?? first;
  const isSame = ({ initialConfig, state }: ClusterView) =>
    initialConfigDifference(initialConfig, state, identityOf(chosen)) === null;
  const other = (knowing.length > 0 ? knowing : clusters).find((answer) => !isSame(answer));
  if (other !== undefined) {
    throw new ConfigError(
      `--peers must list nodes of one cluster: ${chosen.url} and ${other.url} belong to two`,
    );
  }
  return chooseGiven(facts, id, merged(clusters.filter(isSame), facts, id), "--peers");
}

/**
 * True if the node may merge the membership in the answer into its own. It must not learn from a
 * timeline that a restore abandons, because that timeline's members and owners must not get into
 * the restored cluster.
 */
export function mayLearnFrom(
  { initialConfig, state, url, hasKeys, restoring }: ClusterAnswer,
  { flags, disk }: Pick<StartFacts, "flags" | "disk">,
  id: NodeId,
): boolean {
  const own = new Membership(initialConfig, id, disk.membership ?? undefined);
  const name = awaitedRestore(flags.restored, disk.membership);
  if (name === null) return timelineOf(state) >= own.timeline;
  if (hasName(state, name)) return true;
  // Listen only to nodes that the snapshot knows as members: a node that joined after the snapshots
  // were taken may have `--restored` too.
  const members = flags.peers?.filter((peer) => own.peers.includes(peer.id)) ?? [];
  const isMember = members.length === 0 || members.some((peer) => peer.url === url);
  const isSamePast = disk.fixed === null || timelineOf(state) === own.timeline;
  return isMember && (!hasKeys || (restoring === name && isSamePast));
}

/**
 * Merges the memberships that nodes of one cluster report. A single node may have missed that this
 * node has left or was removed.
 */
function merged(answers: readonly ClusterAnswer[], facts: StartFacts, id: NodeId): ClusterView {
  const latest = Math.max(...answers.map(({ state }) => timelineOf(state)));
  const views = answers.map((answer): ClusterView =>
    timelineOf(answer.state) === latest && mayLearnFrom(answer, facts, id)
      ? answer
      : { initialConfig: answer.initialConfig }
  );
  return views.reduce((view, { state }) => {
    const membership = membershipIn(view, id);
    if (state !== undefined) membership.merge(state);
    return { initialConfig: view.initialConfig, state: membership.document().state };
  });
}

function identityOf({ initialConfig, state }: ClusterView) {
  return {
    fixedConfig: fixedPart(initialConfig.config),
    initialConfigId: initialConfigIdOf(initialConfig),
    clusterIds: clusterIdsOf(initialConfig, state),
  };
}

/**
 * Chooses the cluster that a file or a running node describes, if the disk's data allows that.
 * Throws {@link ConfigError} if it does not.
 */
function chooseGiven(facts: StartFacts, id: NodeId, given: ClusterView, source: string): Choice {
  const { disk } = facts;
  const { initialConfig, state } = given;
  if (disk.fixed === null || belongsTo(disk, given)) {
    const isKept = disk.initialConfig !== null && facts.file === undefined;
    return isKept
      ? { initialConfig: disk.initialConfig, state, origin: "disk" }
      : { initialConfig, state, origin: "given" };
  }
  if (isUnused(disk, id)) return { initialConfig, state, origin: "given", forgetsDisk: true };
  const other = `${source} belongs to another cluster than this data`;
  // The other cluster may have been founded by one of this node's peers after it lost its disk.
  // Then start as usual: this node's calls make that peer return to the cluster.
  const known = disk.initialConfig === null || facts.file !== undefined
    ? []
    : new Membership(disk.initialConfig, id, disk.membership ?? undefined).entries();
  const isAtMember = known.some(({ member }) =>
    member.id !== id &&
    (member.url === facts.answer?.url || member.id === initialConfig.members[0]?.id)
  );
  if (isAtMember) {
    return { ...ownCluster(facts, id), warning: `${other}; using the stored configuration` };
  }
  throw new ConfigError(
    `Cannot start '${id}': ${other}. Leave the flag out to go on with this data, or use an empty ` +
      "--kv to become a node of that cluster",
  );
}

/** True if the data on the disk belongs to this cluster. */
export function belongsTo(disk: DiskMemory, { initialConfig, state }: ClusterView): boolean {
  const other = identityOf({ initialConfig, state });
  if (disk.initialConfig !== null) {
    return initialConfigDifference(disk.initialConfig, disk.membership?.state, other) === null;
  }
  // The disk has no initial configuration to compare. So the fixed settings must match, and the
  // cluster must know a settled disk's data id, unless it records no data ids.
  if (JSON.stringify(disk.fixed?.config) !== JSON.stringify(other.fixedConfig)) return false;
  const entries = [state, disk.membership?.state].flatMap((each) => each?.members ?? []);
  const directories = [
    ...initialConfig.members.map(({ dataId }) => dataId),
    ...entries.flatMap(({ member, removedData = [] }) => [member.dataId ?? "", ...removedData]),
  ];
  return disk.condition !== SETTLED || directories.includes(disk.dataId) ||
    directories.includes(undefined);
}

/**
 * True if the disk holds no writes and knows no other member, so that its cluster can safely be
 * dropped.
 */
function isUnused({ holdsWrites, initialConfig, membership }: DiskMemory, id: NodeId): boolean {
  const known = [
    ...initialConfig?.members ?? [],
    ...membership?.state.members.map(({ member }) => member) ?? [],
    ...membership?.peers ?? [],
  ];
  return !holdsWrites && known.every((member) => member.id === id);
}

/** Returns the cluster on the disk, or one that the node founds alone. Throws {@link ConfigError}. */
export function ownCluster({ flags, disk }: StartFacts, id: NodeId): Choice {
  if (disk.initialConfig !== null) return { initialConfig: disk.initialConfig, origin: "disk" };
  const { state, peers = [] } = disk.membership ?? {};
  const joined = state?.members.filter(({ asInitial }) => asInitial !== true) ?? [];
  const others = [...peers, ...state?.members.map(({ member }) => member) ?? []];
  const isOfFile = others.some((other) =>
    other.id !== id && !joined.some(({ member }) => member.id === other.id)
  );
  const { migrated, config: fixed } = disk.fixed ?? {};
  // A store of format 1 does not remember its peers. But a cluster name of the kind that the
  // launcher generates shows that the node was started with an `--initial-config` file.
  const isLaunched = migrated !== undefined && flags.config.cluster === undefined &&
    /^dynamo-[0-9a-f]{6}$/.test(fixed?.cluster ?? "");
  if (isOfFile || isLaunched || migrated?.hasOtherFounders === true) {
    throw new ConfigError(
      `Cannot start '${id}' alone: its cluster began with several members, and this data does not ` +
        "have their configuration. Start it once with --initial-config FILE or --join URL",
    );
  }
  // A lone founder defaults to N = 1. W is not lowered for fewer nodes, so with N = 3 every write
  // would fail.
  const config = clusterConfig({
    n: 1,
    ...migrated && FORMAT1_DEFAULTS,
    ...flags.config,
    ...fixed,
  });
  // Seed the ring from the names, so that it can be rebuilt later. The URL is filled in afterwards.
  const random = SeededRandom.from(`${config.cluster}/${id}`).child("ring");
  // Omit the data id if other nodes of format 1 may have a copy of this configuration. Their copies
  // have no data id, and the cluster's id must come out the same.
  const hasDataId = migrated?.wasAlone !== false;
  const ring = makeInitialRing([{ id, weight: 1 }], config, random);
  // A rebuilt ring has no zone rule: only releases without zone rules stored nothing but the fixed
  // settings.
  const { zoneRule: _, ...ruleless } = ring;
  const initialConfig = {
    config,
    members: [{ id, url: "", weight: 1, ...hasDataId && { dataId: disk.dataId } }],
    ring: disk.fixed === null ? ring : ruleless,
  };
  return { initialConfig, origin: disk.fixed === null ? "founded" : "rebuilt" };
}

/** Returns the membership of the described cluster, as the node `id` would see it. */
export function membershipIn({ initialConfig, state }: ClusterView, id: NodeId): Membership {
  return new Membership(initialConfig, id, state && { state, marks: [] });
}
