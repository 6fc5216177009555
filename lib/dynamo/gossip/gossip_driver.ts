/**
 * How a replica gossips: one round with one random peer each interval, and what it learns goes to the
 * failure detector. What the states mean and how they are reconciled is in `gossip_core.ts`.
 *
 * Most of the time only heartbeats and writes have changed. So a round begins with these counts and a
 * fingerprint of all else, and the peer answers by how much it is ahead. Only if the fingerprints
 * differ, a digest that names every node follows.
 */
import type { Conversation } from "../conversations.ts";
import {
  differingParts,
  entriesIn,
  isEmptyState,
  type MembershipDifference,
  type PartDigests,
  partDigestsOf,
} from "../membership/membership_difference.ts";
import type { Afterwards } from "../membership/registry.ts";
import type { NodeContext } from "../node_context.ts";
import { type Micros, MICROS_PER_MS, type NodeId } from "../types/ids.ts";
import type { Life, LifeStatus } from "../types/life.ts";
import type { PeerReply, PeerRequest, RequestOf } from "../types/peer_messages.ts";
import { below, pick } from "../types/random.ts";
import { type Counts, countsOf, textOf } from "./counts.ts";
import {
  type Digest,
  GossipCore,
  type Known,
  lineOf,
  type News,
  type NodeState,
  type StateLine,
  stateOf,
} from "./gossip_core.ts";

/** One exchange under way. */
export class GossipRound {
  readonly kind = "gossip";
  /** `told` has the counts that the peer was sent, if any. It answers with differences from them. */
  constructor(readonly id: number, readonly peer: NodeId, readonly told: Known) {}
}

/**
 * The first members are seeds (SOSP 2007, section 4.8.2): all nodes gossip with them now and then,
 * so that no partition of the ring lasts.
 */
const SEEDS = 3;
/** One round in this many also goes to a seed. */
const SEED_EVERY = 10;
/** Rounds come earlier by up to half of this share of the interval, so that nodes do not gossip in step. */
const JITTER_PERCENT = 20;

const NOTHING_TOLD: Known = { states: [], counts: [], fingerprint: "" };

/** Hears what peers remember of this node. */
interface OwnLifeListener {
  judge(remembered: Life): void;
}

export class GossipDriver {
  onOwnLife: OwnLifeListener | null = null;
  private readonly gossip: GossipCore;
  private livesSavedAt: Micros = 0;

  constructor(private readonly node: NodeContext) {
    const { gossipIntervalMs, adaptiveGossip } = node.config;
    const { dataId, incarnation, bootNumber, writes } = node.boot;
    this.gossip = new GossipCore(
      node.self,
      { dataId, incarnation, bootNumber, writes },
      gossipIntervalMs,
      adaptiveGossip,
    );
  }

  /** What this node tells of itself from now on. */
  describe(life: Life, status: LifeStatus): void {
    this.gossip.describe(life, status);
  }

  /** This node's status as peers are told it. */
  get status(): LifeStatus {
    return this.gossip.own().status ?? "settled";
  }

  get intervalMs(): number {
    return this.gossip.intervalMs;
  }

  private get peers(): readonly NodeId[] {
    return this.node.peers;
  }

  private get seeds(): readonly NodeId[] {
    const { peers, self } = this.node;
    return [self, ...peers].toSorted().slice(0, SEEDS).filter((id) => id !== self);
  }

  /** The data directory that the node was last heard of with; undefined when it never was. */
  dataIdOf(node: NodeId): string | undefined {
    return this.gossip.statesOf([node])[0]?.dataId;
  }

  /** The node's latest heartbeat that was heard of; 0 if none was. */
  heartbeatOf(node: NodeId): number {
    return this.gossip.statesOf([node])[0]?.heartbeat ?? 0;
  }

  /** What the node last said of its disk; undefined when it was never heard of. */
  statusOf(node: NodeId): LifeStatus | undefined {
    const [state] = this.gossip.statesOf([node]);
    return state === undefined ? undefined : state.status ?? "settled";
  }

  /** Members come and go. */
  onRing(): void {
    const { node } = this;
    this.gossip.onChange();
    const peers = new Set(this.peers);
    for (const peer of peers) {
      node.detector.watch(peer, this.gossip.intervalUsOf(peer), node.out.now);
    }
    node.detector.forgetOthers(peers);
    this.gossip.keepOnly(peers);
    node.lives.keepOnly(peers);
    for (const peer of node.liveness.returned) {
      if (!peers.has(peer)) node.liveness.returned.delete(peer);
    }
  }

  start(): void {
    const { node } = this;
    if (node.config.gossipIntervalMs === 0) return;
    for (const peer of this.peers) {
      node.detector.watch(peer, this.gossip.intervalUsOf(peer), node.out.now);
    }
    this.scheduleTick();
  }

