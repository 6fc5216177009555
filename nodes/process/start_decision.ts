/**
 * Decides how a node starts. The decision is a pure function of its flags, its disk and its peers'
 * answers. A cluster is *unused* if it has no writes and no other member.
 *
 * | the disk has      | with `--join` or `--initial-config` | without them                        |
 * | ----------------- | ----------------------------------- | ----------------------------------- |
 * | nothing           | takes that cluster, or waits        | founds a cluster of one node        |
 * | an unused cluster | takes that cluster, or waits        | keeps it, unless members claim it   |
 * | a used cluster    | keeps it; refuses another cluster   | keeps it                            |
 *
 * With `--peers`, a node without a used cluster takes the cluster of a listed node. If none has
 * one, the node waits for `admin init` (`founding.ts`). A node with a used cluster keeps it, and waits
 * for nobody. `--cluster-id` narrows all these rules (`expected_cluster.ts`).
 *
 * A node whose id is not a member's starts as a *non-member*: it stores nothing and forwards
 * requests until a membership change lets it join.
 */
import { Membership } from "../../lib/dynamo/membership/membership.ts";
import type {
  MemberEntry,
  MembershipDocument,
} from "../../lib/dynamo/membership/membership_state.ts";
import { Recovery } from "../../lib/dynamo/recovery/recovery.ts";
import { ConfigError, fixedPart } from "../../lib/dynamo/types/config.ts";
import type { Member, NodeId } from "../../lib/dynamo/types/ids.ts";
import type { InitialClusterConfig } from "../../lib/dynamo/types/initial_config.ts";
import { commandLine } from "../../lib/text/command.ts";
import { copyWarnings } from "../host/fitness.ts";
import type { GateState } from "../host/kv_gate.ts";
import { clusterIdsOf, initialConfigDifference, JOIN_FLAGS } from "../host/node_identity.ts";
import { isLoopback } from "../http/access.ts";
import { type Choice, chooseCluster, type ClusterView, type StartFacts } from "./cluster_choice.ts";
import type { DiskMemory, LastStart, Remembered } from "./disk_memory.ts";
import { ID_DEFAULT, type NodeFlags } from "../config/flags.ts";
import { chooseExpected } from "./expected_cluster.ts";
import { requireWantedSingleCopy, type Wait } from "./founding.ts";
import {
  type Address,
  HOST_DEFAULT,
  isWildcard,
  isWildcardUrl,
  ownAddress,
  portOf,
} from "../config/own_address.ts";
import { requireFixed, settingsForStart } from "./start_settings.ts";

export interface NodeSetup {
  readonly kind: "start";
  readonly role: "founder" | "member" | "non-member";
  readonly self: Member;
  /** The documents that must be on the disk before any other node hears of this start. */
  readonly remembered: Remembered & {
    readonly initialConfig: InitialClusterConfig;
    readonly lastStart: LastStart;
  };
  /**
   * The URL at which the cluster knew this member, if the member has a new address or a new disk;
   * null otherwise.
   */
  readonly formerUrl: string | null;
  readonly warnings: readonly string[];
}

type StartDecision = NodeSetup | (Wait & { readonly kind: "wait" | "refuse" });

const NOTHING_RESTORED =
  "--restored is given, but the store is empty, and no known peer has a cluster. " +
  `Put the snapshot where --kv points. If only this node's is gone, give ${JOIN_FLAGS}. To create ` +
  "a new cluster, leave the flag out";

export function decideStart(facts: StartFacts): StartDecision {
  try {
    const id = ownId(facts);
    // Check for the secret first. Without it, the peers would refuse the node, and that error would
    // hide the cause.
    const others = facts.flags.peers?.filter((peer) => peer.id !== id);
    const { clusterId, host = HOST_DEFAULT } = facts.flags;
    if ((others ?? clusterId) !== undefined) requireSecret(facts, host, others?.length ?? 0);
    const cluster = clusterId === undefined
      ? chooseCluster(facts, id)
      : chooseExpected(facts, id, clusterId);
    if ("reason" in cluster) return { kind: "wait", ...cluster };
    if (cluster.origin === "founded" && facts.flags.restored !== undefined) {
      // With peers, wait instead of refusing: members that are not listed may still call.
      return { kind: others?.length ? "wait" : "refuse", reason: NOTHING_RESTORED };
    }
    // `admin init` needs the secret even if `--peers` lists no other node.
    if (cluster.origin === "founded" && others !== undefined) requireSecret(facts, host, 1);
    return setUp(facts, id, cluster);
  } catch (error) {
    if (error instanceof ConfigError) return { kind: "refuse", reason: error.message };
    throw error;
  }
}

function ownId({ flags, disk: { fixed } }: StartFacts): NodeId {
  const id = flags.id ?? fixed?.id ?? ID_DEFAULT;
  if (fixed === null || fixed.id === id) return id;
  throw new ConfigError(
    `Cannot start on this data: id must be '${fixed.id}', as in the store: current value is ` +
      `'${id}'. Use --id ${fixed.id}, or another --kv`,
  );
}

function setUp(facts: StartFacts, id: NodeId, choice: Choice): NodeSetup {
  const { flags, file } = facts;
  const disk = choice.forgetsDisk === true ? withoutCluster(facts.disk) : facts.disk;
  requireFixed(flags, choice.initialConfig.config);
  const config = settingsForStart(flags, disk, choice.initialConfig.config, file !== undefined);
  const membership = membershipOf(choice, disk, id);
  const entry = membership.entry(id);
  if (entry !== undefined && isOldDirectory(entry, disk)) {
    throw new ConfigError(
      `Cannot start '${id}' with this data: it was removed from the cluster, so its data may ` +
        "include keys that were deleted since. Use an empty data directory (--kv), and join again. " +
        `If keys are lost, '${commandLine("admin export --store")}' saves those of this store`,
    );
  }
  if (config.n === 1) requireWantedSingleCopy(flags, id, membership);
  const member = membership.isActive(id) ? entry?.member : undefined;
  const isAlone = membership.isInitial && membership.peers.length === 0 && member !== undefined &&
    file === undefined;
  const address = addressOf({ ...facts, disk }, id, membership, isAlone);
  const { url } = address;
  requireAttributes(flags, member);
  requireSecret(facts, address.host, membership.peers.length);
  requireKvToken(facts);
  const members = choice.initialConfig.members.map((each) =>
    each.id === id && (isAlone || each.url === "") ? { ...each, url } : each
  );
  // A founder with a rebuilt configuration does not know at which URL its peers call it. It
  // announces its URL, unless that is only a guess from a wildcard `--host`.
  const isGuess = member?.url === "" && isWildcard(address.host) && flags.url === undefined;
  const hasMoved = entry !== undefined && member !== undefined && member.url !== url && !isAlone;
  if (hasMoved && !isGuess) announce(membership, entry, url);
  const isReplaced = member !== undefined && member.dataId !== disk.dataId && file === undefined;
  const formerUrl = (hasMoved || isReplaced) && member.url !== "" ? member.url : null;
  if (formerUrl !== null) requireNoTwin(facts, choice, id, formerUrl);
  // The store's ranges were complete in the cluster that the node drops, but none is complete in
  // this cluster.
  const wasOther = choice.forgetsDisk === true && isReplaced && member.dataId !== undefined;
  const memberRole = choice.origin === "founded" ? "founder" : "member";
  const { weight = 1, zone, clusterId } = flags;
  const isFurtherId = clusterId !== undefined &&
    clusterId !== clusterIdsOf(choice.initialConfig)[0];
  const lastFile = file === undefined
    ? disk.lastStart?.file
    : { config: file.config, members: file.members };
  return {
    kind: "start",
    role: member === undefined ? "non-member" : memberRole,
    self: { ...member ?? { id, weight, ...(zone === undefined ? {} : { zone }) }, url },
    remembered: {
      initialConfig: { config, members, ring: choice.initialConfig.ring },
      fixed: { id, config: fixedPart(config) },
      membership: wasOther
        ? withNothingComplete(membership, id)
        : storedForm(membership, disk, choice, id),
      lastStart: {
        address,
        wasMember: member !== undefined,
        ...lastFile && { file: lastFile },
        ...facts.hasKvToken && { hasKvToken: true },
        ...isFurtherId && { clusterId },
      },
      kvGate: gateFor({ ...facts, disk }, membership.peers.length),
    },
    formerUrl,
    warnings: [
      ...choice.warning === undefined ? [] : [choice.warning],
      ...member === undefined
        ? []
        : copyWarnings(config, membership.peers.length + 1).map(({ text }) => text),
      ...addressWarnings(id, address, hasMoved ? formerUrl : null, flags.peers !== undefined),
      ...cleartextWarnings(id, url, membership),
      ...opensKv(facts) ? ["/kv has demanded a token, and is open to every client"] : [],
    ],
  };
}