  onTick(): void {
    const { node } = this;
    const changes = node.detector.changes(node.out.now);
    for (const { node: peer } of changes) node.liveness.noteHealth(peer);
    if (changes.length > 0) this.gossip.onChange();
    this.gossip.adapt();
    this.gossip.beat(node.writes);
    for (const peer of this.chosenPeers()) this.open(peer);
    this.saveLives();
    this.scheduleTick();
  }

  /**
   * Saves peers' write counts now and then, so that an older copy of a disk is recognised even
   * after all nodes have restarted.
   */
  private saveLives(): void {
    const { now } = this.node.out;
    const isTime = now - this.livesSavedAt >= this.node.knobs.livesSavedEveryMs * MICROS_PER_MS;
    if (!isTime || !this.node.lives.isBehind) return;
    this.livesSavedAt = now;
    this.node.registry.save();
  }

  private scheduleTick(): void {
    const { node } = this;
    const intervalUs = this.gossip.intervalMs * MICROS_PER_MS;
    const jitterUs = below(node.random, Math.max(1, Math.round(intervalUs * JITTER_PERCENT / 100)));
    const at = node.out.now + intervalUs - Math.round(jitterUs / 2);
    node.deadlines.add(at, { kind: "gossip" });
    node.detector.looked(node.out.now, at);
  }

  /**
   * A live peer, sometimes a seed as well, and one that is believed down, to find out whether it
   * is.
   */
  private chosenPeers(): Set<NodeId> {
    const { random } = this.node;
    const chosen = new Set<NodeId>();
    const down = this.peers.filter((peer) => !this.node.liveness.isUp(peer));
    const suspects = new Set(down);
    const live = down.length === 0 ? this.peers : this.peers.filter((peer) => !suspects.has(peer));
    if (live.length > 0) chosen.add(pick(random, live));
    if (this.peers.length > 0 && (live.length === 0 || below(random, SEED_EVERY) === 0)) {
      chosen.add(pick(random, this.seeds));
    }
    if (down.length > 0) chosen.add(pick(random, down));
    return chosen;
  }

  /**
   * Begins a round with each of these peers, at most the first `toldMax`. This node may be
   * switched off soon, so it does not ask first whether they know the same as it does.
   */
  compareWith(peers: readonly NodeId[]): void {
    for (const peer of peers.slice(0, this.node.knobs.toldMax)) {
      this.openWithDigest(peer);
      this.node.counters.gossipRounds++;
    }
  }

  private open(peer: NodeId): void {
    const { gossip, node } = this;
    const known = gossip.known();
    const { fingerprint } = known;
    const membership = node.registry.durable.version;
    const counts = textOf(known.counts);
    const { toldW } = node.recovery.doubts;
    this.begin(peer, { method: "gossip.counts", fingerprint, counts, membership, ...toldW }, known);
    node.counters.gossipRounds++;
  }

  /** For a peer that may know other states: names every node. */
  private openWithDigest(peer: NodeId): void {
    const membership = this.node.registry.durable.version;
    this.begin(peer, { method: "gossip", digest: this.gossip.digest(), membership });
  }

  private begin(peer: NodeId, request: PeerRequest, told: Known = NOTHING_TOLD): void {
    const { node } = this;
    const round = new GossipRound(node.out.nextId(), peer, told);
    const conversation = node.conversations.add(round, { kind: "self" });
    const { timeoutMs } = node.config;
    node.calls.send(conversation, peer, request, timeoutMs);
    node.calls.watch(round.id, node.out.now, timeoutMs);
  }

  onCounts(request: number, { fingerprint, counts, membership }: RequestOf<"gossip.counts">): void {
    const { gossip, node } = this;
    const own = gossip.known();
    const isSame = fingerprint === own.fingerprint && !node.removal.isOut;
    const theirs = isSame ? countsOf(counts, own.states.length) : null;
    if (theirs === null) {
      node.out.respond(request, { status: "counts", ahead: null });
      return;
    }
    const reply = { status: "counts", ahead: textOf(own.counts, theirs) } as const;
    node.out.respond(request, { ...reply, ...this.differenceFrom(membership) });
    this.advance(own, theirs);
  }

  /** Digests of this node's view of the membership, if its version is another one. */
  private differenceFrom(version: string): { readonly membership?: PartDigests } {
    const { durable } = this.node.registry;
    return durable.version === version ? {} : { membership: partDigestsOf(durable.state) };
  }

  onDigest(request: number, digest: Digest, version: string): void {
    const { node } = this;
    const difference = this.differenceFrom(version);
    if (node.removal.isOut) {
      // The peer takes this node for a member. It may not have heard of the removal, or this node not
      // that it was let in again. As it does not gossip itself, only this exchange can tell.
      if (difference.membership === undefined) node.removal.refuse(request);
      else node.out.respond(request, { status: "gossip", newer: [], wanted: [], ...difference });
      return;
    }
    const { newer, wanted } = this.gossip.compare(digest);
    const known = wanted.filter((id) => this.isMember(id));
    const reply = { status: "gossip", newer: newer.map(lineOf), wanted: known } as const;
    node.out.respond(request, { ...reply, ...difference });
  }

  onStates(request: number, states: readonly StateLine[]): void {
    this.absorb(states);
    this.node.out.respond(request, { status: "stored" });
  }

  onReply(conversation: Conversation, round: GossipRound, reply: PeerReply): void {
    const { node } = this;
    if (reply.status === "membership") node.registry.learn(reply.state);
    if (reply.status === "counts") {
      const { told, peer } = round;
      const theirs = reply.ahead === null
        ? null
        : countsOf(reply.ahead, told.states.length, told.counts);
      if (theirs === null) this.openWithDigest(peer);
      else this.advance(told, theirs);
      if (this.compare(conversation, peer, reply.membership)) return;
    }
    if (reply.status === "gossip") {
      this.absorb(reply.newer);
      const states = this.gossip.statesOf(reply.wanted).map(lineOf);
      if (states.length > 0) {
        node.out.call(round.peer, { method: "gossip.states", states }, node.config.timeoutMs);
      }
      if (this.compare(conversation, round.peer, reply.membership)) return;
    }
    node.conversations.end(conversation.coordinator.id);
  }

  /** Exchanges the parts of the membership that differ from the peer's; true if there are any. */
  private compare(
    conversation: Conversation,
    peer: NodeId,
    theirs: PartDigests | undefined,
  ): boolean {
    if (theirs === undefined) return false;
    const { node } = this;
    const { state } = node.registry.durable;
    const parts = differingParts(partDigestsOf(state), theirs);
    if (parts.length === 0) return false;
    const request = { method: "membership", state: entriesIn(state, parts), parts } as const;
    node.calls.send(conversation, peer, request, node.config.timeoutMs);
    return true;
  }

  /** A peer sends news of the membership, or all that it knows in some parts to compare them. */
  onMembership(request: number, { state, parts }: RequestOf<"membership">): void {
    const { out, registry } = this.node;
    const own = registry.durable.state;
    registry.learn(state);
    out.respond(
      request,
      parts === undefined
        ? { status: "stored" }
        : { status: "membership", state: entriesIn(own, parts, state) },
    );
  }

  /** Merges the peer's view, and sends the peer what it did not know once that is durable here. */
  reconcile(peer: NodeId, theirs: MembershipDifference): void {
    const { registry } = this.node;
    registry.learn(theirs.state);
    const tell = { kind: "reconcile", peer, theirs } as const;
    if (registry.isDurable) this.tellDifference(tell);
    else registry.afterwards(tell);
  }

  /** This node's view is durable: sends it to the peer if the peer's view was another. */
  tellDifference({ peer, theirs }: Afterwards & { readonly kind: "reconcile" }): void {
    const { registry } = this.node;
    const news = entriesIn(registry.durable.state, theirs.parts, theirs.state);
    if (!isEmptyState(news)) registry.spread(news, [peer]);
  }

  private absorb(lines: readonly StateLine[]): void {
    const states = lines.map(stateOf);
    const own = states.filter(({ id }) => id === this.node.self);
    for (const state of own) this.onOwnLife?.judge(state);
    this.take(this.gossip.absorb(states.filter(({ id }) => this.isMember(id))));
  }

  private advance(told: Known, theirs: Counts): void {
    this.take(this.gossip.advance(told, theirs, (id) => this.isMember(id)));
  }

  private take(news: readonly News[]): void {
    const { node } = this;
    for (const { state, restarted } of news) {
      const intervalMs = Math.max(state.intervalMs, this.intervalMs);
      node.detector.onHeartbeat(state.id, intervalMs * MICROS_PER_MS, node.out.now);
      if (restarted) this.gossip.onChange();
      node.liveness.noteLife(state.id, state, state.status ?? "settled");
      if (state.status !== "unconfirmed") this.tellOtherLife(state);
    }
  }

  /**
   * Two lives of a node can have one incarnation: the second did not hear of the first when it
   * started. Others cannot tell which is the later one. The node can: it hears what is remembered,
   * and raises its incarnation.
   */
  private tellOtherLife({ id, bootNumber, intervalMs }: NodeState): void {
    const { lives, out, config } = this.node;
    const remembered = lives.of(id);
    if (remembered === null || remembered.bootNumber === bootNumber) return;
    const states = [lineOf({ ...remembered, id, heartbeat: 0, intervalMs })];
    out.call(id, { method: "gossip.states", states }, config.timeoutMs);
  }

  private isMember(id: NodeId): boolean {
    return id === this.node.self || this.node.membership.isActive(id);
  }
}