/** Returns warnings about the reasons why peers may not find the node at this address. */
function addressWarnings(
  id: NodeId,
  { host, port, url }: Address,
  movedFrom: string | null,
  hasList: boolean,
): string[] {
  const warnings: string[] = [];
  const isLocalUrl = isLoopback(new URL(url).hostname);
  if (isWildcard(host) && isLocalUrl) {
    warnings.push(
      `'${id}' tells others the address ${url}: nodes on other machines need its --url`,
    );
  }
  if (isLoopback(host) && !isLocalUrl && portOf(url) === port) {
    warnings.push(
      `'${id}' listens on ${host} only, and others call it at ${url}: unless a proxy forwards ` +
        "their calls, give --host",
    );
  }
  if (movedFrom !== null) {
    const advice = hasList
      ? ""
      : ". If they have all moved too, start it with --join and the new URL of one of them";
    warnings.push(`'${id}' has moved from ${movedFrom} to ${url}, and tells its peers${advice}`);
  }
  return warnings;
}

/**
 * Returns a warning if other members have TLS and this node has not. It is not an error, because a
 * cluster switches to TLS node by node.
 */
function cleartextWarnings(id: NodeId, url: string, membership: Membership): string[] {
  const hasTls = (peer: NodeId) => membership.entry(peer)?.member.url.startsWith("https:");
  if (url.startsWith("https:") || !membership.peers.some(hasTls)) return [];
  return [
    `'${id}' has no TLS, and other members have: the secret and the keys reach ${url} in ` +
    "cleartext. Give it --cert and --key",
  ];
}

/**
 * Returns the disk's memory as if it had never founded a cluster. The address is kept, so the node
 * listens where it did.
 */
export function withoutCluster(disk: DiskMemory): DiskMemory {
  const lastStart = disk.lastStart && { address: disk.lastStart.address, wasMember: false };
  const forgotten = { initialConfig: null, fixed: null, membership: null };
  return { ...disk, ...forgotten, condition: undefined, lastStart };
}

/** Returns the stored membership, merged with the state that a peer has reported. */
function membershipOf({ initialConfig, state }: Choice, disk: DiskMemory, id: NodeId): Membership {
  const membership = new Membership(initialConfig, id, disk.membership ?? undefined);
  // A member's disk must not adopt the peer's era here: only its own era shows whether it is an
  // outdated backup.
  if (state !== undefined) {
    membership.merge(disk.condition === undefined ? state : { ...state, era: 0 });
  }
  return membership;
}

/**
 * Returns the membership document to store; null if nothing differs from the initial configuration
 * and there is nothing else to record.
 */
function storedForm(
  membership: Membership,
  disk: DiskMemory,
  { initialConfig }: Choice,
  self: NodeId,
): MembershipDocument | null {
  const document = membership.document();
  const stored = disk.membership ?? undefined;
  if (stored === undefined && membership.version === "" && document.marks.length === 0) return null;
  if (disk.condition === undefined) return { ...stored, ...document };
  // The peer's state may split ranges, or assign ranges that this disk has never had. So update the
  // record of which ranges are complete.
  const known = new Membership(initialConfig, self, stored);
  const before = known.ring;
  const recovery = new Recovery({ ...disk, self, membership: stored }, initialConfig, known);
  known.merge(document.state);
  recovery.onRing(before, known.ring);
  const { neverComplete, unreplaced, blank } = recovery.document();
  const isListed = stored?.neverComplete !== undefined || (neverComplete?.length ?? 0) > 0;
  return {
    ...stored,
    ...document,
    ...isListed && neverComplete && { neverComplete },
    ...unreplaced && { unreplaced },
    ...blank && { blank },
  };
}

function withNothingComplete(membership: Membership, id: NodeId): MembershipDocument {
  const { ring } = membership;
  const neverComplete = ring.rangesOf(id).map((range) => ring.range(range).start);
  return { ...membership.document(), neverComplete };
}

/**
 * True if the node was removed from the cluster with this data directory, which may therefore hold
 * keys that were deleted since.
 */
function isOldDirectory(
  { member, memberStatus, removedData }: MemberEntry,
  disk: DiskMemory,
): boolean {
  if (removedData?.includes(disk.dataId) === true) return true;
  // The membership may not list every directory that the node had. So if the node was removed,
  // refuse any disk that has belonged to a member.
  return memberStatus === "removed" &&
    (disk.condition !== undefined || member.dataId === disk.dataId);
}

function addressOf(
  facts: StartFacts,
  id: NodeId,
  membership: Membership,
  isAlone: boolean,
): Address {
  const { flags, disk: { lastStart }, file, freePort } = facts;
  const isMember = membership.isActive(id);
  const known = membership.entry(id)?.member.url || undefined;
  const urlIn = (each?: Pick<InitialClusterConfig, "members">) =>
    each?.members.find((member) => member.id === id)?.url;
  const listed = urlIn(file);
  let last: Partial<Address> = { ...known && { url: known } };
  if (listed !== undefined && listed !== urlIn(lastStart?.file)) {
    // The file lists a new URL for this node. `--host` and `--port` then only say where to listen,
    // as behind a proxy.
    const url = lastStart?.file === undefined ? known ?? listed : listed;
    const host = flags.host ?? lastStart?.address.host;
    const port = flags.port || portOf(url);
    return { ...ownAddress({ ...flags, host, port }, { url }), ...isUsable(flags, url) && { url } };
  }
  if (lastStart !== null) {
    // If the node was admitted after its last start, it takes the URL of the admission. Use the
    // entry on this disk, because a newer entry from a peer comes from a start that this disk does
    // not know.
    const stored = facts.disk.membership?.state.members.find(({ member }) => member.id === id);
    const admitted = stored?.memberStatus === "member" ? { url: stored.member.url } : last;
    last = { ...lastStart.address, ...isMember && !lastStart.wasMember && admitted };
  } else if (!isMember && known !== undefined) last = { port: portOf(known) };
  // With `--port 0`, a member keeps the port at which its peers know it.
  const portForZero = isMember && !isAlone && known ? undefined : freePort;
  const port = flags.port === 0 ? portForZero : flags.port;
  const address = ownAddress({ ...flags, port }, last);
  const isUnknown = flags.url === undefined && last.url === undefined;
  const isRemote = flags.peers?.some(({ url }) => !isLoopback(new URL(url).hostname)) === true;
  if (isRemote && isUnknown && isLoopback(address.host)) {
    throw new ConfigError(
      `--url is required, as '${id}' is not in --peers: the other members need an address for it`,
    );
  }
  if ((flags.join ?? flags.peers) !== undefined && isUnknown && isWildcard(address.host)) {
    throw new ConfigError(
      `--url is required with --host ${address.host}: the other members need an address for '${id}'`,
    );
  }
  return address;
}

function isUsable(flags: NodeFlags, url: string): boolean {
  return flags.url === undefined && !isWildcardUrl(url);
}

/**
 * Gives the member's entry the new URL. Its peers learn of it when the node asks them what they
 * remember of it.
 */
function announce(membership: Membership, entry: MemberEntry, url: string): void {
  const { asInitial: _, ...rest } = entry;
  const moved = { ...rest, member: { ...entry.member, url }, version: entry.version + 1 };
  membership.merge({ members: [moved], tokens: [], registers: [] });
}

function requireAttributes(flags: NodeFlags, member: Member | undefined): void {
  // Check only a node that admits itself. An operator who admits a node may choose other values
  // than its flags.
  if (member === undefined || !flags.admit) return;
  for (const name of ["weight", "zone"] as const) {
    if (flags[name] === undefined || flags[name] === member[name]) continue;
    throw new ConfigError(
      `--${name} is for a node that joins: '${member.id}' is a member with ${name} ` +
        `${member[name] ?? "unset"}, and the current value is ${flags[name]}. Leave the flag ` +
        `out, or let the node leave, and start it on an empty directory with ${JOIN_FLAGS}`,
    );
  }
}

function requireSecret({ hasSecret }: StartFacts, host: string, peers: number): void {
  const advice = "in a file (--secret-file) or in the environment (DYNAMO_SECRET)";
  if (hasSecret) return;
  if (!isLoopback(host)) {
    throw new ConfigError(
      `Cannot listen on ${host} without a secret, as other machines can reach it: give the ` +
        `cluster's secret ${advice}`,
    );
  }
  if (peers === 0) return;
  throw new ConfigError(
    `Cannot start without the cluster's secret, with which its members authenticate: give it ${advice}`,
  );
}

function opensKv({ disk, hasKvToken }: StartFacts): boolean {
  return disk.lastStart?.hasKvToken === true && !hasKvToken;
}

/**
 * Returns the initial state of the token gate (`kv_gate.ts`). The launcher's nodes need no gate,
 * because they cannot have a token.
 */
function gateFor({ flags, disk, hasKvToken }: StartFacts, peers: number): GateState {
  if (hasKvToken || flags.dropsKvToken || flags.child) return null;
  return disk.kvGate ?? (disk.fixed === null && peers > 0 ? "undecided" : null);
}

function requireKvToken(facts: StartFacts): void {
  const { dropsKvToken, child } = facts.flags;
  if (dropsKvToken && facts.hasKvToken) {
    throw new ConfigError(
      "--no-kv-token cannot be combined with --kv-token-file or DYNAMO_KV_TOKEN",
    );
  }
  // Do not refuse the launcher's nodes: it has no flag for a token, so they could not follow the
  // advice.
  if (!opensKv(facts) || dropsKvToken || child) return;
  throw new ConfigError(
    "This node has demanded a token for /kv: give --kv-token-file or DYNAMO_KV_TOKEN again. To " +
      "serve every client from here on, give --no-kv-token",
  );
}

/**
 * Throws if a node of this cluster with the same id still answers at `url`. Peers could not tell
 * the two apart.
 */
function requireNoTwin(
  { occupant }: StartFacts,
  cluster: ClusterView,
  id: NodeId,
  url: string,
): void {
  if (occupant?.id !== id) return;
  if (initialConfigDifference(cluster.initialConfig, cluster.state, occupant) !== null) return;
  throw new ConfigError(
    `Cannot start '${id}': a node with this id is a member already and answers at ${url}. Stop ` +
      "that node, or use another --id",
  );
}
